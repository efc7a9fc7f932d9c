package dev.primacy.core.wal;

import java.util.Comparator;

/**
 * One timeline of WAL; each promotion begins a new one.
 *
 * <p>PostgreSQL tells timelines apart by their numbers alone, but two promotions can take the same
 * number. A standby that is promoted by hand takes the next one, which may be the number of the
 * next ordered promotion. So each timeline also has an id, which is kept in its history file.
 *
 * @param number PostgreSQL's number, from 1
 * @param id tells it from every other timeline of that number; 0 for the first one
 */
public record Timeline(int number, long id) implements Comparable<Timeline> {

  public static final Timeline FIRST = new Timeline(1, 0);

  private static final Comparator<Timeline> ORDER =
      Comparator.comparingInt(Timeline::number).thenComparingLong(Timeline::id);

  public Timeline {
    if (number < 1) {
      throw new IllegalArgumentException("timeline " + number + " is not positive");
    }
  }

  /**
   * Whether Primacy has ordered it. Its id is then a log index, which {@code
   * RecoveryGeneration.toGlobalIndex} keeps below this limit for a thousand recoveries. The id of
   * any other timeline is a hash of 63 bits, and only one in 8,192 is that small.
   */
  public boolean isOrdered() {
    return id > 0 && id < 1L << 50;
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
