failover:
  delay: 3s
  max_lag_last_seen: 16MB
  max_data_loss: 1GB
  max_in_a_row: 3
  when_degraded: false
  analyze: false
  isolation_limit: 1min
  fence: lease
synchronous:
  standbys: 1
  fallback: 30s
  remote_apply: false
  other_zone: false
parameters:
  work_mem: 64MB
hba:
  - host all app 10.0.0.0/8 scram-sha-256
ident:
  - people ada app
backup:
  restore_command: pgbackrest --stanza=orders archive-get %f %p
  max_archive_delay: 10min
  verify_command: pgbackrest --stanza=orders --pg1-path=%d restore
  max_verify_age: 48h
  history_copied_up_to: 7
clone:
  command: pgbackrest --stanza=orders --pg1-path=%d restore
  from: standby
  max_rate: 100MB
source:
  hosts: db1,db2:5433
  archive: true
  slot: second_site
  max_data_loss: 1MB
initdb:
  encoding: UTF8
  locale: C.UTF-8
  data_checksums: true
  wal_segsize: 64MB
