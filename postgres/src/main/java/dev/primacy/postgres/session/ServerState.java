package dev.primacy.postgres.session;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.wal.Lsn;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The state of a running server, read with one SQL statement.
 *
 * @param timeline number of the timeline that the server writes; empty in recovery
 * @param flushed flush position of its own WAL, read after all walsenders; zero in recovery
 * @param received end of the received WAL; empty if this incarnation of the server never had a
 *     receiver
 * @param receiver whether a receiver process exists, connected or still connecting
 * @param streamingReceiver the process ID of the receiver, while it streams
 * @param parkedAt position at which the startup process has replayed all local WAL and found no
 *     more
 * @param heldUp why the startup process replays nothing although there is more WAL
 * @param changeMarker changes with each reload and, on a primary, with each WAL record
 */
public record ServerState(
    boolean inRecovery,
    OptionalInt timeline,
    Lsn flushed,
    Optional<Lsn> received,
    Lsn replayed,
    boolean receiver,
    OptionalInt streamingReceiver,
    Optional<Long> heardMillisAgo,
    Optional<Lsn> parkedAt,
    Optional<ReplayBlockReason> heldUp,
    Settings settings,
    String changeMarker,
    List<Sender> walsenders) {

  /**
   * A walsender with its process.
   *
   * @param lastReply changes with each reply of its client. It is a time by the client's clock
   * @param synchronous whether its replies count for commits
   */
  public record Sender(
      int pid, String lastReply, boolean synchronous, Walsender row, LagTimes lag) {}

  /** The settings that a new session would see. */
  public record Settings(
      String standbyNames,
      String primaryConninfo,
      String restoreCommand,
      boolean fsync,
      long segmentBytes,
      long applyDelayMillis,
      boolean logsHints,
      String version) {

    static Settings read(ResultSet row) throws SQLException {
      return new Settings(
          row.getString("standby_names"),
          row.getString("primary_conninfo"),
          row.getString("restore_command"),
          row.getBoolean("fsync"),
          row.getLong("segment_bytes"),
          row.getLong("apply_delay"),
          row.getBoolean("logs_hints"),
          row.getString("version"));
    }
  }

  // A primary's functions raise errors in recovery, and vice versa; this statement works in both. A
  // receiver that is still connecting is not in pg_stat_wal_receiver, but its process is in
  // pg_stat_activity. The parked position is read after the startup process was seen parked. Each
  // row contains one walsender, or none.
  // The flushed position is in the outermost select list, so it is read after all walsenders. If it
  // was read before them, a standby that keeps up would often seem to hold more WAL than its
  // primary: under load, in one of twenty observations.
  // A session of an agent can be a walsender, too (SuperuserSession), but it sends no WAL.
  // From version 19 on, the wait event BufferPin is called BufferCleanup.
  // A standby that streams and has replayed everything needs no list of processes.
  private static final String SQL =
      """
      select s.*,
             case when not s.in_recovery then pg_current_wal_flush_lsn() end as flushed,
             w.streaming_pid, w.heard, a.parked_at, a.held_up, a.receivers,
             r.pid, coalesce(r.reply_time::text, '') as reply_time, r.sync_priority,
             r.application_name, r.state, r.write_lsn, r.flush_lsn, r.replay_lsn,
             extract(epoch from r.write_lag) * 1000 as write_lag,
             extract(epoch from r.flush_lag) * 1000 as flush_lag,
             extract(epoch from r.replay_lag) * 1000 as replay_lag
      from (select pg_is_in_recovery() as in_recovery,
              case when not pg_is_in_recovery()
                then substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) end as timeline,
              concat(pg_conf_load_time(),
                     case when not pg_is_in_recovery() then pg_current_wal_insert_lsn() end) as change_marker,
                   pg_last_wal_receive_lsn() as received,
              pg_last_wal_replay_lsn() as replayed,
              current_setting('synchronous_standby_names') as standby_names,
              current_setting('primary_conninfo') as primary_conninfo,
              current_setting('restore_command') as restore_command,
              current_setting('fsync') = 'on' as fsync,
              'on' in (current_setting('wal_log_hints'), current_setting('data_checksums')) as logs_hints,
              split_part(current_setting('server_version'), ' ', 1) as version,
              pg_size_bytes(current_setting('wal_segment_size')) as segment_bytes,
                   (extract(epoch from current_setting('recovery_min_apply_delay')::interval)
                     * 1000)::bigint as apply_delay) s
        left join lateral
          (select case when status = 'streaming' then pid end as streaming_pid,
             case when status = 'streaming' then not pg_is_wal_replay_paused() end as may_replay,
             extract(epoch from clock_timestamp() - last_msg_receipt_time) * 1000 as heard
           from pg_stat_get_wal_receiver() where pid is not null) w on s.in_recovery
        left join lateral
          (select case when bool_or(backend_type = 'startup'
               and wait_event = 'RecoveryRetrieveRetryInterval')
               then pg_last_wal_replay_lsn() end as parked_at,
             max(case
               when backend_type <> 'startup' then null
               when wait_event = 'RecoveryPause' then 'PAUSED'
               when wait_event = 'RecoveryApplyDelay' then 'DELAYED'
               when wait_event like 'RecoveryConflict%%' or wait_event_type = 'Lock'
                 or wait_event in ('BufferPin', 'BufferCleanup')
               then 'IN_CONFLICT' end) as held_up,
             count(*) filter (where backend_type = 'walreceiver') as receivers
           from %s p
           where s.in_recovery and (w.may_replay and s.received = s.replayed) is not true) a on s.in_recovery
        left join %s r on not s.in_recovery
          and (r.application_name <> 'primacy' or r.state <> 'startup')
      """
          .formatted(ActivityViews.SERVER_PROCESSES, ActivityViews.REPLICATION);

  /** Returns whether the server receives WAL from another one. */
  public boolean isStreaming() {
    return streamingReceiver.isPresent();
  }

  /** Returns whether the server may get more WAL from an archive. */
  public boolean mayRestoreFromArchive() {
    return !settings.restoreCommand().isBlank();
  }

  /** Returns the values that stay the same on an idle server. */
  public List<?> toFingerprint() {
    return List.of(
        changeMarker,
        flushed,
        received,
        replayed,
        streamingReceiver,
        walsenders.stream().map(sender -> List.of(sender.pid(), sender.row())).toList());
  }

  private record Row(ServerState state, Optional<Sender> walsender) {}

  public static ServerState read(SuperuserSession session) throws SQLException {
    List<Row> rows = session.query(SQL, ServerState::readRow);
    List<Sender> walsenders = new ArrayList<>();
    rows.forEach(row -> row.walsender().ifPresent(walsenders::add));
    return rows.getLast().state().withWalsenders(walsenders);
  }

  private ServerState withWalsenders(List<Sender> found) {
    return new ServerState(
        inRecovery,
        timeline,
        flushed,
        received,
        replayed,
        receiver,
        streamingReceiver,
        heardMillisAgo,
        parkedAt,
        heldUp,
        settings,
        changeMarker,
        List.copyOf(found));
  }

  private static Row readRow(ResultSet row) throws SQLException {
    String timeline = row.getString("timeline");
    ServerState state =
        new ServerState(
            row.getBoolean("in_recovery"),
            timeline == null
                ? OptionalInt.empty()
                : OptionalInt.of(Integer.parseUnsignedInt(timeline, 16)),
            readLsn(row, "flushed").orElse(Lsn.ZERO),
            readLsn(row, "received"),
            readLsn(row, "replayed").orElse(Lsn.ZERO),
            row.getLong("receivers") > 0 || row.getObject("streaming_pid") != null,
            row.getObject("streaming_pid") instanceof Integer pid
                ? OptionalInt.of(pid)
                : OptionalInt.empty(),
            readAgeMillis(row, "heard"),
            readLsn(row, "parked_at"),
            Optional.ofNullable(row.getString("held_up")).map(ReplayBlockReason::valueOf),
            Settings.read(row),
            row.getString("change_marker"),
            List.of());
    String name = row.getString("application_name");
    return new Row(state, name == null ? Optional.empty() : Optional.of(readSender(row, name)));
  }

  private static Sender readSender(ResultSet row, String name) throws SQLException {
    return new Sender(
        row.getInt("pid"),
        row.getString("reply_time"),
        row.getInt("sync_priority") > 0,
        readWalsender(row, name),
        readLag(row));
  }

  private static LagTimes readLag(ResultSet row) throws SQLException {
    LagTimes.Builder lag = LagTimes.newBuilder();
    readMillis(row, "write_lag").ifPresent(lag::setWriteMillis);
    readMillis(row, "flush_lag").ifPresent(lag::setFlushMillis);
    readMillis(row, "replay_lag").ifPresent(lag::setReplayMillis);
    return lag.build();
  }

  private static Walsender readWalsender(ResultSet row, String name) throws SQLException {
    return new Walsender(
        name,
        "streaming".equals(row.getString("state")),
        readLsn(row, "write_lsn").orElse(Lsn.ZERO),
        readLsn(row, "flush_lsn").orElse(Lsn.ZERO),
        readLsn(row, "replay_lsn").orElse(Lsn.ZERO));
  }

  private static Optional<Lsn> readLsn(ResultSet row, String column) throws SQLException {
    String text = row.getString(column);
    return text == null ? Optional.empty() : Optional.of(Lsn.parse(text));
  }

  /**
   * Returns the age of a message; empty if the column is null. It is also empty after the host's
   * clock was set back, because the age is then unknown.
   */
  private static Optional<Long> readAgeMillis(ResultSet row, String column) throws SQLException {
    double millis = row.getDouble(column);
    return row.wasNull() || millis < 0 ? Optional.empty() : Optional.of((long) millis);
  }

  private static Optional<Long> readMillis(ResultSet row, String column) throws SQLException {
    double millis = row.getDouble(column);
    return row.wasNull() ? Optional.empty() : Optional.of(Math.max(0, (long) millis));
  }
}
