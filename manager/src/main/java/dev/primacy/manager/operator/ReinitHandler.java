package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.decision.NodeProvisioning;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.preflight.ReinitPreflight;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import java.util.Optional;

/** Handles requests to replace a standby's data by a copy of the primary's. */
record ReinitHandler(ReplicatedClusters clusters) {

  ReinitNodeResponse handle(ReinitNodeRequest request) {

    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    NodeId node = ReplicatedClusters.requireNode(state, request.getNode());
    ReplicatedClusters.requireNoPause(state, node);
    if (state.isInDrill(node)) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%s serves a drill, so nothing was done; to end it: primacy site follow %s"
                  .formatted(node, state.id().name()))
          .toException();
    }
    if (state.nodes().find(node).flatMap(Node::rebuild).isPresent()
        && !mayReplaceRunningRebuild(view, node)
        && !new RebuildPreflight(view, node).needsConsent()) {
      return ReinitNodeResponse.newBuilder().setUnderWay(true).build();
    }
    Optional<ReinitPreflight.Obstacle> obstacle = ReinitPreflight.findObstacle(view, node);
    if (obstacle.isPresent()) {
      throw Refusal.of(
              isEarly(obstacle.get(), state) ? Refusal.Reason.TOO_EARLY : Refusal.Reason.NOT_READY,
              describe(obstacle.get(), node))
          .toException();
    }
    clusters.applyCommand(state, NodeProvisioning.buildReinitOrder(view, node));
    return ReinitNodeResponse.getDefaultInstance();
  }

  /**
   * Whether a new order may replace the running rebuild. That is allowed for a catch-up from the
   * archive and for a failed rewind. The first may wait long for the archive, the second for disk
   * space.
   */
  private static boolean mayReplaceRunningRebuild(ClusterView view, NodeId node) {
    RebuildReason reason =
        view.state().nodes().find(node).flatMap(Node::rebuild).orElseThrow().reason();
    return view.findFreshReport(node)
        .filter(report ->
            reason == RebuildReason.WAL_REMOVED
                ? report.server().equals(ObservedServer.Unresponsive.replayingArchive())
                : reason.isUndoneByRewind() && report.facts().isBlockedByTrouble())
        .isPresent();
  }

  private static boolean isEarly(ReinitPreflight.Obstacle obstacle, ClusterState state) {
    return switch (obstacle) {
      case IS_PRIMARY, IS_FOREIGN -> false;
      case NO_PRIMARY, IS_ONLY_COPY -> true;
      case IS_NEEDED ->
          // The request is only early if enough other standbys exist that can still catch up.
          state.nodes().size() - 2 >= state.policy().synchronousStandbys();
    };
  }

  private static String describe(ReinitPreflight.Obstacle obstacle, NodeId node) {
    String text =
        switch (obstacle) {
          case IS_PRIMARY ->
              "%s is the primary, so nothing was done: all copies are made from it. First make"
                  + " another node primary: primacy switchover";
          case IS_FOREIGN ->
              "%s holds another database, which Primacy never deletes, so nothing was done; to clone"
                  + " the node, stop its PostgreSQL and empty its data directory";
          case NO_PRIMARY ->
              "no primary runs from which %s could be copied, so nothing was done; to see why:"
                  + " primacy status";
          case IS_ONLY_COPY ->
              "the source cannot be copied now, and no other node holds all WAL of %s, so nothing was done; to see why: primacy status";
          case IS_NEEDED ->
              "without %s, too few standbys hold the acknowledged commits, so nothing was done;"
                  + " another standby must stream first: primacy status";
        };
    return text.formatted(node);
  }
}
