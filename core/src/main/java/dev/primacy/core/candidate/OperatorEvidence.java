package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.FORCE_NEEDS_PRIMARY_DOWN;
import static dev.primacy.core.safeguard.Safeguard.FORCE_RECHECKS_LOSS;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Derives evidence for a forced failover from the operator's statements in the log, where the
 * managers have no evidence of their own. The statements count only for that failover, for the old
 * primary and for the node that the operator named.
 */
public record OperatorEvidence(ClusterView view, Optional<ForcedFailover> request) {

  /**
   * Returns the operator's statement that the primary is down, as evidence. Empty if the primary is
   * seen to be alive.
   *
   * <p>Accepting a loss is not such a statement. A primary that is only cut off may go on
   * acknowledging commits beside its successor, without any limit.
   */
  Optional<FencingEvidence> findFence(PrimaryEpoch primaryEpoch) {
    return request
        .filter(f -> f.from().equals(primaryEpoch.primary()))
        .filter(f -> f.fromIsDown() || view.safeguards().isOff(FORCE_NEEDS_PRIMARY_DOWN))
        .filter(_ -> !isSeenAlive(view, primaryEpoch.primary()))
        .map(f ->
            new FencingEvidence.OperatorOverride(
                primaryEpoch.epoch(), primaryEpoch.primary(), f.requestedBy()));
  }

  /**
   * Returns the operator's acceptance of a loss. The named node must hold the most WAL of all
   * candidates, or be able to fetch it. As far as known now, that WAL must not lack more than the
   * operator accepted.
   */
  Optional<Completeness> findAcceptedLoss(
      PrimaryEpoch primaryEpoch, List<FailoverCandidate> candidates) {
    Optional<FailoverCandidate> highest =
        candidates.stream().max(Comparator.comparing(FailoverCandidate::common));
    if (request.flatMap(ForcedFailover::accepted).isEmpty()) {
      return Optional.empty();
    }
    ForcedFailover given = request.get();
    return candidates.stream()
        .filter(r -> r.node().equals(given.to()))
        .findFirst()
        .flatMap(
            r -> highest.map(h -> r.common().isBefore(h.common()) ? h : r).filter(r::isPrefixOf))
        .flatMap(r -> findAcceptedLoss(primaryEpoch, given, given.accepted().get(), r));
  }

  private Optional<Completeness> findAcceptedLoss(
      PrimaryEpoch primaryEpoch,
      ForcedFailover given,
      ForcedFailover.Accepted accepted,
      FailoverCandidate candidate) {
    // Measure again: the managers may have learned of more WAL since the operator saw the figure.
    MissingWal lacks = MissingWal.of(view, primaryEpoch, candidate, accepted.seen());
    return lacks.atLeast() <= accepted.bytes() || view.safeguards().isOff(FORCE_RECHECKS_LOSS)
        ? Optional.of(
            new Completeness.LossAccepted(
                primaryEpoch.epoch(),
                candidate.node(),
                lacks.bytes(),
                accepted.bytes(),
                given.requestedBy()))
        : Optional.empty();
  }

  /** Whether the primary may run: its agent says so, or another observer has just reached it. */
  public static boolean isSeenAlive(ClusterView view, NodeId primary) {
    boolean byItsAgent =
        view.findFreshReport(primary)
            .map(r ->
                switch (r.server()) {
                  case ObservedServer.Primary _, ObservedServer.Unresponsive _ -> true;
                  case ObservedServer.Down(boolean attached, _) -> attached;
                  case ObservedServer.Standby s -> !s.isDetached();
                  case ObservedServer.Absent _, ObservedServer.Unusable _ -> false;
                })
            .orElse(false);
    return byItsAgent || view.judgement().reachedByOthers();
  }
}
