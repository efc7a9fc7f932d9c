package dev.primacy.postgres.session;

import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checkpoints that are ordered, one at a time in a thread of its own. A checkpoint may
 * take minutes, and the agent must still observe the server meanwhile.
 */
public final class Checkpoints implements AutoCloseable {

  private static final int MOST_ROUNDS = 3;
  private static final Duration SHORT = Duration.ofSeconds(1);

  private final LocalServerSettings config;
  private final Runnable onCompleted;
  private volatile @Nullable BackgroundSession session;
  private volatile Done done = new Done(0, 0);
  private Done begun = new Done(0, 0);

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

  /**
   * Begins a checkpoint, which counts as completed when {@code afterwards} has run too.
   *
   * @param pacing writes most pages beforehand, and returns whether the checkpoint is still wanted
   */
  public EffectOutcome begin(
      long number, long incarnation, BooleanSupplier pacing, BackgroundSession.Work afterwards)
      throws SQLException {
    Done wanted = new Done(incarnation, number);
    BackgroundSession before = session;
    boolean underWay = wanted.equals(begun) && before != null && !before.hasEnded();
    if (underWay || wanted.equals(done)) {
      return EffectOutcome.DONE;
    }
    close();
    begun = wanted;
    session =
        BackgroundSession.begin(
            "checkpoint-" + number,
            config.times(),
            answer -> SuperuserSession.open(config, answer),
            opened -> {
              if (!pacing.getAsBoolean()) {
                return;
              }
              runUntilShort(opened);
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
    long began = System.nanoTime();
    int rounds = 0;
    Duration last;
    Duration all = Duration.ZERO;
    do {
      opened.execute("checkpoint");
      rounds++;
      last = Duration.ofNanos(System.nanoTime() - began).minus(all);
      all = all.plus(last);
    } while (isRepeated(rounds, last, all, config.times().patience()));
  }

  /**
   * The managers cancel a switchover whose preparation takes twice the patience. So a further round
   * must be likely to end within the patience.
   */
  static boolean isRepeated(int rounds, Duration last, Duration all, Duration patience) {
    return rounds < MOST_ROUNDS
        && last.compareTo(SHORT) > 0
        && all.plus(last).compareTo(patience) <= 0;
  }

  @Override
  public void close() {
    BackgroundSession open = session;
    if (open != null) {
      open.close();
    }
  }
}
