package dev.primacy.core.reconciliation;

import java.time.Duration;

/** The thread in which the rounds of a plan or check run. */
public interface Worker {
  /** One run of a plan or check. */
  @FunctionalInterface
  interface Round {
    void run() throws Exception;
  }

  /**
   * Begins the round, unless an earlier one still runs. Returns whether it has begun the round.
   *
   * @param interval when the next one is expected
   */
  boolean tryStart(Duration interval, Round round);
}
