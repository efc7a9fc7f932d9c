package dev.primacy.benchmarks.applications;

import java.time.Duration;

/**
 * What one fault has cost one application. The three kinds of errors are those of the writers.
 *
 * @param longestGap the longest time in which one writer had no commit
 * @param haveWritersResumed if not, the gap is only a lower bound
 * @param missingRows acknowledged rows that the primary lacks
 */
public record Losses(
    Duration longestGap,
    boolean haveWritersResumed,
    long errorsInTransaction,
    long errorsAtFirstStatement,
    long failedLogins,
    long idleCut,
    long idleConnections,
    long hangs,
    long writesToStandby,
    long missingRows) {

  /** Whether the application has suffered what no fault may cause. */
  public boolean isUnacceptable() {
    return !haveWritersResumed || hangs + writesToStandby + missingRows > 0;
  }
}
