package dev.primacy.core.preflight;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;

/** Checks whether an operator may request that a node's data are replaced by a copy. */
public final class ReinitPreflight {

  /** What prevents it. */
  public enum Obstacle {
    /** The node is the primary. */
    IS_PRIMARY,
    /** No primary runs from which the data could be copied, or it is being replaced. */
    NO_PRIMARY,
    /** Without this node, too few synchronous standbys stream. Commits or a failover need it. */
    IS_NEEDED
  }

  private ReinitPreflight() {}

  public static Optional<Obstacle> findObstacle(ClusterView view, NodeId node) {
    if (view.state().primary().filter(node::equals).isPresent()) {
      return Optional.of(Obstacle.IS_PRIMARY);
    }
    Optional<ObservedServer.Primary> primary = view.runningPrimary();
    if (primary.isEmpty() || !view.isPrimaryUp()) {
      return Optional.of(Obstacle.NO_PRIMARY);
    }
    boolean spare = view.state().isSpare(node) && isReplaceable(view, node, primary.get());
    return view.state().mayLoseData(node) || spare
        ? Optional.empty()
        : Optional.of(Obstacle.IS_NEEDED);
  }

  /** Whether enough other standbys of the durability rule stream now. */
  private static boolean isReplaceable(
      ClusterView view, NodeId node, ObservedServer.Primary primary) {
    DurabilityRule rule = view.state().primaryEpochs().getLast().newestRule().rule();
    return rule.syncStandbys().stream()
            .filter(a -> !a.node().equals(node))
            .flatMap(a -> primary.findWalsender(a.applicationName()).stream())
            .filter(ObservedServer.Walsender::streaming)
            .count()
        >= rule.required();
  }
}
