package dev.primacy.postgres;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Skips the rounds of a periodic task while its inputs stay the same. One thread at a time may use
 * it.
 */
public final class IdleBackoff {
  // The round still runs at this interval, to notice changes that no input shows.
  private static final Duration IDLE_INTERVAL = Duration.ofMinutes(2);
  // An input may change a moment before its effect is visible, as WAL does before its commit.
  private static final int ROUNDS_AFTER_CHANGE = 3;

  /** Runs in the caller's thread. */
  @FunctionalInterface
  public interface Round {
    void run() throws IOException, SQLException;
  }

  private final Duration idleInterval;
  private List<?> lastInputs = List.of();
  private int roundsLeft = ROUNDS_AFTER_CHANGE;
  private Deadline due = Deadline.after(Duration.ZERO);

  public IdleBackoff() {
    this(IDLE_INTERVAL);
  }

  public IdleBackoff(Duration idleInterval) {
    this.idleInterval = idleInterval;
  }

  /**
   * Runs the round unless the last ones have succeeded with the same inputs.
   *
   * @param isSettled false while the task has work left, waits for a timer or reports a problem
   * @param inputs immutable values that cost less than the round
   */
  public void run(boolean isSettled, List<?> inputs, Round round) throws IOException, SQLException {
    int left = isSettled && inputs.equals(lastInputs) ? roundsLeft : ROUNDS_AFTER_CHANGE;
    if (left > 0 || due.hasPassed()) {
      lastInputs = inputs;
      // If the round throws, this count stays, so the round is repeated.
      roundsLeft = ROUNDS_AFTER_CHANGE;
      round.run();
      roundsLeft = Math.max(0, left - 1);
      due = Deadline.after(idleInterval);
    }
  }
}
