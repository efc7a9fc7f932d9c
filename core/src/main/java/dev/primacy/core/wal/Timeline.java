package dev.primacy.core.wal;

import java.util.Comparator;
import java.util.List;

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

  // The id holds the log index below this value, and the PossibleLoss in multiples of it.
  // RecoveryGeneration.toGlobalIndex stays below this value.
  private static final long INDEXES = 1L << 50;
  private static final List<PossibleLoss> LOSSES = List.of(PossibleLoss.values());

  private static final Comparator<Timeline> ORDER =
      Comparator.comparingInt(Timeline::number).thenComparingLong(Timeline::id);

  // These two bits of the id are flags. The log index in the id cannot reach them within 280
  // recoveries of the cluster's record, each of which adds 10^12 to the index.
  private static final long SITE_PROMOTION = 1L << 49;
  private static final long BESIDE_PRIMARY = 1L << 48;

  public Timeline {
    if (number < 1) {
      throw new IllegalArgumentException("timeline " + number + " is not positive");
    }
  }

  /** What an ordered promotion may have lost. The order is part of the id's format. */
  public enum PossibleLoss {
    /** Its node was proven to hold every acknowledged commit. */
    NONE,
    /** Asynchronous commits, within the limits of the cluster's policy. */
    WITHIN_LIMIT,
    /** Whatever an operator has accepted. */
    ACCEPTED
  }

  /**
   * The timeline of a promotion that was chosen at this log index. The id also says what may be
   * lost, because the history file is all that reaches another site, and it outlives the log.
   */
  public static Timeline ofPromotion(int number, long index, PossibleLoss loss) {
    return new Timeline(number, LOSSES.indexOf(loss) * INDEXES + index);
  }

  /** Whether Primacy has ordered it. The id of any other timeline is 0, or a much larger hash. */
  public boolean isOrdered() {
    return id > 0 && id < LOSSES.size() * INDEXES;
  }

  /** Whether the id names this loss. That has a meaning only for an ordered timeline. */
  public boolean hasPossibleLoss(PossibleLoss loss) {
    return id / INDEXES == LOSSES.indexOf(loss);
  }

  /** Whether Primacy has ordered it without proof that its node held every commit. */
  public boolean mayHaveLostCommits() {
    return isOrdered() && !hasPossibleLoss(PossibleLoss.NONE);
  }

  /** Whether a site began it when it took the writes from the other site. */
  public boolean isSitePromotion() {
    return isOrdered() && (id & SITE_PROMOTION) != 0;
  }

  /** Whether an operator forced this site promotion although the other site's primary answered. */
  public boolean isBesidePrimary() {
    return isSitePromotion() && (id & BESIDE_PRIMARY) != 0;
  }

  /**
   * Returns this ordered timeline, flagged as a site promotion. The other site reads the flag in
   * the history file.
   */
  public Timeline asSitePromotion(boolean besidePrimary) {
    return new Timeline(number, id | SITE_PROMOTION | (besidePrimary ? BESIDE_PRIMARY : 0));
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
