package dev.primacy.core.preflight;

import dev.primacy.core.cluster.Nodes;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.units.Units;
import dev.primacy.core.view.ClusterView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds how the removal of a standby weakens durability. An operator must confirm that. */
public final class RemovalPreflight {

  private final ClusterView view;
  private final NodeId node;
  private final Nodes remaining;

  private RemovalPreflight(ClusterView view, NodeId node) {
    this.view = view;
    this.node = node;
    this.remaining = view.state().nodes().without(node);
  }

  /** Returns what the removal puts at risk; empty if durability stays as it is. */
  public static List<String> listRisks(ClusterView view, NodeId node) {
    // Primacy decides nothing about the commits of an observed cluster, and a node without its
    // first copy holds none.
    if (view.state().isObserved() || !hasJoined(view.state().nodes(), node)) {
      return List.of();
    }
    RemovalPreflight removal = new RemovalPreflight(view, node);
    if (removal.remaining.countJoinedStandbys() < 1) {
      return List.of("no standby is left, so only one host has the data");
    }
    return Stream.of(removal.findFallbackRisk(), removal.findZoneRisk())
        .flatMap(Optional::stream)
        .toList();
  }

  private static boolean hasJoined(Nodes nodes, NodeId id) {
    return nodes.find(id).filter(found -> found.joined()).isPresent();
  }

  private Optional<String> findFallbackRisk() {
    Policy policy = view.state().policy();
    boolean isNew = view.state().asyncFallbackDelay().isEmpty();
    return policy
        .asyncFallbackDelay(remaining.countJoinedStandbys())
        .filter(_ -> policy.synchronousStandbys() > 0 && (isNew || leavesNoSpareStandby()))
        .map(delay ->
            "no spare standby is left, and commits stop waiting for missing standbys after %s; %s"
                .formatted(Units.formatTime(delay), DurabilityAdvice.FALLBACK_RISK));
  }

  /** Whether one more failure at most separates the cluster from a fallback. */
  private boolean leavesNoSpareStandby() {
    long working =
        remaining.ids().stream()
            .filter(id -> isEligible(id) && view.canAcknowledge(id))
            .filter(
                id -> view.runningStandby(id).filter(ObservedServer.Standby::receiving).isPresent())
            .count();
    return isEligible(node) && working <= view.state().policy().synchronousStandbys();
  }

  /** Whether the node's tags let commits wait for it. */
  private boolean isEligible(NodeId id) {
    ZonePromise zones = new ZonePromise(view.state());
    return view.state().nodes().find(id).filter(n -> n.settings().acknowledge()).isPresent()
        && view.state().primary().map(primary -> zones.allows(primary, id)).orElse(true);
  }

  private Optional<String> findZoneRisk() {
    List<NodeId> copies = remaining.ids().stream().filter(id -> hasJoined(remaining, id)).toList();
    List<String> zones = copies.stream().map(remaining::zoneOf).distinct().toList();
    return zones.size() == 1 && view.state().nodes().areInDifferentZones(node, copies.getFirst())
        ? Optional.of(
            "all remaining nodes are in the zone %s, so the data are lost with that zone"
                .formatted(zones.getFirst()))
        : Optional.empty();
  }
}
