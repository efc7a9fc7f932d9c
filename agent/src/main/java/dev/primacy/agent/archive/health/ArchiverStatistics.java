package dev.primacy.agent.archive.health;

import dev.primacy.postgres.config.ArchiveGuard;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;

/**
 * What PostgreSQL says about its archiver. Times are in milliseconds since 1970. Successes and
 * failures from before the server's start are left out, because a former primary keeps them.
 *
 * @param lastSuccess 0 if there was none
 * @param failedFile empty unless a counted failure is newer than the last success
 * @param pid of the archiver; 0 if none runs
 */
record ArchiverStatistics(
    String mode,
    boolean isActive,
    Command command,
    long segmentBytes,
    String lastFile,
    long lastSuccess,
    String failedFile,
    long failedCount,
    int pid) {

  /** What {@code archive_command} or {@code archive_library} is. Its text may hold secrets. */
  enum Command {
    MISSING,
    DISCARDS,
    SET
  }

  private static final String QUERY =
      """
      select mode, mode = 'always' or (mode = 'on' and not pg_is_in_recovery()) as active,
        case when current_setting('archive_library', true) <> '' then 'SET'
          when command = '' or mode = 'off' then 'MISSING'
          when command ~ '%s' then 'DISCARDS'
          else 'SET' end as command,
        pg_size_bytes(current_setting('wal_segment_size')) as segment_bytes,
        case when last_archived_time > started then last_archived_wal else '' end as last_file,
        case when last_archived_time > started
          then (1000 * extract(epoch from last_archived_time))::bigint else 0 end as last_success,
        case when last_failed_time > greatest(started, last_archived_time)
          then last_failed_wal else '' end as failed_file,
        failed_count,
        (select coalesce(max(pid), 0) from %s a where backend_type = 'archiver') as pid
      from pg_stat_archiver, current_setting('archive_mode') mode,
        current_setting('archive_command') command, pg_postmaster_start_time() started
      """
          .formatted(ArchiveGuard.PLACEHOLDER_COMMAND, ActivityViews.SERVER_PROCESSES);

  static ArchiverStatistics read(SuperuserSession session) throws SQLException {
    return session.queryOne(
        QUERY,
        row ->
            new ArchiverStatistics(
                row.getString("mode"),
                row.getBoolean("active"),
                Command.valueOf(row.getString("command")),
                row.getLong("segment_bytes"),
                row.getString("last_file"),
                row.getLong("last_success"),
                row.getString("failed_file"),
                row.getLong("failed_count"),
                row.getInt("pid")));
  }
}
