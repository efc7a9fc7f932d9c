package dev.primacy.cli.command;

import dev.primacy.api.v1.ClusterStatus;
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

  /** Returns the last status, also if the time is over. */
  public ClusterStatus pollUntil(String goal, Predicate<ClusterStatus> condition) {
    return new Poller(managers.progress(), goal, limit)
        .pollUntil(() -> Optional.of(fetch()).filter(condition))
        .orElseGet(this::fetch);
  }
}
