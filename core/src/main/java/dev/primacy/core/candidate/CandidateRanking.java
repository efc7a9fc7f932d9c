package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.CHOOSE_HIGHEST_POSITION;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.evidence.RankedCandidate.Standing;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.safeguard.Safeguards;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Ranks the failover candidates: first by how much of the cluster's WAL they hold, then by how
 * suitable they are.
 *
 * <p>Only a candidate that holds the most of the cluster's own WAL may be chosen. The evidence says
 * that the candidates together hold every acknowledged commit, so that candidate holds them all.
 *
 * <p>Ties are broken in this order: the preferred node; more WAL from a promotion by hand, because
 * other nodes may have acknowledged it; enough standbys in other zones, if commits must wait for
 * them; more usable slots, because no later switchover brings a lost one back; the operator's
 * promotion class; no tag {@code upstream}; the shorter replay backlog; the name. So every manager
 * computes the same ranking (I13).
 */
public record CandidateRanking(Optional<FailoverCandidate> best, List<RankedCandidate> ranking) {

  /**
   * @param preferred the node that wins a tie, such as the target of a switchover
   */
  public static CandidateRanking of(
      ClusterState state,
      List<FailoverCandidate> candidates,
      Optional<NodeId> preferred,
      Safeguards safeguards) {
    Comparator<FailoverCandidate> completeness =
        safeguards.isOn(CHOOSE_HIGHEST_POSITION)
            ? Comparator.comparing(FailoverCandidate::common).reversed()
            : Comparator.comparing(FailoverCandidate::common);
    Comparator<FailoverCandidate> order =
        completeness
            .thenComparing(r -> preferred.filter(r.node()::equals).isEmpty())
            .thenComparing(Comparator.comparing(FailoverCandidate::end).reversed())
            .thenComparing(r -> lacksOtherZones(state, r.node(), candidates))
            .thenComparing(Comparator.comparingInt(FailoverCandidate::failoverSlots).reversed())
            .thenComparing(r -> promotion(state, r.node()))
            .thenComparing(r -> state.hasUpstreamTag(r.node()))
            .thenComparingLong(r -> r.end().lsn().bytesSince(r.replayed()))
            .thenComparing(FailoverCandidate::node);
    List<FailoverCandidate> sorted = candidates.stream().sorted(order).toList();
    Optional<FailoverCandidate> best =
        sorted.stream()
            .filter(r -> r.common().equals(sorted.getFirst().common()))
            .filter(r -> promotion(state, r.node()) != PromotionPriority.MUST_NOT)
            .findFirst();
    List<RankedCandidate> ranking = new ArrayList<>();
    for (FailoverCandidate r : sorted) {
      ranking.add(
          new RankedCandidate(r.node(), r.end(), standing(state, r, best, sorted.getFirst())));
    }
    return new CandidateRanking(best, ranking);
  }

  /** Returns the candidates without those that hold more WAL than any that may be promoted. */
  static List<FailoverCandidate> withoutExcludedAhead(
      ClusterState state, List<FailoverCandidate> candidates) {
    List<FailoverCandidate> promotable =
        candidates.stream()
            .filter(r -> promotion(state, r.node()) != PromotionPriority.MUST_NOT)
            .toList();
    return candidates.stream()
        .filter(r -> promotable.stream().anyMatch(p -> !p.common().isBefore(r.common())))
        .toList();
  }

  private static boolean lacksOtherZones(
      ClusterState state, NodeId node, List<FailoverCandidate> candidates) {
    ZonePromise zones = new ZonePromise(state);
    return zones.isMade()
        && candidates.stream()
                .filter(other -> zones.allows(node, other.node()))
                .flatMap(other -> state.nodes().find(other.node()).stream())
                .filter(other -> other.settings().acknowledge())
                .count()
            < state.policy().required();
  }

  private static Standing standing(
      ClusterState state,
      FailoverCandidate r,
      Optional<FailoverCandidate> best,
      FailoverCandidate highest) {
    if (best.filter(r::equals).isPresent()) {
      return Standing.CHOSEN;
    }
    if (r.common().isBefore(highest.common())) {
      return Standing.BEHIND;
    }
    PromotionPriority priority = promotion(state, r.node());
    if (priority == PromotionPriority.MUST_NOT) {
      return Standing.EXCLUDED;
    }
    if (best.filter(b -> b.failoverSlots() > r.failoverSlots()).isPresent()) {
      return Standing.FEWER_SLOTS;
    }
    return best.filter(b -> promotion(state, b.node()) == priority && b.backlog() < r.backlog())
            .isPresent()
        ? Standing.MORE_TO_REPLAY
        : Standing.EQUAL;
  }

  private static PromotionPriority promotion(ClusterState state, NodeId node) {
    return state
        .nodes()
        .find(node)
        .map(n -> n.settings().promotion())
        .orElse(PromotionPriority.NEUTRAL);
  }
}
