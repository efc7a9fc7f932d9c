package dev.primacy.agent.server.checkpoint;

/** The SQL that a {@link CheckpointPacer} shares with those who need a checkpoint. */
public final class CheckpointSql {

  // The two sides find each other by these values of application_name.
  static final String PACER = "primacy paces a checkpoint";
  private static final String REQUEST = "primacy waits for a checkpoint";

  static final String WAL_SINCE_CHECKPOINT =
      "(pg_current_wal_lsn() - (pg_control_checkpoint()).redo_lsn)";

  /**
   * Whether an immediate checkpoint could disturb a primary's clients. It cannot if few pages have
   * changed, or if commits wait for a missing standby anyway.
   */
  public static final String COULD_DISTURB =
      """
      case when pg_is_in_recovery() then false
      else pg_size_bytes(current_setting('shared_buffers')) > pg_size_bytes('32MB')
        and %s > pg_size_bytes('4MB')
        and (select count(*) from pg_stat_replication where sync_priority > 0)
          >= coalesce(substring(current_setting('synchronous_standby_names') from '^ANY ([0-9]+)')::int, 0) end
      """
          .formatted(WAL_SINCE_CHECKPOINT);

  // Applications cannot connect to this database.
  static final String IS_REQUESTED =
      "select exists (select from pg_stat_activity where datname = 'primacy' and application_name = '%s')"
          .formatted(REQUEST);

  /**
   * Defines {@code primacy.checkpoint()}, which is {@code CHECKPOINT} after the agent has paced the
   * writing. Without an agent, it waits only 3 s. With an argument, it returns as soon as any
   * checkpoint on that timeline has ended.
   */
  public static final String FUNCTION =
      """
      create or replace function primacy.checkpoint(timeline integer default null) returns void
      language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
      declare
        wait_until timestamptz := clock_timestamp() + interval '3 s';
      begin
        set local application_name = '%s';
        while (%s) and clock_timestamp() < wait_until loop
          perform pg_sleep(0.02), pg_stat_clear_snapshot();
          if (pg_control_checkpoint()).timeline_id = timeline then
            return;
          elsif exists (select from pg_stat_activity join pg_roles on oid = usesysid
              where rolsuper and application_name = '%s') then
            wait_until := clock_timestamp() + interval '0.1 s';
          end if;
        end loop;
        set local application_name to default;
        checkpoint;
      end $$
      """
          .formatted(REQUEST, COULD_DISTURB, PACER);

  private CheckpointSql() {}
}
