package dev.primacy.core.cluster;

import java.util.Comparator;

/**
 * One timeline of WAL; each promotion begins a new one.
 *
 * <p>PostgreSQL tells timelines apart by their numbers alone, but two promotions can take the same
 * number. A standby that is promoted by hand takes the next one, which may be the number of the
 * next epoch. So each timeline also has an id, which is kept in its history file.
 *
 * @param number PostgreSQL's number, from 1; a promotion in epoch e takes number e
 * @param id tells it from every other timeline of that number; 0 for the first one
 */
public record Timeline(int number, long id) implements Comparable<Timeline> {

  public static final Timeline FIRST = new Timeline(1, 0);

  // No log index has this bit, in any generation of the managers.
  private static final long BY_HAND = 1L << 62;

  private static final Comparator<Timeline> ORDER =
      Comparator.comparingInt(Timeline::number).thenComparingLong(Timeline::id);

  public Timeline {
    if (number < 1) {
      throw new IllegalArgumentException("timeline " + number + " is not positive");
    }
  }

  /**
   * The timeline that a promotion in {@code epoch} begins. An epoch has at most one promotion, so
   * no two promotions by Primacy take the same number (I15).
   *
   * @param decision the log index of the choice, which is unique
   */
  public static Timeline of(Epoch epoch, long decision) {
    return new Timeline(Math.toIntExact(epoch.number()), decision);
  }

  /**
   * Returns the id of a timeline that Primacy has not ordered, from a hash of what tells it apart.
   */
  public static long idByHand(long hash) {
    return (hash & Long.MAX_VALUE) | BY_HAND;
  }

  /** Whether Primacy has ordered it. */
  public boolean isOrdered() {
    return id > 0 && id < BY_HAND;
  }

  /** Whether its number is lower. */
  public boolean isBelow(Timeline other) {
    return number < other.number;
  }

  @Override
  public int compareTo(Timeline other) {
    return ORDER.compare(this, other);
  }

  /** The number only, which is all that PostgreSQL's own tools show. */
  @Override
  public String toString() {
    return Integer.toString(number);
  }
}
