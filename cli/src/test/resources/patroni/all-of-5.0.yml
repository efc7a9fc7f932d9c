# The settings that Patroni 5.0 documents, but not citus and kubernetes, which end an import. Other stores have only a few keys.
thread_pool_size: 5
thread_stack_size: 512kB
name: pg1
namespace: /service
scope: orders
site: fra
log:
  {type: json, level: CRITICAL, traceback_level: ERROR, format: [message], dateformat: a, static_fields: {a: b}, max_queue_size: 9, dir: /a,
   mode: 0644, file_num: 4, file_size: 9, loggers: {urllib3: DEBUG}, deduplicate_heartbeat_logs: true}
bootstrap:
  method: initdb
  initdb: [data-checksums]
  post_bootstrap: /bin/a
  post_init: /bin/a
  dcs:
    loop_wait: 10
    ttl: 30
    retry_timeout: 10
    primary_race_backoff: 5
    maximum_lag_on_failover: 9
    maximum_lag_on_syncnode: 9
    max_timelines_history: 9
    primary_start_timeout: 9
    primary_stop_timeout: 9
    synchronous_mode: quorum
    synchronous_mode_strict: true
    synchronous_node_count: 1
    synchronous_cross_site: remote_only
    failsafe_mode: true
    check_timeline: true
    pause: false
    member_slots_ttl: 30min
    manage_synchronized_standby_slots: true
    slots: {a: {type: logical, database: a, plugin: a}, b: {type: physical, cluster_type: primary}}
    ignore_slots: [{name: a, type: logical, database: a, plugin: a}]
    standby_cluster:
      {host: a, port: 5432, application_name: west, primary_slot_name: west, create_replica_methods: [basebackup], restore_command: cp /a/%f %p,
       archive_cleanup_command: a, recovery_min_apply_delay: 1h}
    postgresql:
      use_pg_rewind: true
      use_slots: true
      recovery_conf: {recovery_end_command: a}
      parameters: {work_mem: 8MB}
      parameters_primary: {work_mem: 8MB}
      parameters_replica: {work_mem: 8MB}
      parameters_standby_leader: {work_mem: 8MB}
      pg_hba: &hba [local all all peer]
      pg_hba_primary: *hba
      pg_hba_replica: *hba
      pg_hba_standby_leader: *hba
      pg_ident: &ident [a b c]
      pg_ident_primary: *ident
      pg_ident_replica: *ident
      pg_ident_standby_leader: *ident
      pg_hosts: &hosts [a b c]
      pg_hosts_primary: *hosts
      pg_hosts_replica: *hosts
      pg_hosts_standby_leader: *hosts
consul: {host: a, token: SECRET, register_service: true, service_tags: [a], service_check_interval: 5s, service_check_tls_server_name: a}
etcd: {host: a, verify: true, verify_hostname: true, hostname_checks_common_name: true}
etcd3: {host: a, password: SECRET}
zookeeper: {set_acls: {"digest:a:SECRET": [ALL]}, auth_data: {digest: SECRET}}
exhibitor: {poll_interval: 9}
raft: {min_timeout: 0.4, max_timeout: 1.4, connection_timeout: 3.5, append_entries_period: 0.1, connection_retry_time: 5, leader_fallback_timeout: 30}
postgresql:
  authentication:
    superuser: {username: postgres, password: SECRET}
    rewind: {username: a, password: SECRET}
    replication:
      {username: a, password: SECRET, sslmode: verify-full, sslkey: /a, sslpassword: SECRET, sslcert: /a, sslrootcert: /a, sslcrl: /a, sslcrldir: /a,
       sslnegotiation: direct, gssencmode: disable, channel_binding: require}
  callbacks: {on_reload: /a, on_restart: /a, on_role_change: /a, on_start: /a, on_stop: /a}
  connect_address: 10.0.0.11:5432
  proxy_address: 10.0.0.11:6432
  create_replica_methods: [script, basebackup]
  script: {command: /a, keep_data: true, no_params: true, no_leader: true}
  basebackup: [progress]
  data_dir: /srv/data
  config_dir: /srv/etc
  bin_dir: BIN
  bin_name: {pg_ctl: a}
  listen: 10.0.0.11:5432
  use_unix_socket: true
  use_unix_socket_repl: true
  pgpass: /a
  custom_conf: /a
  pg_ctl_timeout: 60
  use_pg_rewind: true
  rewind: [progress, {sync-method: fsync}]
  remove_data_directory_on_rewind_failure: true
  remove_data_directory_on_diverged_timelines: true
  pre_promote: /a
  before_stop: /a
restapi:
  {thread_pool_size: 5, connect_address: "10.0.0.11:8008", listen: "10.0.0.11:8008", authentication: {username: a, password: SECRET}, certfile: /a,
   keyfile: /a, keyfile_password: SECRET, cafile: /a, ciphers: a, verify_client: none, allowlist: [a], allowlist_include_members: true,
   http_extra_headers: {a: b}, https_extra_headers: {a: b}, request_queue_size: 5, handshake_timeout: 2, request_timeout: 5, server_tokens: Minimal}
ctl: {authentication: {username: a, password: SECRET}, insecure: true, cacert: /a, certfile: /a, keyfile: /a, keyfile_password: SECRET}
watchdog: {mode: automatic, device: /dev/watchdog, safety_margin: 5}
tags: {clonefrom: true, noloadbalance: true, replicatefrom: pg2, nosync: false, sync_priority: 2, nofailover: false, failover_priority: 2, nostream: false}
