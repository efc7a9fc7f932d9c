package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.DurabilityRuleUpdater;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.RemovalPreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import java.util.List;
import java.util.Optional;

/** Handles requests to forget a node. */
record RemoveNodeHandler(ReplicatedClusters clusters) {

  RemoveNodeResponse handle(RemoveNodeRequest request) {

    ClusterView view = clusters.view(request.getCluster());
    ClusterState state = view.state();
    NodeId node = ReplicatedClusters.requireNode(state, request.getNode());
    Optional<String> obstacle = findObstacle(view, node);
    if (obstacle.isPresent()) {
      // The command repeats its request, and succeeds when the primary has loaded the new rule.
      DurabilityRuleUpdater.findChangeForRemoval(view, node)
          .ifPresent(change -> {
            requireConfirmation(request, view, node);
            clusters.applyCommand(state, change);
          });
      // The managers need a moment to notice that an agent and its server were stopped.
      boolean isEarly =
          state.isObserved()
              ? state.isRemovable(node)
              : state.primary().filter(node::equals).isEmpty();
      throw Refusal.of(
              isEarly ? Refusal.Reason.TOO_EARLY : Refusal.Reason.NOT_READY,
              node + " was not removed: " + obstacle.get())
          .toException();
    }
    requireConfirmation(request, view, node);
    clusters.applyCommand(state, new ReplicatedCommand.RemoveNode(node));
    RemoveNodeResponse.Builder answer = RemoveNodeResponse.newBuilder();
    var wait = state.policy().asyncFallbackDelay(state.nodes().without(node).countJoinedStandbys());
    if (wait.isPresent() && state.policy().synchronousStandbys() > 0 && state.hasHadPrimary()) {
      answer.setAsyncFallbackMillis(wait.get().toMillis());
    }
    return answer.build();
  }

  private static void requireConfirmation(
      RemoveNodeRequest request, ClusterView view, NodeId node) {
    List<String> risks = RemovalPreflight.listRisks(view, node);
    if (!risks.isEmpty() && !request.getConfirmed()) {
      throw Refusal.of(
              Refusal.Reason.NEEDS_CONFIRMATION,
              "this weakens durability: without %s, %s. To avoid that, add a node first, and wait until it streams"
                  .formatted(node, String.join("; and ", risks)))
          .toException();
    }
  }

  private static Optional<String> findObstacle(ClusterView view, NodeId node) {
    if (view.state().primary().filter(node::equals).isPresent()) {
      return Optional.of("it is the primary. First make another node primary: primacy switchover");
    }
    if (view.state().isObserved() && !view.state().isRemovable(node)) {
      return Optional.of(
          "an adoption is under way, or Primacy's poolers and clients are still told that this node is the primary. First: primacy adopt --discard "
              + node);
    }
    if (view.findFreshReport(node).isPresent()) {
      return Optional.of(
          "its agent runs, and would add it again. On its host: systemctl disable --now primacy-agent");
    }
    return view.state().isRemovable(node)
        ? Optional.empty()
        : Optional.of(
            "commits or a failover may still need it. Stop its PostgreSQL, and wait until"
                + " only other standbys are synchronous: primacy status. If too few are left,"
                + " start it again, or lower synchronous.standbys, which leaves fewer copies of each commit");
  }
}
