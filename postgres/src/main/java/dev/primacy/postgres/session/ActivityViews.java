package dev.primacy.postgres.session;

/**
 * Subqueries that replace {@code pg_stat_activity} and {@code pg_stat_replication} in a superuser's
 * frequent statements. Both views build a row for every session before any condition applies, and
 * search all processes for each row. So their cost grows with the square of the sessions. These
 * subqueries choose the process IDs first.
 *
 * <p>They have the columns of {@code pg_stat_get_activity}, and need an alias.
 */
public final class ActivityViews {

  // For many processes, a single call of pg_stat_get_activity(null) is cheaper. It returns all
  // processes.
  private static final String WHERE =
      "(select a.* from unnest((select case when count(*) > 100 then array[null::int] else array_agg(pg_stat_get_backend_pid(id)) end from pg_stat_get_backend_idset() id where ";
  private static final String END = ")) chosen, pg_stat_get_activity(chosen) a)";

  /** Contains at least the processes without a user, such as the archiver and the WAL receiver. */
  public static final String SERVER_PROCESSES =
      WHERE + "coalesce(pg_stat_get_backend_userid(id), 0) = 0" + END;

  /** Contains at least the processes that are in a transaction, or that report no statements. */
  public static final String NOT_IDLE =
      WHERE
          + "pg_stat_get_backend_xact_start(id) is not null or pg_stat_get_backend_activity_start(id) is null"
          + END;

  /**
   * Has the rows of {@code pg_stat_replication}, from the same functions, and its columns. Only
   * {@code usename} needs a shared catalog, which cannot be opened while the lock table is full.
   */
  public static final String REPLICATION =
      "(select w.*, pg_get_userbyid(usesysid) as usename, application_name, client_addr, backend_start from pg_stat_get_wal_senders() w, pg_stat_get_activity(w.pid) a)";

  /**
   * Holds for the agent's own sessions. Any client can take their name, but not their role. The
   * nearest row source must have the columns of {@code pg_stat_get_activity}.
   */
  public static final String IS_OF_AGENT =
      "(application_name = 'primacy' and usesysid = (select own.usesysid from pg_stat_get_activity(pg_backend_pid()) own))";

  private ActivityViews() {}
}
