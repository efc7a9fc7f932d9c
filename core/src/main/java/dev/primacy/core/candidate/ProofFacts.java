package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.STANDBY_HOLDS_ACKNOWLEDGED;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.PrimaryEpoch.Origin;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a {@link PromotionProof} rests on.
 *
 * @param oldPrimaries the last confirmed primary and each node that was chosen since, oldest first
 * @param knownPositions for each grant, the positions that its standby must still hold
 */
record ProofFacts(
    List<OldPrimary> oldPrimaries,
    List<FailoverCandidate> candidates,
    Map<SyncStandbyGrant, List<Position>> knownPositions,
    OperatorEvidence operator,
    Safeguards safeguards) {

  /** Collects the facts of an epoch that has begun. */
  static ProofFacts observe(
      ClusterView view, List<FailoverCandidate> candidates, Optional<ForcedFailover> forced) {
    List<OldPrimary> primaries =
        view.state().primaryEpochs().stream()
            .map(logged -> OldPrimary.observe(view, logged, candidates))
            .toList();
    Map<SyncStandbyGrant, List<Position>> known = new TreeMap<>();
    primaries.stream()
        .flatMap(old -> old.rules().stream())
        .flatMap(logged -> logged.rule().syncStandbys().stream())
        .forEach(grant -> known.put(grant, collectKnownPositions(view, grant)));
    return new ProofFacts(
        primaries, candidates, known, new OperatorEvidence(view, forced), view.safeguards());
  }

  private static List<Position> collectKnownPositions(ClusterView view, SyncStandbyGrant grant) {
    // Another program may have used the standby's name, and acknowledged WAL that the standby
    // lacks.
    Stream<Position> acknowledged =
        Optional.ofNullable(view.syncReplication().acknowledged().get(grant)).stream()
            .filter(_ -> view.safeguards().isOn(STANDBY_HOLDS_ACKNOWLEDGED));
    // The log shows where the node was chosen after the grant, even to a manager that just started.
    Stream<Position> chosenAt =
        view.state().primaryEpochs().stream()
            .filter(e -> e.origin() == Origin.PROMOTED && e.primary().equals(grant.node()))
            .filter(e -> grant.number() < e.grant())
            .map(PrimaryEpoch::start);
    return Stream.concat(acknowledged, chosenAt).toList();
  }

  List<Position> listKnownPositions(SyncStandbyGrant grant) {
    return knownPositions.getOrDefault(grant, List.of());
  }

  List<PrimaryEpoch> listEpochsAfter(Epoch epoch) {
    return oldPrimaries.stream()
        .map(OldPrimary::logged)
        .filter(later -> epoch.isBefore(later.epoch()))
        .toList();
  }

  Optional<FailoverCandidate> findCandidate(NodeId node) {
    return candidates.stream().filter(c -> c.node().equals(node)).findFirst();
  }

  Optional<FailoverCandidate> findHolderOf(Position position) {
    return candidates.stream().filter(c -> c.holds(position)).findFirst();
  }
}
