scope: Orders_Prod
name: PG2.example.com
namespace: /service
log: {level: INFO, loggers: {patroni.postmaster: WARNING}}
restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.12:8008
  certfile: /etc/tls/api.crt
  keyfile: /etc/tls/api.key
  verify_client: optional
  authentication: {username: patroni, password:SECRET}
etcd3:
  hosts: 10.0.0.13:2379,10.0.0.11:2379,10.0.0.12:2379
  password: SECRET
bootstrap:
  dcs: {ttl: 45, maximum_lag_on_failover: 1048576}
  initdb: [{encoding: UTF8}, data-checksums]
  users: {admin: {password: SECRET}}
postgresql:
  listen: 10.0.0.12,127.0.0.1:5432
  connect_address: 10.0.0.12:5432
  data_dir: /srv/orders/data/
  config_dir: /srv/orders/etc
  bin_dir: BIN
  authentication:
    replication: &login {username: replicator, password: SECRET, sslmode: require}
    superuser: {username: postgres, <<: *login}
  parameters:
    unix_socket_directories: /run/orders
    shared_buffers: 4GB
    max_connections: 50
  pg_ident: [admins root postgres]
  callbacks: {on_role_change: /usr/local/bin/dns, on_start: /usr/local/bin/mail SECRET}
  create_replica_methods: [pgbackrest, script, basebackup]
  pgbackrest: {command: /usr/bin/pgbackrest --stanza=orders --delta restore, keep_data: True}
  script: {command: /usr/local/bin/restore SECRET}
  basebackup: [{max-rate: 100M}, {checkpoint: fast}]
  recovery_conf:
    restore_command: pgbackrest --stanza=orders archive-get %f "%p"
watchdog: {mode: required}
tags: {nofailover: True, nosync: no, noloadbalance: true, clonefrom: true, replicatefrom: pg3, rack: 7}
invented: SECRET
