package dev.primacy.monitor;

import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Regularly makes a small commit that waits only for the server's own disk. A server with hung
 * storage still answers queries, but commits nothing. PostgreSQL has no time limit for such a
 * commit, so it runs in its own thread.
 *
 * <p>While nobody else writes, it commits rarely. Otherwise a server with an {@code
 * archive_timeout} would archive a whole WAL file after each such time, for nothing.
 */
final class LocalCommitProbe implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  // The server is checked at this interval even without new WAL, because a client that waits for
  // the disk may not have written any.
  private static final Duration NO_WAL_INTERVAL = Duration.ofSeconds(5);
  private static final Duration IDLE_INTERVAL = Duration.ofMinutes(10);

  // A WAL message leaves no row behind, and logical decoding plugins ignore its prefix.
  private static final String COMMIT =
      """
      select pg_logical_emit_message(true, 'primacy', ''), pg_current_xact_id()::text::bigint + 1
      """;

  // A snapshot's xmax shows only transactions that have ended. The subquery finds the transactions
  // in progress.
  private static final String TRANSACTIONS =
      """
      select pg_snapshot_xmax(pg_current_snapshot())::text::bigint,
        exists (select from %s a where backend_xid is not null
          or backend_type = 'client backend' and wait_event_type = 'IO')
      """
          .formatted(ActivityViews.NOT_IDLE);

  private final LocalServerSettings config;
  private final Consumer<Duration> committed;
  private final ObservedDuration waited = new ObservedDuration();
  private final BackgroundTask commits = BackgroundTask.create("commit-probe");
  private final IdleBackoff backoff = new IdleBackoff(NO_WAL_INTERVAL);
  private final AtomicLong busyRounds = new AtomicLong();
  private volatile @Nullable SuperuserSession session;
  private volatile @Nullable Long committingSince;
  private long incarnation;
  // Both are used only by the thread that commits.
  private long nextTransaction;
  private Deadline idleUntil = Deadline.after(Duration.ZERO);

  /**
   * @param committed receives the duration of each commit
   */
  LocalCommitProbe(LocalServerSettings config, Consumer<Duration> committed) {
    this.config = config;
    this.committed = committed;
  }

  /** Returns how long the commit in progress has been waiting; 0 if there is none. */
  long measureWaitMillis(long forIncarnation) {
    Long since = committingSince;
    return since == null || forIncarnation != incarnation
        ? 0
        : waited.observe(since, System.nanoTime()).toMillis();
  }

  /** Begins the next commit if it is due and none is in progress. */
  void probeIfDue(long forIncarnation, LocalInstance instance) {
    if (forIncarnation != incarnation) {
      close();
      incarnation = forIncarnation;
    }

    commits.start(
        INTERVAL,
        () ->
            backoff.run(
                !instance.isVolumeStalled(),
                instance.fingerprint(),
                () -> instance.gate().run(ChangeKind.TEST_COMMITS, this::commit)));
  }

  /** Counts the rounds that have not found the server idle. */
  long countBusyRounds() {
    return busyRounds.get();
  }

  private void commit() throws SQLException {
    try {
      SuperuserSession open = session;
      if (open == null || !open.isKept()) {
        close();
        open = SuperuserSession.openForPolls(config, config.times().busyTimeout());
        open.disableTimeout();
        session = open;
        idleUntil = Deadline.after(Duration.ZERO);
      }
      long since = System.nanoTime();
      committingSince = since;
      if (!idleUntil.hasPassed() && isIdle(open)) {
        return;
      }
      busyRounds.incrementAndGet();
      nextTransaction = open.queryOne(COMMIT, row -> row.getLong(2));
      idleUntil = Deadline.after(IDLE_INTERVAL);
      committed.accept(Duration.ofNanos(System.nanoTime() - since));
    } catch (SQLException e) {
      busyRounds.incrementAndGet();
      close();
      throw e;
    } finally {
      committingSince = null;
    }
  }

  /** Returns whether nobody has written since the last commit here, or waits for the disk. */
  private boolean isIdle(SuperuserSession open) throws SQLException {
    return open.queryOne(
        TRANSACTIONS, row -> row.getLong(1) == nextTransaction && !row.getBoolean(2));
  }

  /** Closes the session, which also ends the wait of a commit in progress. */
  @Override
  public void close() {
    SuperuserSession open = session;
    if (open != null) {
      open.close();
      session = null;
    }
  }
}
