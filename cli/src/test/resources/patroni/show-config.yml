loop_wait: 10
postgresql:
  parameters:
    archive_command: KEY=SECRET push %p
    archive_mode: true
    fsync: 'off'
    hot_standby: 'on'
    log_line_prefix: '%t [%p]: '
    max_connections: 500
    pg_stat_statements.max: 10000
    primary_conninfo: password=SECRET
    synchronous_commit: remote_apply
    wal_keep_segments: 8
    wal_level: hot_standby
  pg_hba:
  - local all all peer
  - hostssl all all 10.0.0.0/24 md5
  use_slots: true
slots:
  debezium: {type: logical, database: orders, plugin: pgoutput}
synchronous_mode: quorum
synchronous_mode_strict: true
synchronous_node_count: 2
ttl: 20
