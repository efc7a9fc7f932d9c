package dev.primacy.cli.command;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** Waits until the leader's status of a cluster meets a condition. */
public record AwaitedStatus(ManagerClient managers, String cluster, Duration limit) {

  public ClusterStatus now() {
    StatusRequest request = StatusRequest.newBuilder().setCluster(cluster).build();
    return managers.leader(o -> o.status(request)).getClustersList().stream()
        .findFirst()
        .orElse(ClusterStatus.getDefaultInstance());
  }

  /** Returns the last status, also if the time is over. */
  public ClusterStatus until(Predicate<ClusterStatus> condition) {
    return new Poller(limit).until(() -> Optional.of(now()).filter(condition)).orElseGet(this::now);
  }
}
