package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ConnectedAgentsRequest;
import dev.primacy.api.v1.ConnectedAgentsResponse;
import dev.primacy.api.v1.DeleteClusterRequest;
import dev.primacy.api.v1.DeleteClusterResponse;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.peers.PeerManagers;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Handles requests to delete a cluster. A connected agent shows that the cluster is still in use,
 * so the leader first asks every manager for its agents.
 *
 * <p>That check only prevents mistakes. An agent that is cut off, or connects just after it, keeps
 * its data too: the managers reject it by the cluster's {@link AllClusters.Tombstone}.
 */
final class DeleteClusterHandler {

  // A running agent tries to connect twice a second. The rest is for slow hosts.
  private static final Duration AGENT_CONNECT_GRACE_PERIOD = Duration.ofSeconds(10);

  private final ManagerId self;
  private final ReplicatedClusters clusters;
  private final AgentStreams agents;
  private final PeerManagers peers;
  private final long startedAt = System.nanoTime();

  DeleteClusterHandler(
      ManagerId self, ReplicatedClusters clusters, AgentStreams agents, PeerManagers peers) {
    this.self = self;
    this.clusters = clusters;
    this.agents = agents;
    this.peers = peers;
  }

  DeleteClusterResponse handle(DeleteClusterRequest request) {
    ClusterState state = clusters.view(request.getCluster()).state();
    var question = ConnectedAgentsRequest.newBuilder().setCluster(request.getCluster()).build();
    var answers = peers.askEach(OperatorServiceGrpc.getConnectedAgentsMethod(), question);
    answers.put(self, Optional.of(listConnectedAgents(question)));
    Optional<String> obstacle = findObstacle(answers);
    if (obstacle.isPresent()) {
      boolean isEarly =
          answers.values().stream()
              .allMatch(answer -> answer.filter(a -> a.getNodesCount() == 0).isPresent());
      throw Refusal.of(
              isEarly ? Refusal.Reason.TOO_EARLY : Refusal.Reason.NOT_READY,
              state.id() + " was not deleted: " + obstacle.get())
          .toException();
    }
    var applied = clusters.commit(new Entry.Change.DeleteCluster(state.id(), state.revision()));
    if (applied.result() != AllClusters.Outcome.DONE) {
      throw new ReplicatedClusters.ChangedMeanwhileException();
    }
    return DeleteClusterResponse.newBuilder()
        .setCluster(request.getCluster())
        .addAllNodes(state.nodes().ids().stream().map(NodeId::name).toList())
        .build();
  }

  ConnectedAgentsResponse listConnectedAgents(ConnectedAgentsRequest request) {
    var answer = ConnectedAgentsResponse.newBuilder();
    answer.setComplete(System.nanoTime() - startedAt > AGENT_CONNECT_GRACE_PERIOD.toNanos());
    if (Names.isName(request.getCluster())) {
      agents
          .listConnectedNodes(new ClusterId(request.getCluster()))
          .forEach(node -> answer.addNodes(node.name()));
    }
    return answer.build();
  }

  static Optional<String> findObstacle(
      SortedMap<ManagerId, Optional<ConnectedAgentsResponse>> answers) {
    SortedSet<String> nodes = new TreeSet<>();
    answers.values().forEach(answer -> answer.ifPresent(a -> nodes.addAll(a.getNodesList())));
    if (!nodes.isEmpty()) {
      return Optional.of(
          "agents are connected for %s. On each of these hosts: systemctl disable --now primacy-agent"
              .formatted(String.join(", ", nodes)));
    }
    for (var answer : answers.entrySet()) {
      if (answer.getValue().isEmpty()) {
        return Optional.of(
            ("manager %1$s does not answer, and agents may be connected to it. Start it, or if it is"
                    + " lost for good: primacy managers remove %1$s")
                .formatted(answer.getKey()));
      }
      if (!answer.getValue().get().getComplete()) {
        return Optional.of(
            "manager %s has just started, and agents may still connect within %d s"
                .formatted(answer.getKey(), AGENT_CONNECT_GRACE_PERIOD.toSeconds()));
      }
    }
    return Optional.empty();
  }
}
