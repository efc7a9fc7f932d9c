package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import java.util.List;

/** What happens to writes if one node is paused. For the primary, that is after a switchover. */
public enum NodePausePreflight {
  /** Commits wait for as many standbys as before. */
  WRITES_CONTINUE,
  /** Commits wait for fewer standbys, which the policy allows. */
  DURABILITY_FALLS,
  WRITES_STOP;

  public static NodePausePreflight of(ClusterView view, NodeId node) {
    ClusterState state = view.state();
    if (state.isStandbyCluster()) {
      // A standby cluster's writes happen at the source.
      return WRITES_CONTINUE;
    }
    PrimaryEpoch last = state.primaryEpochs().getLast();
    DurabilityRule rule = last.newestRule().rule();
    boolean isPrimary = last.primary().equals(node);
    if (state.nodes().ids().stream()
        .allMatch(n -> n.equals(node) || state.pauses().isNodePaused(n))) {
      return WRITES_STOP;
    }
    int others = view.listWorkingStandbys(rule, node).size();
    boolean enough =
        isPrimary
            ? rule.isAsync()
                || (state.policy().otherZone() ? leavesOtherZones(view) : others > rule.required())
            : !rule.includes(node) || others >= rule.required();
    if (enough) {
      return WRITES_CONTINUE;
    }
    return allowsFallback(state) ? DURABILITY_FALLS : WRITES_STOP;
  }

  /** Whether each standby, as the next primary, would have enough of the others in other zones. */
  private static boolean leavesOtherZones(ClusterView view) {
    ClusterState state = view.state();
    List<NodeId> standbys =
        state.nodes().ids().stream()
            .filter(id -> !state.pauses().isNodePaused(id) && view.canAcknowledge(id))
            .filter(id -> FailoverReadiness.keepsUp(view, id))
            .toList();
    ZonePromise zones = new ZonePromise(state);
    return !standbys.isEmpty()
        && standbys.stream()
            .allMatch(next ->
                zones.filterAllowed(next, standbys).size() >= state.policy().synchronousStandbys());
  }

  /**
   * Whether commits may ever wait for fewer standbys. Paused nodes count, so a pause never changes
   * the answer.
   */
  public static boolean allowsFallback(ClusterState state) {
    return state.asyncFallbackDelay().isPresent();
  }
}
