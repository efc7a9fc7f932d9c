package dev.primacy.manager.operator;

import dev.primacy.api.v1.NodeReload;
import dev.primacy.api.v1.ReloadRequest;
import dev.primacy.api.v1.ReloadResponse;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.ServerDiagnostics;
import java.util.List;
import java.util.Optional;

/** Handles requests to read the hosts' files again and to reload PostgreSQL. */
record ReloadHandler(ReplicatedClusters clusters, AgentStreams agents) {

  ReloadResponse handle(ReloadRequest request) {
    ClusterState state = clusters.requireManagedView(request.getCluster()).state();
    ReplicatedClusters.requireNoPause(state);
    List<NodeId> nodes =
        request.getNode().isEmpty()
            ? state.nodes().ids()
            : List.of(ReplicatedClusters.requireNode(state, request.getNode()));
    List<NodeId> asked =
        nodes.stream()
            .filter(node -> agents.listConnectedNodes(state.id()).contains(node))
            .filter(node -> !state.pauses().isNodePaused(node))
            .toList();

    List<Optional<NodeReload>> answers = agents.questions().requestReload(state.id(), asked);
    ReloadResponse.Builder response = ReloadResponse.newBuilder();
    for (NodeId node : nodes) {
      Optional<NodeReload> answer =
          asked.contains(node) ? answers.get(asked.indexOf(node)) : Optional.empty();
      response.addNodes(
          answer
              .map(NodeReload::toBuilder)
              .orElseGet(() ->
                  NodeReload.newBuilder()
                      .setProblem(
                          state.pauses().isNodePaused(node)
                              ? "it is paused; to reload it by hand: select pg_reload_conf()"
                              : "its agent does not answer"))
              .setNode(node.name()));
    }
    for (NodeReload.Builder each : response.getNodesBuilderList()) {
      for (ServerFinding finding : each.getFindingsList()) {
        each.addDiagnostics(ServerDiagnostics.convert(state.id().name(), each.getNode(), finding));
      }
      each.clearFindings();
    }
    return response.build();
  }
}
