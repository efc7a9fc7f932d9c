package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_FENCE;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_MAX_DATA_LOSS;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_MAX_LAG_LAST_SEEN;

import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.units.Units;
import java.time.Duration;
import java.util.Optional;

/**
 * What an automatic failover may lose while commits wait for no standby, and how it fences a silent
 * primary then (decision record 0043). Each limit that is present applies.
 *
 * @param maxDataLoss the limit in bytes for the WAL that a candidate lacks, including an estimate
 *     of what the primary wrote after its last report
 * @param maxLagLastSeen the limit in bytes for a candidate's lag when the primary was last seen
 */
public record LossPolicy(Optional<Long> maxDataLoss, Optional<Long> maxLagLastSeen, Fence fence) {

  /** The operator has set nothing. */
  public static final LossPolicy AUTO = of(KeyValues.DEFAULTS);

  /** The default of Patroni's {@code maximum_lag_on_failover}. */
  private static final long DEFAULT_LAG_BYTES = 1 << 20;

  /** The weakest fence that the operator accepts. A fence command always counts. */
  public enum Fence {
    /** An expired lease, even if no watchdog backs it. */
    LEASE,
    /** An expired lease that a watchdog backs. */
    WATCHDOG,
    /** Only a fence command, so the primary needs no lease. */
    COMMAND
  }

  public LossPolicy {
    if (maxDataLoss.orElse(0L) < 0 || maxLagLastSeen.orElse(0L) < 0) {
      throw new IllegalArgumentException("limits of " + maxDataLoss + " and " + maxLagLastSeen);
    }
  }

  static LossPolicy of(KeyValues values) {
    return new LossPolicy(
        values.get(FAILOVER_MAX_DATA_LOSS),
        values.get(FAILOVER_MAX_LAG_LAST_SEEN),
        values.get(FAILOVER_FENCE));
  }

  public static LossPolicy ofDataLoss(long bytes) {
    return new LossPolicy(Optional.of(bytes), Optional.empty(), Fence.LEASE);
  }

  public static LossPolicy ofLagLastSeen(long bytes) {
    return new LossPolicy(Optional.empty(), Optional.of(bytes), Fence.LEASE);
  }

  /**
   * Adds the default limit if there is none. An operator who chooses W = 0 accepts a loss. A
   * cluster that only falls back to W = 0 must lose nothing.
   */
  public LossPolicy withDefaultLimit(int synchronousStandbys) {
    if (maxDataLoss.isPresent() || maxLagLastSeen.isPresent()) {
      return this;
    }
    return synchronousStandbys == 0
        ? new LossPolicy(Optional.empty(), Optional.of(DEFAULT_LAG_BYTES), fence)
        : new LossPolicy(Optional.of(0L), Optional.empty(), fence);
  }

  /** Whether a failover may lose whatever the primary wrote after it was last seen. */
  public boolean limitsOnlyLag() {
    return maxDataLoss.isEmpty() && maxLagLastSeen.isPresent();
  }

  public boolean allowsLoss() {
    return limitsOnlyLag() || maxDataLoss.orElse(0L) > 0;
  }

  /**
   * Returns the terms of the primary's lease. A lease can stop a healthy primary, so the primary
   * gets one only if that makes a failover possible.
   */
  public Optional<LeaseTerms> leaseFor(Duration delay) {
    return allowsLoss() && fence != Fence.COMMAND
        ? Optional.of(LeaseTerms.forDelay(delay).withWatchdogRequired(fence == Fence.WATCHDOG))
        : Optional.empty();
  }

  /** Returns the words that follow "a failover may lose". */
  public String describe() {
    Optional<String> lag =
        maxLagLastSeen.map(
            bytes -> "a lag of %s (failover.max_lag_last_seen)".formatted(Units.formatSize(bytes)));
    if (limitsOnlyLag()) {
      return lag.orElseThrow() + " and the primary's last seconds of commits";
    }
    return allowsLoss()
        ? "up to %s of WAL (failover.max_data_loss)%s"
            .formatted(
                Units.formatSize(maxDataLoss.orElseThrow()),
                lag.map(words -> ", with at most " + words).orElse(""))
        : "no WAL that the managers have seen (failover.max_data_loss)";
  }
}
