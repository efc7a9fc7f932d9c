package dev.primacy.core.durability;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * How long a primary may acknowledge commits alone without hearing from the managers.
 *
 * @param length the duration by the clock of the primary's agent, counted from before its request
 * @param margin how much longer the manager waits by its own clock, counted from after its answer.
 *     This covers clock drift and the time that the server needs to stop
 * @param needsWatchdog whether the expired lease is a fence only if a watchdog backs it
 * @param watchdog the timeout of the watchdog that backs it. Only the lease of a logged durability
 *     rule has one. The agent loads that rule only while the watchdog is armed, and keeps it armed
 *     until it has accepted a rule without one
 */
public record LeaseTerms(
    Duration length, Duration margin, boolean needsWatchdog, Optional<Duration> watchdog) {

  /** How often a lease is renewed while it lasts: four renewals in a row may fail. */
  private static final int RENEWALS = 5;

  /** The time that a primary gets after a stall to have its lease renewed. */
  private static final Duration RENEWAL_GRACE_PERIOD = Duration.ofMillis(2800);

  /** On an overloaded machine, leases of 5 s ran out without any fault, also during promotions. */
  private static final Duration MIN_LENGTH = Duration.ofSeconds(20);

  private static final Duration MIN_EXTENSION = Duration.ofSeconds(15);

  /**
   * The shortest lease, in Raft election timeouts. Two timeouts may have passed since the last
   * renewal when the leader fails, and two elections in a row take up to seven more.
   */
  private static final int ELECTION_TIMEOUTS = 10;

  public static final LeaseTerms DEFAULT = ofLength(MIN_LENGTH);

  public LeaseTerms {
    if (!length.isPositive() || !margin.isPositive()) {
      throw new IllegalArgumentException("a lease of " + length + ", margin " + margin);
    }
  }

  /** A lease that counts without a watchdog. */
  public LeaseTerms(Duration length, Duration margin) {
    this(length, margin, false, Optional.empty());
  }

  /** A lease that outlasts a stall of {@code delay}, even one that begins just before a renewal. */
  public static LeaseTerms forDelay(Duration delay) {
    long millis = delay.plus(RENEWAL_GRACE_PERIOD).toMillis() * RENEWALS / (RENEWALS - 1);
    return DEFAULT.withLengthAtLeast(Duration.ofMillis(millis));
  }

  /** A lease with the usual margin, a tenth of its length. */
  public static LeaseTerms ofLength(Duration length) {
    return new LeaseTerms(length, Duration.ofMillis(length.toMillis() / 10));
  }

  /** How long a lease must be to outlast the loss of the managers' leader. */
  public static Duration computeLengthForElection(Duration electionTimeout) {
    return electionTimeout.multipliedBy(ELECTION_TIMEOUTS);
  }

  /** Returns these terms, with a longer lease and margin if the lease is shorter than this. */
  public LeaseTerms withLengthAtLeast(Duration least) {
    return length.compareTo(least) >= 0
        ? this
        : new LeaseTerms(least, ofLength(least).margin, needsWatchdog, watchdog);
  }

  public Duration renewalInterval() {
    return computeRenewalInterval(length);
  }

  public static Duration computeRenewalInterval(Duration length) {
    return Duration.ofNanos(length.toNanos() / RENEWALS);
  }

  /**
   * Returns for how long a primary may extend its lease without the managers, after all other nodes
   * have confirmed that they still follow it. A failover must wait for such an extension to end, on
   * top of {@code failover.delay}. So a long lease is not extended by its whole length, but only by
   * what {@link #forDelay} has added to that delay.
   */
  public static Duration computeExtension(Duration length) {
    return length.compareTo(MIN_EXTENSION) < 0
        ? length
        : Collections.max(
            List.of(MIN_EXTENSION, computeRenewalInterval(length).plus(RENEWAL_GRACE_PERIOD)));
  }

  /** How long the managers wait after a node has detached, and so prevents further extensions. */
  public Duration waitTimeAfterDetach() {
    return lengthWithMargin().minus(length).plus(computeExtension(length));
  }

  /**
   * How long it takes until a silent primary counts as fenced, if its failover begins after {@code
   * noticed}.
   */
  public Duration computeTimeUntilFenced(Duration noticed) {
    return Collections.max(List.of(lengthWithMargin(), noticed.plus(waitTimeAfterDetach())));
  }

  /**
   * How long the managers wait after they have granted such a lease.
   *
   * <p>A watchdog is fed until the lease ends, and fires one timeout later. But a stalled agent may
   * feed it once more just before that: it may have stalled between its look at the clock and its
   * write, and Linux feeds the device when it closes the files of a killed process.
   */
  public Duration lengthWithMargin() {
    return length.plus(margin).plus(watchdog.orElse(Duration.ZERO).multipliedBy(2));
  }

  /** Whether the old primary counts as fenced when this lease has expired. */
  public boolean isFence() {
    return watchdog.isPresent() || !needsWatchdog;
  }

  public LeaseTerms withWatchdogRequired(boolean needs) {
    return new LeaseTerms(length, margin, needs, watchdog);
  }

  public LeaseTerms withWatchdog(Optional<Duration> timeout) {
    return new LeaseTerms(length, margin, needsWatchdog, timeout);
  }
}
