package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.cli.command.Poller;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Restarts PostgreSQL on one node after the other, and waits until each takes part again.
 *
 * @param seconds how long each step may take
 */
record NodeRestart(ManagerClient managers, String cluster, int seconds) {

  /** A request is lost if the leader or the agent ends at that moment. */
  private static final Duration REPEAT = Duration.ofSeconds(2);

  /** Restarts a node. A primary becomes a standby by that: the switchover restarts its server. */
  void of(String name) {
    NodeStatus before =
        await(
            name,
            "the cluster is not steady",
            status -> isSteady(status) ? node(status, name) : Optional.empty());
    if (before.getRole() == Role.ROLE_PRIMARY) {
      moveAway(name);
    }
    AtomicLong nextRequest = new AtomicLong(System.nanoTime());
    var _ =
        await(
            name,
            "it does not stream again yet",
            status -> {
              Optional<NodeStatus> now = node(status, name);
              boolean isDue = System.nanoTime() - nextRequest.get() >= 0;
              if (isDue && isSame(before, now) && before.getRole() != Role.ROLE_PRIMARY) {
                requestRestart(before);
                nextRequest.addAndGet(REPEAT.toNanos());
              }
              return now.filter(n -> !isSame(before, now) && isBack(before, n));
            });
  }

  private static boolean isSteady(ClusterStatus status) {
    return status.getPhase() == Phase.PHASE_STEADY && !status.hasCommitWait();
  }

  private static boolean isSame(NodeStatus before, Optional<NodeStatus> now) {
    return now.filter(n -> n.getIncarnation() != before.getIncarnation()).isEmpty();
  }

  /** The next node must not be restarted before commits can count on this one again. */
  private static boolean isBack(NodeStatus before, NodeStatus now) {
    return now.getState().equals("streaming") && (now.getSyncStandby() || !before.getSyncStandby());
  }

  private void requestRestart(NodeStatus standby) {
    RestartServerRequest request =
        RestartServerRequest.newBuilder()
            .setCluster(cluster)
            .setNode(standby.getName())
            .setIncarnation(standby.getIncarnation())
            .build();
    // It may be repeated, because it names the start of the server that has to end.
    var _ = answered(() -> managers.query(o -> o.restartServer(request)));
  }

  private void moveAway(String primary) {
    SwitchoverResponse response =
        new SwitchoverRequests(managers, cluster, primary, "").send(Duration.ofSeconds(seconds));
    if (response.getOperation() == 0) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s was not restarted: no standby can replace it now;".formatted(primary)
              + " to see why: primacy switchover --dry-run");
    }
    Outcome outcome =
        new RequestedOperation(managers, cluster, response.getOperation())
            .outcome(seconds)
            .getOutcome();
    if (outcome != Outcome.OUTCOME_CONFIRMED) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s was not restarted: the switchover failed; to see why: primacy explain"
              .formatted(primary));
    }
  }

  /** Reads the status until {@code wanted} finds the node in it. */
  private NodeStatus await(String name, String otherwise, Search wanted) {
    StatusRequest request = StatusRequest.newBuilder().setCluster(cluster).build();
    return new Poller(Duration.ofSeconds(seconds))
        .until(() ->
            answered(() -> managers.leader(o -> o.status(request)))
                .flatMap(status -> wanted.in(status.getClusters(0))))
        .orElseThrow(() ->
            new CommandFailure(
                Exit.STILL_RUNNING,
                "%s: %s after %d s; no other node was restarted; to see why: primacy status"
                    .formatted(name, otherwise, seconds)));
  }

  /** Returns nothing if no manager answers: half-way, that is no reason to give up. */
  private static <T> Optional<T> answered(Supplier<T> question) {
    try {
      return Optional.of(question.get());
    } catch (CommandFailure e) {
      if (e.exit() == Exit.NO_MANAGER) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Finds a node in a status, if it is in the wanted state. */
  @FunctionalInterface
  private interface Search {
    Optional<NodeStatus> in(ClusterStatus status);
  }

  private static Optional<NodeStatus> node(ClusterStatus status, String name) {
    List<NodeStatus> nodes = status.getNodesList();
    return nodes.stream().filter(n -> n.getName().equals(name)).findFirst();
  }
}
