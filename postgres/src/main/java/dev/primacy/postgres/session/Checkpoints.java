package dev.primacy.postgres.session;

import dev.primacy.api.v1.WalSinceCheckpoint;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.preflight.StopMethod;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.ServerProcesses;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checkpoints that are ordered, one at a time in a thread of its own. A checkpoint may
 * take minutes, and the agent must still observe the server meanwhile.
 */
public final class Checkpoints implements AutoCloseable {

  private static final Duration LONG_CHECKPOINT_THRESHOLD = Duration.ofSeconds(1);
  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(5);

  private final LocalServerSettings config;
  private final Runnable onCompleted;
  private volatile @Nullable BackgroundSession session;
  private volatile Done done = new Done(0, 0);
  private Done begun = new Done(0, 0);
  private volatile boolean isHostShuttingDown;
  private volatile boolean isDegraded;
  private volatile Optional<Writing> writing = Optional.empty();
  private String ioProgress = "";
  private Deadline nextProgress = Deadline.after(Duration.ZERO);

  /**
   * The rounds of one order.
   *
   * @param longAfter from when on they are worth a report
   * @param lastRound zero during the first round
   */
  private record Writing(int checkpointerPid, Deadline longAfter, Duration lastRound) {}

  /** The newest completed checkpoint, with the incarnation of the server that completed it. */
  private record Done(long incarnation, long number) {}

  /**
   * @param onCompleted called from the checkpoint's thread as soon as {@link #lastCompletedNumber}
   *     has changed
   */
  public Checkpoints(LocalServerSettings config, Runnable onCompleted) {
    this.config = config;
    this.onCompleted = onCompleted;
  }

  /** Returns the number of the newest checkpoint completed in this incarnation, or 0. */
  public long lastCompletedNumber(long incarnation) {
    Done newest = done;
    return newest.incarnation() == incarnation ? newest.number() : 0;
  }

  /** Whether this primary {@linkplain StopMethod#isBusy is busy} now. */
  public static boolean isPrimaryBusy(SuperuserSession session) throws SQLException {
    return session.queryOne(
        "select pg_current_wal_insert_lsn() - redo_lsn from pg_control_checkpoint()",
        row -> StopMethod.isBusy(row.getLong(1)));
  }

  /** Returns what a drained primary would replay; empty if it would stop cleanly, or is none. */
  public static Optional<WalSinceCheckpoint> findWalToReplay(SuperuserSession session)
      throws SQLException {
    return session
        .query(
            """
            select pg_current_wal_insert_lsn() - redo_lsn, extract(epoch from now() - checkpoint_time)
            from pg_control_checkpoint() where not pg_is_in_recovery()
            """,
            row ->
                WalSinceCheckpoint.newBuilder()
                    .setBytes(row.getLong(1))
                    .setWrittenInMillis(Math.max(0, Math.round(row.getDouble(2) * 1000)))
                    .build())
        .stream()
        .filter(wal -> StopMethod.isBusy(wal.getBytes()))
        .findFirst();
  }

  /** Begins a checkpoint, which counts as completed when {@code afterwards} has run too. */
  public EffectOutcome begin(
      LocalEffect.Checkpoint step, long incarnation, BackgroundSession.Work afterwards)
      throws SQLException {
    long number = step.number();
    Done wanted = new Done(incarnation, number);
    BackgroundSession before = session;
    boolean underWay = wanted.equals(begun) && before != null && !before.hasEnded();
    if (underWay || wanted.equals(done)) {
      return EffectOutcome.DONE;
    }
    close();
    begun = wanted;
    writing = Optional.empty();
    session =
        BackgroundSession.begin(
            "checkpoint-" + number,
            config.times(),
            answer -> SuperuserSession.open(config, answer),
            opened -> {
              if (!step.skipsIfBusy()) {
                runUntilShort(opened);
              } else if (!isPrimaryBusy(opened)) {
                opened.execute("checkpoint");
              }
              afterwards.run(opened);
              done = wanted;
              onCompleted.run();
            });
    return EffectOutcome.DONE;
  }

  /**
   * What clients change during a checkpoint is left for the shutdown, while writes stand still. So
   * a long checkpoint is followed by another one, which has only those changes to write.
   */
  private void runUntilShort(SuperuserSession opened) throws SQLException {
    int pid =
        opened.queryOne(
            "select coalesce(max(pid), 0) from pg_stat_get_activity(null) where backend_type = 'checkpointer'",
            row -> row.getInt(1));
    Deadline longAfter = Deadline.after(LONG_CHECKPOINT_THRESHOLD);
    List<Duration> rounds = new ArrayList<>();
    do {
      writing =
          Optional.of(
              new Writing(pid, longAfter, rounds.isEmpty() ? Duration.ZERO : rounds.getLast()));
      long began = System.nanoTime();
      opened.execute("checkpoint");
      rounds.add(Duration.ofNanos(System.nanoTime() - began));
    } while (isRepeated(rounds, isHostShuttingDown || isDegraded, config.times().busyTimeout()));
    writing = Optional.empty();
  }

  /**
   * Whether another checkpoint follows. Rounds continue only while each takes at most half as long
   * as the one before. So all rounds after the first take about twice as long as the second in
   * total.
   */
  static boolean isRepeated(List<Duration> rounds, boolean isUrgent, Duration urgentBudget) {
    Duration last = rounds.getLast();
    boolean hasGained =
        rounds.size() == 1 || last.multipliedBy(2).compareTo(rounds.get(rounds.size() - 2)) <= 0;
    boolean hasTime =
        !isUrgent || rounds.stream().reduce(last, Duration::plus).compareTo(urgentBudget) <= 0;
    return last.compareTo(LONG_CHECKPOINT_THRESHOLD) > 0 && hasGained && hasTime;
  }

  /** Limits the rounds, because systemd waits for the handover only so long. */
  public void recordHostShutdown() {
    isHostShuttingDown = true;
  }

  /** Limits the rounds too, because the managers wait for a degraded primary only so long. */
  public void setDegraded(boolean degraded) {
    isDegraded = degraded;
  }

  /** Whether a long checkpoint runs, and the checkpointer has recently written or synced. */
  public boolean isAdvancing() {
    Optional<String> progress =
        findWriting()
            .filter(rounds -> rounds.longAfter().hasPassed())
            .flatMap(rounds -> RunningProcesses.find(rounds.checkpointerPid()))
            .map(ServerProcesses::readIoProgress);
    if (progress.isPresent() && !progress.get().equals(ioProgress)) {
      ioProgress = progress.get();
      nextProgress = Deadline.after(PROGRESS_TIMEOUT);
    }
    return progress.isPresent() && !nextProgress.hasPassed();
  }

  /** Returns how long the round before the running one took; zero if there is none. */
  public Duration lastRound() {
    return findWriting().map(Writing::lastRound).orElse(Duration.ZERO);
  }

  private Optional<Writing> findWriting() {
    BackgroundSession open = session;
    return writing.filter(_ -> open != null && !open.hasEnded());
  }

  /** Begins no further round. PostgreSQL completes the one that runs. */
  @Override
  public void close() {
    BackgroundSession open = session;
    if (open != null) {
      open.close();
    }
  }
}
