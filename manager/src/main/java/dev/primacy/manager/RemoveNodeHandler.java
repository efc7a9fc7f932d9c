package dev.primacy.manager;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.ClusterView;
import java.util.Optional;

/** Handles operators' orders to forget a node. */
final class RemoveNodeHandler {

  private static final int MOST_TRIES = 5;

  private final OperatorOrderWriter log;

  RemoveNodeHandler(OperatorOrderWriter log) {
    this.log = log;
  }

  RemoveNodeResponse order(RemoveNodeRequest request) {
    ClusterId cluster = new ClusterId(request.getCluster());
    for (int i = 0; i < MOST_TRIES; i++) {
      ClusterView view = log.view(cluster);
      ClusterState state = view.state();
      NodeId node = OperatorOrderWriter.node(state, request.getNode());
      Optional<String> obstacle = obstacle(view, node);
      if (obstacle.isPresent()) {
        throw Refusal.of(Refusal.Reason.NOT_READY, node + " was not removed: " + obstacle.get())
            .toException();
      }
      if (log.submit(cluster, state.revision(), new ReplicatedCommand.RemoveNode(node))
          .isPresent()) {
        RemoveNodeResponse.Builder answer = RemoveNodeResponse.newBuilder();
        state
            .policy()
            .asyncFallback()
            .waitWith(state.nodes().size() - 2)
            .filter(_ -> state.policy().required() > 0)
            .ifPresent(wait -> answer.setAsyncFallbackMillis(wait.toMillis()));
        return answer.build();
      }
    }
    throw OperatorOrderWriter.keptChanging();
  }

  private static Optional<String> obstacle(ClusterView view, NodeId node) {
    if (view.state().primary().filter(node::equals).isPresent()) {
      return Optional.of("it is the primary. First make another node primary: primacy switchover");
    }
    if (view.report(node).isPresent()) {
      return Optional.of(
          "its agent runs, and would add it again. On its host: systemctl disable --now primacy-agent");
    }
    return view.state().isRemovable(node)
        ? Optional.empty()
        : Optional.of(
            "commits or a failover may still need it. Stop its PostgreSQL, and wait until"
                + " commits wait for other standbys only: primacy status");
  }
}
