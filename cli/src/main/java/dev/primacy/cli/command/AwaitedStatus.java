package dev.primacy.cli.command;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** Waits until the leader's status of a cluster meets a condition. */
public record AwaitedStatus(ManagerClient managers, String cluster, Duration limit) {

  private static final Duration REPLAY_TIMEOUT = Duration.ofHours(1);

  public ClusterStatus fetch() {
    return managers.fetchStatus(cluster).getClustersList().stream()
        .findFirst()
        .orElse(ClusterStatus.getDefaultInstance());
  }

  /**
   * Waits while the old primary of a switchover starts. If it was drained, it first replays the WAL
   * since its last checkpoint, which may take much longer than {@code limit}.
   */
  public void awaitReplay(String node) {
    var _ =
        new AwaitedStatus(managers, cluster, limit.isZero() ? limit : REPLAY_TIMEOUT)
            .pollUntil(
                node + " to replay its WAL",
                status ->
                    status.getNodesList().stream()
                        .noneMatch(n -> n.getName().equals(node) && isRestarting(n)));
  }

  private static boolean isRestarting(NodeStatus node) {
    return node.getState() == NodeState.NODE_STATE_UNRESPONSIVE
        || node.getState() == NodeState.NODE_STATE_DYING
        || (node.getState() == NodeState.NODE_STATE_DOWN && node.getTrouble().isEmpty());
  }

  /** Returns the last status, also if the time is over. */
  public ClusterStatus pollUntil(String goal, Predicate<ClusterStatus> condition) {
    return new Poller(managers.progress(), goal, limit)
        .pollUntil(() -> Optional.of(fetch()).filter(condition))
        .orElseGet(this::fetch);
  }
}
