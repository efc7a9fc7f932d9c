package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;

/**
 * Handles requests to restart the server of a standby. Nothing is written to the log, because the
 * node's goal stays the same: its agent starts the server again.
 */
record ServerRestartHandler(ReplicatedClusters clusters, AgentStreams agents) {

  RestartServerResponse handle(RestartServerRequest request) {
    ClusterState state = clusters.view(request.getCluster()).state();
    NodeId node = ReplicatedClusters.node(state, request.getNode());
    if (!(state.operation() instanceof Operation.Steady)) {
      throw notReady("a failover or switchover is in progress; repeat the command when it is over");
    }
    if (state.primary().filter(node::equals).isPresent()) {
      throw notReady(
          "%s is the primary, and only standbys are restarted in place; nothing was done"
              .formatted(node));
    }
    agents.restart(state.id(), node, request.getIncarnation());
    return RestartServerResponse.getDefaultInstance();
  }

  private static RuntimeException notReady(String message) {
    return Refusal.of(Refusal.Reason.NOT_READY, message).toException();
  }
}
