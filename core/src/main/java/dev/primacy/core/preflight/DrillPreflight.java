package dev.primacy.core.preflight;

import dev.primacy.core.cluster.Node;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses the node for a drill, so that the site can still replace its source without that node.
 */
public record DrillPreflight(ClusterView view) {
  /**
   * Whether the standby leader streams the source's history, so that no other node has WAL of its
   * own.
   */
  public boolean followsSource() {
    return new SitePreflight(view).findSourceObstacle().isEmpty()
        && view.state().standbyLeader().filter(this::isFollowing).isPresent();
  }

  /**
   * Returns a standby that is not the standby leader, is not the next primary, and has no apply
   * delay.
   */
  public Optional<NodeId> findSpareNode() {
    Optional<NodeId> nextPrimary = new SitePreflight(view).findNextPrimary();
    return view.state().nodes().ids().stream()
        .filter(id -> isFollowing(id) && !view.isDelayed(id))
        .filter(id ->
            !view.state().standbyLeader().equals(Optional.of(id))
                && !nextPrimary.equals(Optional.of(id)))
        .findFirst();
  }

  /** Whether a node of either site has this port, so that connection strings may name it. */
  public boolean isPortOfNode(int port) {
    return Stream.concat(
            view.state().source().hosts().stream(),
            view.state().nodes().byId().values().stream()
                .map(node -> node.settings().replicationAddress()))
        .anyMatch(address -> address.endsWith(":" + port));
  }

  private boolean isFollowing(NodeId id) {
    return !view.state().isOutOfService(id)
        && view.state().nodes().find(id).flatMap(Node::rebuild).isEmpty()
        && new RebuildPreflight(view, id).findDivergedWal().isEmpty()
        && view.runningStandby(id)
            .filter(standby -> standby.receiving() && !standby.lacksWal())
            .isPresent();
  }
}
