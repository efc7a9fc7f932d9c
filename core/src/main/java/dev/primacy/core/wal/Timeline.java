package dev.primacy.core.wal;

import dev.primacy.core.id.Epoch;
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
   * <p>PostgreSQL by itself takes the next number that the server does not know. Suppose b is
   * promoted from timeline 1 and fails unseen, and then c is promoted. Both would write different
   * WAL as timeline 2, and their positions would look comparable. With the epoch as number, the
   * later choice always has the higher timeline.
   *
   * @param decision the log index of the choice, which is unique
   */
  public static Timeline of(Epoch epoch, long decision) {
    return new Timeline(Math.toIntExact(epoch.number()), decision);
  }

  /**
   * Whether Primacy has ordered it. Its id is then a log index, which {@code
   * RecoveryGeneration.numberOf} keeps below this limit for a thousand recoveries. The id of any
   * other timeline is a hash of 63 bits, and only one in 8,192 is that small.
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
