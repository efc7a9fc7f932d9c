package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.ReplayPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.StandbyLimits;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.ReplayBlockReason;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the facts of the {@link ReplayPlan} from the real server, and makes its changes. */
public record ReplayUnblocker(LocalInstance instance, BooleanSupplier acknowledges)
    implements Resource<ReplayPlan.Facts, ReplayPlan.Step> {

  private static final Logger LOGGER = LoggerFactory.getLogger(ReplayUnblocker.class);
  // A receiver that has got a whole timeline waits until replay asks it for the next one.
  private static final String GETS_NO_WAL =
      """
      select pg_is_in_recovery() and not exists (
        select from %s a left join pg_stat_wal_receiver r using (pid)
        where backend_type = 'walreceiver' and r.status is distinct from 'waiting')
      """
          .formatted(ActivityViews.SERVER_PROCESSES);
  private static final String IS_PAUSED =
      "select pg_is_in_recovery() and pg_is_wal_replay_paused()";
  private static final String RESUME =
      "select pg_wal_replay_resume() where pg_is_in_recovery() and pg_is_wal_replay_paused()";
  // Finds the sessions that block replay. A snapshot blocks a cleanup, and a lock blocks another
  // lock. PostgreSQL does not show which session pins a page, so every active one counts.
  private static final String READERS_IN_THE_WAY =
      """
      select pg_terminate_backend(r.pid) from pg_stat_activity s,
        (select * from pg_stat_activity where backend_type = 'client backend' and not %s) r
      where s.backend_type = 'startup'
        and (s.wait_event like 'RecoveryConflict%%' and r.backend_xmin is not null
          or s.wait_event in ('BufferPin', 'BufferCleanup') and r.state <> 'idle'
          or s.wait_event_type = 'Lock' and exists (
            select from pg_locks w join pg_locks h
                on (h.locktype, h.database, h.relation) = (w.locktype, w.database, w.relation)
            where w.pid = s.pid and not w.granted and h.granted and h.pid = r.pid))
      """
          .formatted(ActivityViews.IS_OF_AGENT);

  @Override
  public ReplayPlan.Facts read(Turn turn) throws SQLException, IOException {
    SuperuserSession session = instance.session();
    Set<ReplayPlan.Obstacle> found = EnumSet.noneOf(ReplayPlan.Obstacle.class);
    // Resuming a pause for a low limit would stop PostgreSQL. The turn may not show that pause yet.
    if (!turn.facts().limits().tooLow()
        && session.queryOne(IS_PAUSED, row -> row.getBoolean(1))
        && !StandbyLimits.areTooLow(session, instance.config())) {
      found.add(ReplayPlan.Obstacle.PAUSE);
    }
    boolean getsWal = !session.queryOne(GETS_NO_WAL, row -> row.getBoolean(1));
    if (!getsWal
        && instance.readState().heldUp().equals(Optional.of(ReplayBlockReason.IN_CONFLICT))) {
      found.add(ReplayPlan.Obstacle.READER);
    }
    if (instance.config().source().isConfigured()) {
      found.add(ReplayPlan.Obstacle.RESTORE_COMMAND);
    }
    return new ReplayPlan.Facts(found, getsWal, acknowledges.getAsBoolean());
  }

  @Override
  public void apply(ReplayPlan.Step step) throws SQLException, IOException {
    switch (step) {
      case RESUME -> resume(instance.session());
      case TERMINATE_READERS -> terminateBlockingSessions(instance.session());
      case TERMINATE_RESTORE_COMMAND -> new SourceArchive(instance).terminateCommand();
      case STOP_FOR_RESTART -> {
        LOGGER.warn(
            "PostgreSQL is restarted: it replays no WAL, because the primary has a higher max_connections or a similar limit");
        EffectOutcome _ = new ServerStopper(instance).beginCleanStop();
      }
    }
  }

  public static void resume(SuperuserSession session) throws SQLException {
    if (session.executeAndCount(RESUME) > 0) {
      LOGGER.warn(
          "replay was paused, and the agent resumes it, because this standby would otherwise get no new WAL");
    }
  }

  /**
   * Terminates the sessions that block replay. Replay waits for them as long as {@code
   * max_standby_streaming_delay} allows, perhaps forever, and reads no new value meanwhile. Readers
   * can repeat their queries, but no client may be able to write until then.
   */
  public static void terminateBlockingSessions(SuperuserSession session) throws SQLException {
    int ended = session.executeAndCount(READERS_IN_THE_WAY);
    if (ended > 0) {
      LOGGER.warn(
          "sessions that blocked replay were terminated, because commits may wait: {}", ended);
    }
  }
}
