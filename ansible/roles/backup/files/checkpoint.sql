-- Without start-fast, a backup begins with a spread checkpoint, which spares clients. An immediate one comes first if it has little to write,
-- or if pgBackRest would refuse a new primary whose first checkpoint has not ended.
\set ON_ERROR_STOP on
select 'checkpoint' from pg_control_checkpoint()
where least(pg_current_wal_lsn() - redo_lsn, pg_size_bytes(current_setting('shared_buffers'))) <= pg_size_bytes('256MB')
  or left(redo_wal_file, 8) <> left(pg_walfile_name(pg_current_wal_lsn()), 8) \gexec
