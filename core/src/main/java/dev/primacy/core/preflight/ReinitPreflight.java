package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.Optional;

/** Checks whether an operator may request that a node's data are replaced by a copy. */
public final class ReinitPreflight {

  /** What prevents it. */
  public enum Obstacle {
    /** The node is the primary. */
    IS_PRIMARY,
    /** The node has another database. The managers give its agent no orders. */
    IS_FOREIGN,
    /** No primary runs from which the data could be copied, or it is being replaced. */
    NO_PRIMARY,
    /** Without this node, too few synchronous standbys stream. Commits or a failover need it. */
    IS_NEEDED,
    /** In a standby cluster, neither the source nor another node could give its WAL back. */
    IS_ONLY_COPY
  }

  private ReinitPreflight() {}

  public static Optional<Obstacle> findObstacle(ClusterView view, NodeId node) {
    if (view.observations(node).report().filter(h -> view.isForeign(h.report())).isPresent()) {
      return Optional.of(Obstacle.IS_FOREIGN);
    }
    if (view.state().isStandbyCluster()) {
      return canCopySource(view, node) || hasOtherCopy(view, node)
          ? Optional.empty()
          : Optional.of(Obstacle.IS_ONLY_COPY);
    }
    if (view.state().primary().filter(node::equals).isPresent()) {
      return Optional.of(Obstacle.IS_PRIMARY);
    }
    Optional<ObservedServer.Primary> primary = view.runningPrimary();
    // A reinit is also allowed during a promotion, because the new primary may need this very node
    // to acknowledge its first commit.
    boolean isAwaited =
        view.state().operation() instanceof Operation.Promoting
            && new RebuildPreflight(view, node).needsConsent();
    if (primary.isEmpty() || !(view.isPrimaryUp() || isAwaited)) {
      return Optional.of(Obstacle.NO_PRIMARY);
    }
    boolean spare = view.state().isSpare(node) && isReplaceable(view, node);
    return view.state().mayLoseData(node) || spare
        ? Optional.empty()
        : Optional.of(Obstacle.IS_NEEDED);
  }

  /** Whether enough other standbys of the durability rule stream now. */
  private static boolean isReplaceable(ClusterView view, NodeId node) {
    DurabilityRule rule = view.state().primaryEpochs().getLast().newestRule().rule();
    return view.listWorkingStandbys(rule, node).size() >= rule.required();
  }

  private static boolean canCopySource(ClusterView view, NodeId node) {
    ClusterState state = view.state();
    return state.source().hosts().isEmpty()
        ? state.configuration().postgres().cloning().command().isPresent()
        : view.findFreshReport(node)
            .flatMap(r -> r.facts().source())
            .flatMap(ObservedSource::findOnlyPrimary)
            .filter(primary -> primary.isUsableFor(state.systemId()))
            .isPresent();
  }

  /**
   * Whether another standby holds the node's WAL. WAL on a different timeline needs no copy,
   * because that may be exactly what the operator wants to remove.
   */
  private static boolean hasOtherCopy(ClusterView view, NodeId node) {
    Optional<Position> own = view.runningStandby(node).map(ObservedServer.Standby::end);
    return view.state().nodes().byId().entrySet().stream()
        .filter(e ->
            !e.getKey().equals(node)
                && e.getValue().rebuild().isEmpty()
                && !view.state().isOutOfService(e.getKey()))
        .flatMap(e -> view.runningStandby(e.getKey()).stream())
        .map(ObservedServer.Standby::end)
        .anyMatch(other ->
            own.filter(end ->
                    end.timeline().number() == other.timeline().number()
                        && end.lsn().isAfter(other.lsn()))
                .isEmpty());
  }
}
