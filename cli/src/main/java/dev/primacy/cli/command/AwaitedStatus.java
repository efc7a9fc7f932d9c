package dev.primacy.cli.command;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** Waits until the leader's status of a cluster meets a condition. */
public record AwaitedStatus(ManagerClient managers, String cluster, Duration limit) {

  public ClusterStatus fetch() {
    return managers.fetchStatus(cluster).getClustersList().stream()
        .findFirst()
        .orElse(ClusterStatus.getDefaultInstance());
  }

  /** Returns the last status, also if no node has made progress within the limit. */
  public ClusterStatus pollUntil(String goal, Predicate<ClusterStatus> condition) {
    return pollUntil(goal, _ -> true, condition);
  }

  /** Like the other {@code pollUntil}, but only the progress of the awaited nodes counts. */
  public ClusterStatus pollUntil(
      String goal, Predicate<NodeStatus> isAwaited, Predicate<ClusterStatus> condition) {
    return new Poller(managers.progress(), goal, limit)
        .pollWhileAdvancing(timeout -> {
          ClusterStatus status = fetch();
          timeout.observe(status, isAwaited);
          return Optional.of(status).filter(condition);
        })
        .orElseGet(this::fetch);
  }
}
