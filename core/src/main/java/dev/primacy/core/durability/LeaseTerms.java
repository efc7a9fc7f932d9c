package dev.primacy.core.durability;

import java.time.Duration;

/**
 * How long a primary may acknowledge commits alone without hearing from the managers.
 *
 * @param length the duration by the clock of the primary's agent, counted from before its request
 * @param margin how much longer the manager waits by its own clock, counted from after its answer.
 *     This covers clock drift and the time that the server needs to stop
 */
public record LeaseTerms(Duration length, Duration margin) {

  /** How often a lease is renewed while it lasts: four renewals in a row may fail. */
  private static final int RENEWALS = 5;

  /** The time for an election of the managers and for one renewal. */
  private static final Duration TO_RENEW = Duration.ofMillis(2800);

  public static final LeaseTerms DEFAULT =
      new LeaseTerms(Duration.ofSeconds(5), Duration.ofMillis(500));

  public LeaseTerms {
    if (!length.isPositive() || !margin.isPositive()) {
      throw new IllegalArgumentException("a lease of " + length + ", margin " + margin);
    }
  }

  /** A lease that outlasts a stall of {@code delay}, even one that begins just before a renewal. */
  public static LeaseTerms forDelay(Duration delay) {
    long millis = delay.plus(TO_RENEW).toMillis() * RENEWALS / (RENEWALS - 1);
    return new LeaseTerms(Duration.ofMillis(millis), Duration.ofMillis(millis / 10));
  }

  public Duration renewal() {
    return Duration.ofNanos(length.toNanos() / RENEWALS);
  }

  /** How long the managers wait after they have granted such a lease. */
  public Duration withMargin() {
    return length.plus(margin);
  }
}
