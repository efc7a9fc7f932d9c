package dev.primacy.core.id;

import java.util.Comparator;

/**
 * How often the record of a cluster was recovered from its agents, because its managers had lost
 * it.
 *
 * <p>An agent that has seen a generation refuses orders of older ones forever. So managers that
 * come back after they were replaced have no power any more. Only an operator's request begins a
 * new generation.
 *
 * @param number 0 for the managers that created the cluster
 * @param draw a random number, so that two manager groups that recover one cluster at the same time
 *     do not share a generation
 */
public record RecoveryGeneration(long number, long draw) implements Comparable<RecoveryGeneration> {

  public static final RecoveryGeneration FIRST = new RecoveryGeneration(0, 0);

  /** More entries than a log ever has: a thousand a second for thirty years. */
  private static final long ENTRIES = 1_000_000_000_000L;

  private static final Comparator<RecoveryGeneration> ORDER =
      Comparator.comparingLong(RecoveryGeneration::number)
          .thenComparingLong(RecoveryGeneration::draw);

  public RecoveryGeneration {
    if (number < 0) {
      throw new IllegalArgumentException("generation " + number);
    }
  }

  public RecoveryGeneration next(long drawn) {
    return new RecoveryGeneration(number + 1, drawn);
  }

  /**
   * Converts a log index to a number that keeps growing across generations. The log of a new
   * manager group begins at 0, but agents compare these numbers forever.
   */
  public long toGlobalIndex(long index) {
    return number * ENTRIES + index;
  }

  public boolean isBefore(RecoveryGeneration other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(RecoveryGeneration other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return Long.toString(number);
  }
}
