package dev.primacy.manager.operator;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets the agents of all other nodes try to connect to the target of a switchover. The preflight
 * finds the results in the {@link ClusterView}.
 */
record ConnectionTrials(ReplicatedClusters clusters, Agents agents) {

  /**
   * An agent's connection attempt times out after 0.5 s. With {@code AgentQueries.TIMEOUT}, this is
   * shorter than the time that an operator's command waits for one answer.
   */
  private static final Duration TIMEOUT = Duration.ofMillis(700);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /** Asks the agent of {@code standby} to try to connect to {@code node}. */
  interface Agents {
    void requestProbe(ClusterId cluster, NodeId standby, NodeId node, Address address);
  }

  /** Returns when all agents that the managers hear have tried, or after a short time. */
  void run(ClusterId cluster, NodeId target) {
    ClusterView view = clusters.view(cluster.name());
    MonoTime begun = view.now();
    List<NodeId> others =
        view.state().nodes().ids().stream()
            .filter(node -> !node.equals(target) && view.findFreshReport(node).isPresent())
            .toList();
    view.state()
        .nodes()
        .find(target)
        .flatMap(node -> Address.parse(node.settings().replicationAddress()))
        .ifPresent(address -> {
          others.forEach(node -> agents.requestProbe(cluster, node, target, address));
          await(cluster, target, others, begun);
        });
  }

  private void await(ClusterId cluster, NodeId target, List<NodeId> others, MonoTime begun) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (deadline - System.nanoTime() > 0 && !haveTried(cluster, target, others, begun)) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private boolean haveTried(ClusterId cluster, NodeId target, List<NodeId> others, MonoTime begun) {
    var results = clusters.view(cluster.name()).observations(target).asked();
    return others.stream()
        .allMatch(node ->
            Optional.ofNullable(results.get(node))
                .filter(result -> !result.at().isBefore(begun))
                .isPresent());
  }
}
