package dev.primacy.core.durability;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.Optional;

/**
 * A durability rule as recorded in the replicated log, with its log index and whether the primary
 * is known to have loaded it. The primary may use the rule as soon as it is pending. The log
 * forgets it once a later rule is active.
 *
 * @param number the log index at which the rule became pending
 * @param floor for W = 0, the least WAL that a candidate must hold
 * @param lease for W = 0, the lease that the policy had when the rule was logged. So a changed
 *     lease takes the same steps as a changed rule, and a failover must respect the old one
 *     meanwhile
 */
public record LoggedDurabilityRule(
    long number,
    DurabilityRule rule,
    Stage stage,
    Optional<Floor> floor,
    Optional<LeaseTerms> lease) {

  /** A rule without a lease. */
  public LoggedDurabilityRule(
      long number, DurabilityRule rule, Stage stage, Optional<Floor> floor) {
    this(number, rule, stage, floor, Optional.empty());
  }

  /**
   * The number of a mixture of rules, which is in no log ({@link PrimaryEpoch#listRulesToProve}).
   */
  public static final long MIXTURE = 0;

  /** Whether the primary is known to have loaded the rule. */
  public enum Stage {
    PENDING,
    ACTIVE
  }

  /**
   * The least WAL that a candidate must hold for a rule with W = 0, where no synchronous standby is
   * evidence for commits.
   */
  public sealed interface Floor {
    /** A position that was flushed when the rule was loaded. */
    record At(Position position) implements Floor {}

    /** The WAL with which the primary epoch began this timeline. */
    record FirstWal(Timeline timeline) implements Floor {}

    /** The epoch marker, which is the row in {@code primacy.epoch}. */
    record Marker(Epoch epoch) implements Floor {}
  }

  public LoggedDurabilityRule activate(Optional<Floor> at) {
    return new LoggedDurabilityRule(number, rule, Stage.ACTIVE, at, lease);
  }
}
