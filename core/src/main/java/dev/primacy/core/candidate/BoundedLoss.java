package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.ASYNC_FLOOR;

import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule.Floor;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.PrimaryEpoch.Origin;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Checks the candidates under a rule with W = 0, where the policy accepts a limited loss (I6).
 *
 * @param unseenBytes the most WAL that the last primary may write between its last sample and its
 *     fence; empty if unknown
 */
record BoundedLoss(ClusterView view, OptionalLong unseenBytes) {

  /** A distance in bytes that exceeds every loss that a policy allows. */
  private static final long FAR = Long.MAX_VALUE;

  /**
   * A fence command that only confirms an expired lease adds no unseen WAL. The limit on the loss
   * could otherwise forbid the failover once the host is off.
   */
  static BoundedLoss after(ClusterView view, OldPrimary old, Optional<FencingEvidence> fence) {
    boolean hadStopped = old.logged().isBoundByLease() && view.isLeaseOver(old.node());
    return fence.filter(FencingEvidence.HostOff.class::isInstance).isPresent() && !hadStopped
        ? afterFenceCommand(view)
        : new BoundedLoss(view, view.primaryWal().unseenBytes());
  }

  static BoundedLoss afterFenceCommand(ClusterView view) {
    return new BoundedLoss(view, view.hostFences().unseenBytes());
  }

  /**
   * Returns the evidence of the candidate that loses least; empty if it loses too much.
   *
   * <p>The limit applies only to commits made under that rule. Suppose commits up to 90 were
   * synchronous, then W fell to 0, and the primary failed at 100. A candidate at 80 is within a
   * limit of 50, but lacks commits that were promised to survive. So it must also hold the floor,
   * 90.
   */
  Optional<Completeness> findWithinLimits(
      PrimaryEpoch primaryEpoch, LoggedDurabilityRule logged, List<FailoverCandidate> candidates) {
    if (!primaryEpoch.equals(lastEpoch())) {
      return Optional.empty(); // only the last primary's WAL is sampled
    }
    return candidates.stream()
        .filter(c -> holdsEarlierCommits(c, logged) || view.safeguards().isOff(ASYNC_FLOOR))
        .map(c ->
            new Completeness.FloorHeld(
                primaryEpoch.epoch(), logged.number(), c.node(), computeKnownLoss(c), unseenBytes))
        .filter(loss -> isWithinLimits(loss.distanceBytes()))
        .min(Comparator.comparingLong(Completeness.FloorHeld::distanceBytes))
        .map(Completeness.class::cast);
  }

  /**
   * The WAL of the primary's last second does not count as lag. A busy primary always has megabytes
   * on their way to healthy standbys.
   */
  private boolean isWithinLimits(long known) {
    return limits()
            .maxLagLastSeen()
            .map(most -> known - view.primaryWal().inFlightBytes() <= most)
            .orElse(true)
        && limits()
            .maxDataLoss()
            .map(most -> unseenBytes.isPresent() && known <= most - unseenBytes.getAsLong())
            .orElse(true);
  }

  /**
   * Returns how many bytes of WAL the candidate is known to lack. If only the lag is limited, this
   * needs no recent sample of the primary: even a restarted manager knows the highest position that
   * each node has reported.
   */
  private long computeKnownLoss(FailoverCandidate candidate) {
    return limits().limitsOnlyLag()
        ? MissingWal.of(view, lastEpoch(), candidate, Optional.empty()).atLeast()
        : view.primaryWal().lastSampled().map(p -> computeBytesBehind(candidate, p)).orElse(FAR);
  }

  private long computeBytesBehind(FailoverCandidate candidate, Position sampled) {
    if (candidate.holds(sampled)) {
      return 0;
    }
    if (candidate.common().timeline().equals(sampled.timeline())) {
      return sampled.lsn().bytesSince(candidate.common().lsn());
    }
    // It has not reached the primary's timeline, so it lacks all that was written there.
    return holdsPromotion(candidate) ? sampled.lsn().bytesSince(lastEpoch().start().lsn()) : FAR;
  }

  /**
   * Whether the candidate holds the commits from before the rule. The position at which the primary
   * was promoted includes all of them. If only the lag is limited, a pending rule needs no floor:
   * the rules before it have their own evidence.
   */
  private boolean holdsEarlierCommits(FailoverCandidate candidate, LoggedDurabilityRule logged) {
    return logged.floor().filter(floor -> holdsFloor(candidate, floor)).isPresent()
        || (limits().limitsOnlyLag() && logged.stage() == LoggedDurabilityRule.Stage.PENDING);
  }

  private boolean holdsFloor(FailoverCandidate candidate, Floor floor) {
    return switch (floor) {
      case Floor.At(Position at) -> candidate.holds(at);
      case Floor.FirstWal(var timeline) ->
          candidate.lineage().hasReachedTimeline(candidate.end(), timeline)
              || holdsPromotion(candidate);
      case Floor.Marker(var epoch) -> candidate.marker().equals(epoch);
    };
  }

  private boolean holdsPromotion(FailoverCandidate candidate) {
    return lastEpoch().origin() == Origin.PROMOTED && candidate.holds(lastEpoch().start());
  }

  private PrimaryEpoch lastEpoch() {
    return view.state().primaryEpochs().getLast();
  }

  private LossPolicy limits() {
    return view.state().policy().lossInForce();
  }
}
