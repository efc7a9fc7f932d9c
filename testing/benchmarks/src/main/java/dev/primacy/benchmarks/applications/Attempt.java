package dev.primacy.benchmarks.applications;

import java.time.Duration;

/**
 * One try of a client to commit a row, with the login if it had no connection.
 *
 * @param began on the clock of {@link System#nanoTime}, as is {@code ended}
 * @param sqlState empty without an error, or if the driver names none
 * @param message empty without an error
 */
record Attempt(long row, long began, long ended, Outcome outcome, String sqlState, String message) {
  /** An attempt hangs if it takes this long. */
  static final Duration HANG_THRESHOLD = Duration.ofSeconds(30);

  private static final String READ_ONLY_TRANSACTION = "25006";

  /** How an attempt has ended. */
  enum Outcome {
    COMMITTED,
    LOGIN_FAILED,
    FIRST_STATEMENT_FAILED,
    OPEN_TRANSACTION_FAILED,
    /** The benchmark has stopped waiting for it. */
    UNANSWERED
  }

  /** Returns this attempt as one that ends now. */
  Attempt toEnded(Outcome newOutcome, String newSqlState, String newMessage) {
    return new Attempt(row, began, System.nanoTime(), newOutcome, newSqlState, newMessage);
  }

  boolean isCommitted() {
    return outcome == Outcome.COMMITTED;
  }

  boolean hasHung() {
    return ended - began >= HANG_THRESHOLD.toNanos();
  }

  boolean hasReachedStandby() {
    return sqlState.equals(READ_ONLY_TRANSACTION);
  }
}
