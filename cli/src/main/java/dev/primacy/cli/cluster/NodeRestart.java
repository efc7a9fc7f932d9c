package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DETACHED;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.output.OperationProblemText;
import dev.primacy.manager.diagnostics.NodeStatuses;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Restarts PostgreSQL on one node after the other, and waits until each takes part again.
 *
 * @param seconds how long each step may take without progress
 * @param inPlace whether a primary stays primary
 * @param progress gets what a step waits for
 */
record NodeRestart(
    ManagerClient managers,
    String cluster,
    int seconds,
    boolean inPlace,
    Consumer<String> progress) {

  /**
   * How often a request is repeated. A request is lost if the leader or the agent ends at that
   * moment.
   */
  private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(2);

  /**
   * Restarts a node. Unless that is done in place, a switchover restarts a primary and makes it a
   * standby.
   */
  void restart(String name) {
    NodeStatus before =
        await(
            name,
            "the cluster is not stable",
            _ -> true,
            status -> isSteady(status) ? NodeStatuses.find(status, name) : Optional.empty());
    if (before.getRole() == Role.ROLE_PRIMARY && inPlace) {
      restartPrimary(before);
      return;
    }
    awaitAcceptance(before);
    if (before.getRole() == Role.ROLE_PRIMARY) {
      movePrimaryAway(name);
    }
    AtomicLong nextRequest = new AtomicLong(System.nanoTime() + REPEAT_INTERVAL.toNanos());
    var _ =
        await(
            name,
            "it does not stream again yet",
            n -> n.getName().equals(name),
            status -> {
              Optional<NodeStatus> now = NodeStatuses.find(status, name);
              boolean isDue = System.nanoTime() - nextRequest.get() >= 0;
              if (isDue && isSame(before, now) && before.getRole() != Role.ROLE_PRIMARY) {
                var _ = requestRestart(before, false);
                nextRequest.addAndGet(REPEAT_INTERVAL.toNanos());
              }
              return now.filter(n ->
                  !isSame(before, now)
                      && (isBack(before, n) || followsWithoutStream(status, before, n)));
            });
  }

  /** Waits for a standby that an interrupted command has restarted, and that may still replay. */
  void awaitEarlierRestart(NodeStatus node) {
    String name = node.getName();
    var _ =
        await(
            name,
            "it does not stream again yet",
            n -> n.getName().equals(name),
            status ->
                NodeStatuses.find(status, name)
                    .filter(now ->
                        now.getRole() == Role.ROLE_PRIMARY
                            || isBack(now, now)
                            || followsWithoutStream(status, now, now)));
  }

  /** Returns the managers' warning about a restart of the node, if commits depend on that node. */
  Optional<String> findWarning(NodeStatus node) {
    return requestRestart(node, true)
        .map(RestartServerResponse::getWarning)
        .filter(warning -> !warning.isEmpty());
  }

  /** Asks until the managers restart a standby, or would let a switchover stop the primary. */
  private void awaitAcceptance(NodeStatus node) {
    AtomicReference<String> obstacle = new AtomicReference<>("no manager answers");
    var _ =
        new Poller(
                managers.progress(),
                "a safe moment to restart " + node.getName(),
                Duration.ofSeconds(seconds),
                REPEAT_INTERVAL)
            .pollWhileAdvancing(timeout -> {
              fetchStatus().ifPresent(timeout::observe);
              return requestIfAllowed(node)
                  .filter(answer -> {
                    String now = String.join("; ", answer.getObstaclesList());
                    if (!now.isEmpty() && !now.equals(obstacle.getAndSet(now))) {
                      progress.accept("waiting: " + now);
                    }
                    return now.isEmpty();
                  });
            })
            .orElseThrow(() ->
                new CommandFailure(
                    Exit.FAILED,
                    "%s was not restarted: %s; to see why: primacy status"
                        .formatted(node.getName(), obstacle.get())));
  }

  /** A dry run comes first, so that a long wait does not fill the history with requests. */
  private Optional<RestartServerResponse> requestIfAllowed(NodeStatus node) {
    return requestRestart(node, true)
        .flatMap(plan ->
            plan.getObstaclesCount() > 0 || node.getRole() == Role.ROLE_PRIMARY
                ? Optional.of(plan)
                : requestRestart(node, false));
  }

  private static boolean isSteady(ClusterStatus status) {
    return status.getPhase() == Phase.PHASE_FOLLOWING
        || (status.getPhase() == Phase.PHASE_STEADY && !status.hasCommitWait());
  }

  private static boolean isSame(NodeStatus before, Optional<NodeStatus> now) {
    return now.filter(n -> n.getIncarnation() != before.getIncarnation()).isEmpty();
  }

  /** The next node must not be restarted before commits can count on this one again. */
  private static boolean isBack(NodeStatus before, NodeStatus now) {
    boolean promoted = now.getRole() == Role.ROLE_PRIMARY && before.getRole() != Role.ROLE_PRIMARY;
    // A delayed standby streams again only after its delay, or as soon as commits need it.
    boolean delayed = now.getDetails().getReplayPace().getDelayMillis() > 0;
    return promoted
        || delayed
        || (now.getState() == NODE_STATE_STREAMING
            && (now.getSyncStandby() || !before.getSyncStandby()));
  }

  /** A standby leader may read only the archive, or wait for a source that is down. */
  private static boolean followsWithoutStream(
      ClusterStatus status, NodeStatus before, NodeStatus now) {
    return status.getPhase() == Phase.PHASE_FOLLOWING
        && (now.getState() == NODE_STATE_CATCHING_UP
            || (Set.of(NODE_STATE_CONNECTING, NODE_STATE_DETACHED).contains(now.getState())
                && before.getState() != NODE_STATE_STREAMING));
  }

  private void restartPrimary(NodeStatus before) {
    String name = before.getName();
    List<NodeStatus> standbys =
        await(name, "no manager answers", _ -> true, Optional::of).getNodesList().stream()
            .filter(n -> n.getState() == NODE_STATE_STREAMING && !n.getAgentPaused())
            .toList();
    long operation = beginRestart(before);
    if (operation != 0) {
      OperationRecord ended =
          new RequestedOperation(managers, cluster, operation).awaitOutcome(seconds, progress);
      if (ended.getOutcome() == Outcome.OUTCOME_ABORTED) {
        throw new CommandFailure(
            Exit.FAILED,
            "%s was not restarted, and still takes writes: %s"
                .formatted(name, OperationProblemText.describe(ended)));
      }
    }
    NodeStatus after =
        await(
            name,
            "the cluster is not stable again",
            _ -> true,
            status ->
                NodeStatuses.find(status, name)
                    .filter(_ ->
                        isSteady(status)
                            && standbys.stream()
                                .allMatch(s ->
                                    NodeStatuses.find(status, s.getName())
                                        .filter(now -> isBack(s, now))
                                        .isPresent())));
    if (after.getRole() != Role.ROLE_PRIMARY) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s did not come back in time, so another node is primary and takes writes; to see why: primacy status"
              .formatted(name));
    }
  }

  /**
   * Requests the restart of the primary, and returns the number of the operation. Returns 0 if the
   * server has already ended, but no answer has named an operation.
   */
  private long beginRestart(NodeStatus primary) {
    AtomicReference<String> obstacle =
        new AtomicReference<>("its agent or the managers do not answer");
    return new Poller(
            managers.progress(),
            "the restart of " + primary.getName() + " to begin",
            Duration.ofSeconds(seconds),
            REPEAT_INTERVAL)
        .pollWhileAdvancing(timeout -> {
          fetchStatus().ifPresent(timeout::observe);
          RestartServerResponse answer =
              requestRestart(primary, false).orElse(RestartServerResponse.getDefaultInstance());
          answer.getObstaclesList().stream().findFirst().ifPresent(obstacle::set);
          return Optional.of(answer.getOperation())
              .filter(operation ->
                  operation != 0
                      || !isSame(
                          primary,
                          fetchStatus().flatMap(now -> NodeStatuses.find(now, primary.getName()))));
        })
        .orElseThrow(() ->
            new CommandFailure(
                Exit.FAILED,
                "%s was not restarted after %d s without progress: %s; see primacy status"
                    .formatted(primary.getName(), seconds, obstacle.get())));
  }

  private Optional<RestartServerResponse> requestRestart(NodeStatus node, boolean dryRun) {
    RestartServerRequest request =
        RestartServerRequest.newBuilder()
            .setCluster(cluster)
            .setNode(node.getName())
            .setIncarnation(node.getIncarnation())
            .setInPlace(inPlace)
            .setDryRun(dryRun)
            .setRequestedBy(System.getProperty("user.name", "unknown"))
            .build();
    // The request is safe to repeat, because it names the incarnation of the server that has to
    // end.
    return tryQuery(() -> managers.query(o -> o.restartServer(request)));
  }

  private Optional<ClusterStatus> fetchStatus() {
    return tryQuery(() -> managers.fetchStatus(cluster).getClusters(0));
  }

  private void movePrimaryAway(String primary) {
    SwitchoverRequests requests = new SwitchoverRequests(managers, cluster, primary, "");
    Duration limit = Duration.ofSeconds(seconds);
    boolean isPossible = awaitSuccessor(requests);
    requests.showCostsAndStopAtNewOnes(progress);
    SwitchoverResponse response =
        requests.prewarmAndSend(limit, isPossible ? limit : Duration.ZERO, progress);
    if (response.getOperation() == 0) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s was not restarted: no standby can replace it now;".formatted(primary)
              + " add --in-place, or see why: primacy switchover --dry-run");
    }
    Outcome outcome = requests.awaitOutcome(response, seconds, progress).getOutcome();
    if (outcome != Outcome.OUTCOME_CONFIRMED) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s was not restarted: the switchover failed; to see why: primacy explain"
              .formatted(primary));
    }
  }

  /** A standby that has just been restarted streams long before it has caught up. */
  private boolean awaitSuccessor(SwitchoverRequests requests) {
    return new Poller(
            managers.progress(), "the switchover to become possible", Duration.ofSeconds(seconds))
        .pollWhileAdvancing(timeout -> {
          fetchStatus().ifPresent(timeout::observe);
          return tryQuery(requests::sendDryRun)
              .filter(plan -> !SwitchoverRequests.isWorthWaiting(plan));
        })
        .isPresent();
  }

  /**
   * Reads the status until {@code wanted} finds something in it, while an awaited node advances.
   */
  private <T> T await(
      String name,
      String otherwise,
      Predicate<NodeStatus> isAwaited,
      Function<ClusterStatus, Optional<T>> wanted) {
    return new Poller(managers.progress(), name + ": " + otherwise, Duration.ofSeconds(seconds))
        .pollWhileAdvancing(timeout -> {
          Optional<ClusterStatus> status = fetchStatus();
          status.ifPresent(now -> timeout.observe(now, isAwaited));
          return status.flatMap(wanted);
        })
        .orElseThrow(() ->
            new CommandFailure(
                Exit.STILL_RUNNING,
                "%s: %s after %d s without progress (see --wait); no other node was restarted; to see why: primacy status"
                    .formatted(name, otherwise, seconds)));
  }

  /** Returns empty if no manager answers, because that is no reason to abort a restart half-way. */
  private static <T> Optional<T> tryQuery(Supplier<T> question) {
    try {
      return Optional.of(question.get());
    } catch (CommandFailure e) {
      if (e.exit() == Exit.NO_MANAGER) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
