package dev.primacy.agent.server.commit;

import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the commits of one running primary while its synchronous standbys are behind. A cancel
 * request would end such a commit's wait with a success. A stopped backend handles that request
 * only after the standbys have its commit.
 *
 * <p>It has its own thread and session, because it must act within a fraction of a second, whatever
 * the agent's loop waits for.
 */
final class CommitHold {

  private static final Logger LOGGER = LoggerFactory.getLogger(CommitHold.class);

  // A commit is held after one to two of these intervals.
  private static final Duration INTERVAL = Duration.ofMillis(100);
  private static final Duration MIN_INTERVAL = Duration.ofMillis(10);
  // With thousands of waiting sessions, the rounds take at most this share of a core, as 1 / n.
  private static final int CPU_SHARE = 5;
  private static final Duration LOGIN_INTERVAL = Duration.ofSeconds(1);
  private static final Duration QUERY_TIMEOUT = StoppedBackends.RENEWAL_TIMEOUT.dividedBy(2);
  // On a full server the session is a walsender. A standby may need its place.
  private static final Duration SESSION_REVIEW_INTERVAL = Duration.ofSeconds(10);
  private static final Duration LOG_DELAY = Duration.ofSeconds(1);
  static final Duration END_TIMEOUT = Duration.ofSeconds(2);

  // As in PostgreSQL, the W-th best synchronous standby decides. An operator may have written any
  // form of synchronous_standby_names during a pause.
  private static final String POSITIONS =
      """
      select pg_current_wal_flush_lsn(), case when names = '' then pg_current_wal_flush_lsn() else
        coalesce((select flush_lsn from pg_stat_get_wal_senders()
          where sync_state in ('sync', 'quorum') and flush_lsn is not null order by flush_lsn desc
          offset coalesce(substring(names from '^\\D*([0-9]+)\\s*\\(')::int, 1) - 1 limit 1), '0/0') end
      from current_setting('synchronous_standby_names') names
      """;

  // The agent's own sessions read the warning of a cancelled wait.
  private static final String WAITERS =
      "select pid, client_port is not null from %s a where wait_event = 'SyncRep' and %s is not true"
          .formatted(ActivityViews.NOT_IDLE, ActivityViews.IS_OF_AGENT);

  private record Positions(Lsn flushed, Lsn confirmed) {}

  private final LocalInstance instance;
  private final Postmaster postmaster;
  private final BackgroundTask task = BackgroundTask.createCritical("commit-hold");
  private volatile Optional<Deadline> end = Optional.empty();

  // Only the rounds use these.
  private final PersistentSession session;
  private final StoppedBackends backends;
  private Lsn confirmed = Lsn.ZERO;
  private Lsn awaited = Lsn.ZERO;
  private Deadline overdue = Deadline.after(INTERVAL);
  private Deadline logDue = Deadline.after(LOG_DELAY);
  private Deadline sessionReview = Deadline.after(SESSION_REVIEW_INTERVAL);
  private boolean isLogged;
  private boolean isFirstRound = true;

  CommitHold(LocalInstance instance, Postmaster postmaster) {
    this.instance = instance;
    this.postmaster = postmaster;
    this.session = new PersistentSession(instance.config(), Optional.empty());
    this.backends = new StoppedBackends(postmaster.pid());
  }

  void start() {
    task.schedule(Duration.ZERO, this::runRound);
  }

  long incarnation() {
    return postmaster.incarnation();
  }

  /**
   * Holds no further commit. Those that the standbys do not confirm soon lose their sessions, as in
   * a shutdown.
   */
  void beginEnd() {
    end = Optional.of(Deadline.after(END_TIMEOUT));
  }

  boolean hasEnded() {
    return task.isShutDown();
  }

  private void runRound() throws SQLException, IOException {
    long began = System.nanoTime();
    Duration delay = INTERVAL;
    try {
      backends.resumeEnding();
      if (end.isEmpty() || backends.count() > 0) {
        delay = LOGIN_INTERVAL;
        SuperuserSession open = session.getOrOpen(incarnation(), QUERY_TIMEOUT);
        delay = INTERVAL;
        if (holdOverdueCommits(open)) {
          long rest = (System.nanoTime() - began) * (CPU_SHARE - 1);
          delay = Duration.ofNanos(Math.clamp(rest, MIN_INTERVAL.toNanos(), INTERVAL.toNanos()));
        }
      }
    } catch (SQLException e) {
      session.onFailure(e);
      throw e;
    } finally {
      scheduleNextRound(backends.count() > 0 && delay.equals(LOGIN_INTERVAL) ? INTERVAL : delay);
    }
  }

  private void scheduleNextRound(Duration delay) throws IOException {
    if (end.filter(limit -> limit.hasPassed() || backends.count() == 0).isPresent()) {
      try (session) {
        backends.close();
      } finally {
        task.cancel();
      }
    } else {
      logChange();
      if (sessionReview.hasPassed()) {
        session.finishRound();
        sessionReview = Deadline.after(SESSION_REVIEW_INTERVAL);
      }
      task.schedule(delay, this::runRound);
    }
  }

  /** Returns whether the next round should come soon. */
  private boolean holdOverdueCommits(SuperuserSession open) throws SQLException, IOException {
    Positions now =
        open.queryOne(
            POSITIONS,
            row -> new Positions(Lsn.parse(row.getString(1)), Lsn.parse(row.getString(2))));
    if (now.confirmed().isAfter(confirmed)) {
      confirmed = now.confirmed();
    }
    backends.resumeConfirmed(confirmed);
    if (!awaited.isAfter(confirmed)) {
      awaited = now.flushed();
      overdue = Deadline.after(INTERVAL);
    }
    // The first round takes over the backends that an earlier agent may have left stopped.
    boolean isBehind = overdue.hasPassed() || isFirstRound;
    if (!isBehind && backends.count() == 0) {
      return false;
    }
    Map<Integer, Boolean> waiters = new TreeMap<>();
    open.query(WAITERS, row -> Map.entry(row.getInt(1), row.getBoolean(2)))
        .forEach(waiter -> waiters.put(waiter.getKey(), waiter.getValue()));
    backends.resumeAllBut(waiters);
    // With distant standbys some commit always waits, so a hold that added it would never end.
    Map<Integer, Boolean> added = isBehind && end.isEmpty() ? waiters : Map.of();
    instance.gate().run(ChangeKind.COMMIT_HOLD, () -> backends.stop(added, confirmed));
    isFirstRound = false;
    return true;
  }

  private void logChange() {
    if (backends.count() == 0) {
      if (isLogged) {
        LOGGER.info("the agent no longer holds any commit");
      }
      isLogged = false;
      logDue = Deadline.after(LOG_DELAY);
    } else if (!isLogged && logDue.hasPassed()) {
      isLogged = true;
      LOGGER.info(
          "commits wait for a standby, so the agent holds them: their backends are stopped, and a"
              + " cancel request cannot end the wait");
    }
  }
}
