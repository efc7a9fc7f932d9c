package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_ANALYZE;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_DELAY;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_ISOLATION_LIMIT;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_MAX_DATA_LOSS;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_MAX_IN_A_ROW;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_WHEN_DEGRADED;
import static dev.primacy.core.config.ConfigurationKeys.MIN_ISOLATION_LIMIT;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_FALLBACK;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_REMOTE_APPLY;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_STANDBYS;

import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * An operator's settings for one cluster, kept in the log and changed while the cluster runs.
 * {@link ConfigurationKeys} declares their keys.
 *
 * @param synchronousStandbys W, the number of synchronous standbys that must flush a commit; 0
 *     means asynchronous commits by choice
 * @param loss what a failover may lose with W = 0, as the operator has set it; see {@link
 *     #lossInForce}
 * @param lease the lease without which a primary with W = 0 stops itself. If empty, it goes on, and
 *     only its own agent can report that it is down
 * @param budget how many automatic failovers in succession happen without a delay
 * @param isolationLimit how long a primary still serves reads while it reaches neither a manager
 *     nor enough standbys to acknowledge a commit. It may have been replaced. Empty means forever
 * @param remoteApply whether a commit also waits until the synchronous standbys have replayed it
 * @param otherZone whether commits wait only for standbys outside the primary's zone ({@link
 *     ZonePromise})
 * @param failoverWhenDegraded whether the managers replace a primary that runs, but has a fault
 * @param failoverAnalyze whether a new primary restores the counters of autovacuum
 */
public record Policy(
    int synchronousStandbys,
    AsyncFallbackPolicy synchronousFallback,
    LossPolicy loss,
    Times times,
    Optional<LeaseTerms> lease,
    Budget budget,
    Optional<Duration> isolationLimit,
    boolean remoteApply,
    boolean otherZone,
    boolean failoverWhenDegraded,
    boolean failoverAnalyze) {

  /** The policy of a new cluster: each commit waits for one synchronous standby. */
  public static final Policy DEFAULT = of(KeyValues.DEFAULTS);

  private static final KeyValues SHORT_DELAY =
      KeyValues.DEFAULTS.with(FAILOVER_DELAY, Times.SHORT.failoverDelay());

  /** The default policy with {@link Times#SHORT}. */
  public static final Policy QUORUM = of(SHORT_DELAY);

  /**
   * Commits do not wait for standbys, but a failover must lose no WAL that was seen. It has {@link
   * Times#SHORT}.
   */
  public static final Policy ASYNC =
      of(SHORT_DELAY.with(SYNCHRONOUS_STANDBYS, 0).with(FAILOVER_MAX_DATA_LOSS, Optional.of(0L)));

  /** The policy that follows from the values of the keys. */
  public static Policy of(KeyValues values) {
    int standbys = values.get(SYNCHRONOUS_STANDBYS);
    Duration delay = values.get(FAILOVER_DELAY);
    LossPolicy loss = LossPolicy.of(values);
    return new Policy(
        standbys,
        values.get(SYNCHRONOUS_FALLBACK),
        loss,
        Times.forDelay(delay),
        loss.withDefaultLimit(standbys).leaseFor(delay),
        new Budget(values.get(FAILOVER_MAX_IN_A_ROW), Budget.DEFAULT.resetAfter()),
        values.get(FAILOVER_ISOLATION_LIMIT),
        values);
  }

  /**
   * A policy with the given parts, whose other fields come from the keys in {@code others}. Tests
   * and the simulator use it for time limits that no key allows.
   */
  public Policy(
      int synchronousStandbys,
      AsyncFallbackPolicy synchronousFallback,
      LossPolicy loss,
      Times times,
      Optional<LeaseTerms> lease,
      Budget budget,
      Optional<Duration> isolationLimit,
      KeyValues others) {
    this(
        synchronousStandbys,
        synchronousFallback,
        loss,
        times,
        lease,
        budget,
        isolationLimit,
        others.get(SYNCHRONOUS_REMOTE_APPLY),
        others.get(SYNCHRONOUS_OTHER_ZONE),
        others.get(FAILOVER_WHEN_DEGRADED),
        others.get(FAILOVER_ANALYZE));
  }

  /**
   * The time limits for failures and delays. They trade speed against needless failovers, never
   * safety. Proof of a failure needs no limit, silence has a short one, and a node that shows signs
   * of life has a long one (docs/reference/detection.md).
   *
   * @param failoverDelay how long an agent may send nothing before its node counts as silent
   * @param responseTimeout how long a node may take to respond to an order or a probe. After this
   *     time, a step goes on without that node if it can, and the result of a probe is outdated. A
   *     node that shows signs of life never counts as failed because of this limit
   * @param syncStandbyTimeout how long a synchronous standby may be gone before it is removed from
   *     the durability rule
   * @param progressTimeout how long a running node may make no progress while writes wait for it
   *     and another node could take its place. Examples are the primary's disk and the target of a
   *     switchover
   * @param caughtUpBytes a standby that lacks only so much WAL has caught up, however old that WAL
   *     is
   */
  public record Times(
      Duration failoverDelay,
      Duration responseTimeout,
      Duration syncStandbyTimeout,
      Duration progressTimeout,
      long caughtUpBytes) {

    /** The limits for physical hosts, which do not stall. All others are derived from them. */
    public static final Times SHORT =
        new Times(
            Duration.ofMillis(1200),
            Duration.ofSeconds(2),
            Duration.ofSeconds(1),
            Duration.ofSeconds(10),
            1 << 20);

    public static final Times DEFAULT = forDelay(FAILOVER_DELAY.defaultValue());

    private static final Duration MAX_SUSPICION_DELAY = Duration.ofSeconds(5);

    /**
     * The limits that follow from {@code failover.delay}. {@code responseTimeout} and {@code
     * syncStandbyTimeout} stay short: neither costs a primary its role, and longer ones would slow
     * down the failover after a crash.
     */
    public static Times forDelay(Duration delay) {
      // Policy.max() would initialize Policy, whose constants need those of this record.
      Duration progressTimeout =
          Collections.max(List.of(SHORT.progressTimeout, delay.multipliedBy(2)));
      return new Times(
          delay,
          SHORT.responseTimeout,
          SHORT.syncStandbyTimeout,
          progressTimeout,
          SHORT.caughtUpBytes);
    }

    /**
     * How long an agent may send nothing before others are asked about its node. This is shorter
     * than {@code failoverDelay}, so that their answers are there in time.
     */
    public Duration suspectAfter() {
      Duration half = Duration.ofNanos(failoverDelay.toNanos() / 2); // dividedBy() is slow
      return min(half, MAX_SUSPICION_DELAY);
    }

    /**
     * How long a report shows what the primary does now. It does not grow with {@code
     * failoverDelay}: a primary that is waited for longer may still write, or be dead, in the
     * meantime.
     */
    public Duration maxReportAge() {
      return min(failoverDelay, SHORT.failoverDelay);
    }

    /**
     * How long the managers wait for a node that shows signs of life, if going on without it would
     * undo work or gain nothing.
     */
    public Duration busyTimeout() {
      return progressTimeout.plus(progressTimeout).plus(progressTimeout); // multipliedBy() is slow
    }

    /** How long a primary with a fault may take to stop, before a failover follows. */
    public Duration faultStopTimeout() {
      return min(progressTimeout, SHORT.progressTimeout).dividedBy(2);
    }

    /** How long a lost host is waited for if writes would otherwise wait for a clone. */
    public Duration rebootTimeout() {
      return busyTimeout().multipliedBy(10);
    }

    /**
     * How long a failover waits for WAL that is known to exist, although the limit on the lag would
     * allow it to lose that WAL.
     */
    public Duration knownWalTimeout() {
      return max(failoverDelay, min(progressTimeout, SHORT.progressTimeout));
    }
  }

  /**
   * Says when failovers that follow one another are slowed down.
   *
   * @param maxInARow how many automatic failovers in succession happen without a delay
   * @param resetAfter how long a primary must last to end the succession
   */
  public record Budget(int maxInARow, Duration resetAfter) {

    public static final Budget DEFAULT =
        new Budget(FAILOVER_MAX_IN_A_ROW.defaultValue(), Duration.ofMinutes(10));

    private static final Duration FIRST_DELAY = Duration.ofSeconds(5);
    private static final Duration MAX_DELAY = Duration.ofMinutes(1);

    public Budget {
      if (maxInARow < 1 || !resetAfter.isPositive()) {
        throw new IllegalArgumentException(maxInARow + " failovers, reset after " + resetAfter);
      }
    }

    /** The delay after so many failovers. It doubles with each one beyond the budget. */
    public Duration delayAfter(int count) {
      if (count < maxInARow) {
        return Duration.ZERO;
      }
      Duration doubled = FIRST_DELAY.multipliedBy(1L << Math.min(count - maxInARow, 10));
      return doubled.compareTo(longestDelay()) < 0 ? doubled : longestDelay();
    }

    /** The upper limit of the delay: one minute, or {@code resetAfter} if that is shorter. */
    public Duration longestDelay() {
      return resetAfter.compareTo(MAX_DELAY) < 0 ? resetAfter : MAX_DELAY;
    }
  }

  /**
   * The isolation limit that the primary's agent gets. It must not stop a primary for which the
   * managers still wait.
   */
  public Optional<Duration> isolationLimitInForce() {
    Duration extra = times.failoverDelay().minus(Times.SHORT.failoverDelay());
    return isolationLimit.map(
        limit -> extra.isPositive() ? max(limit, MIN_ISOLATION_LIMIT.plus(extra)) : limit);
  }

  /** Whether an operator has given {@code synchronous.fallback} a time. */
  public boolean hasFallbackTime() {
    return synchronousFallback instanceof AsyncFallbackPolicy.After;
  }

  /**
   * Returns the fallback to asynchronous commits that applies. If commits must reach another zone,
   * the default is never to fall back: only an operator's explicit setting may end that guarantee.
   */
  public AsyncFallbackPolicy fallbackInForce() {
    return otherZone && synchronousFallback instanceof AsyncFallbackPolicy.BySize
        ? new AsyncFallbackPolicy.Never()
        : synchronousFallback;
  }

  /**
   * How long commits wait for missing standbys in a cluster with this number of standbys; empty
   * means for ever.
   */
  public Optional<Duration> asyncFallbackDelay(int standbys) {
    return fallbackInForce()
        .computeDelayFor(standbys)
        .map(wait ->
            synchronousFallback instanceof AsyncFallbackPolicy.BySize
                ? max(wait, times.failoverDelay())
                : wait);
  }

  /** The lease that a primary needs for this rule. It is at least as long as {@code shortest}. */
  public Optional<LeaseTerms> leaseFor(DurabilityRule rule, Duration shortest) {
    return rule.isAsync()
        ? lease.map(terms -> terms.withLengthAtLeast(shortest))
        : Optional.empty();
  }

  private static Duration max(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  public LossPolicy lossInForce() {
    return loss.withDefaultLimit(synchronousStandbys);
  }

  public Policy withOtherZone(boolean promised) {
    return new Policy(
        synchronousStandbys,
        synchronousFallback,
        loss,
        times,
        lease,
        budget,
        isolationLimit,
        KeyValues.of(this).with(SYNCHRONOUS_OTHER_ZONE, promised));
  }

  public Policy {
    if (synchronousStandbys < 0) {
      throw new IllegalArgumentException("W = " + synchronousStandbys);
    }
    if (isolationLimit.filter(limit -> !limit.isPositive()).isPresent()) {
      throw new IllegalArgumentException("an isolation limit of " + isolationLimit);
    }
  }
}
