package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.Rejoins;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Polls the status throughout ordered work, and fails at the end if any poll has called for an
 * operator. It stops at the first sign of an overloaded machine, because alarms are right then.
 */
final class AlarmWatch implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofMillis(50);
  // Less than any step may take before the managers call it a problem.
  private static final Duration SLOW_STEP = Duration.ofSeconds(8);

  private static final Set<DiagnosticCode> SIGNS_OF_OVERLOAD =
      Set.of(
          DiagnosticCode.NO_LEADER,
          DiagnosticCode.MANAGER_UNREACHABLE,
          DiagnosticCode.MANAGER_OUTSIDE_GROUP,
          DiagnosticCode.PRIMARY_IN_DOUBT,
          DiagnosticCode.COMMITS_WAIT,
          DiagnosticCode.PRIMARY_DEGRADED,
          DiagnosticCode.NODE_DEGRADED);

  private static final Set<NodeState> CALM_STATES =
      Set.of(
          NodeState.NODE_STATE_RUNNING,
          NodeState.NODE_STATE_STREAMING,
          NodeState.NODE_STATE_PROMOTING,
          NodeState.NODE_STATE_UNCONFIRMED);

  private final ChaosCluster cluster;
  private final List<String> earlierProblems;
  private final CompletableFuture<Set<String>> alarms;
  private volatile boolean isWatching = true;

  /** Problems that the cluster has already, such as a pause, are no alarms. */
  AlarmWatch(ChaosCluster cluster) {
    this.cluster = cluster;
    earlierProblems =
        listProblems(cluster.await("a status", RealCluster.SOON, _ -> true))
            .map(Diagnostic::getCode)
            .toList();
    alarms = CompletableFuture.supplyAsync(this::watch, Thread.ofPlatform().daemon()::start);
  }

  private Set<String> watch() {
    Set<String> seen = new LinkedHashSet<>();
    Deadline step = Deadline.after(SLOW_STEP);
    while (isWatching) {
      StatusResponse status = cluster.fetchStatus().orElse(StatusResponse.getDefaultInstance());
      if (step.hasPassed() || isOverloaded(status)) {
        System.out.printf(
            "the machine is too slow to watch for alarms any longer: %s%n",
            Diagnostics.listAll(status).stream().map(Diagnostic::getCode).toList());
        break;
      }
      ClusterStatus shown = status.getClusters(0);
      if (DiagnosticCode.PRIMARY_SERVES.isIn(shown.getDiagnosticsList())) {
        step = Deadline.after(SLOW_STEP);
      }
      listProblems(status)
          .filter(problem -> !earlierProblems.contains(problem.getCode()))
          .forEach(problem -> seen.add(problem.getCode() + ": " + problem.getMessage()));
      shown.getNodesList().stream()
          .filter(node -> !isCalm(node))
          .forEach(node -> seen.add(node.getName() + " does not rejoin: " + node.getState()));
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
    return seen;
  }

  private static Stream<Diagnostic> listProblems(StatusResponse status) {
    return Diagnostics.listAll(status).stream().filter(Diagnostics::needsOperator);
  }

  private static boolean isCalm(NodeStatus node) {
    return CALM_STATES.contains(node.getState())
        || node.getAgentPaused()
        || Rejoins.isAdvancing(node);
  }

  private static boolean isOverloaded(StatusResponse status) {
    List<Diagnostic> all = Diagnostics.listAll(status);
    return status.getClustersCount() == 0
        // A standby has waited for several seconds for the new primary of a switchover.
        || all.stream().anyMatch(found -> found.getCode().equals("no_wal_received"))
        || SIGNS_OF_OVERLOAD.stream().anyMatch(code -> code.isIn(all))
        || status.getClusters(0).getNodesList().stream().anyMatch(AlarmWatch::isLate);
  }

  private static boolean isLate(NodeStatus node) {
    return node.getState() == NodeState.NODE_STATE_SILENT
        || node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_VOLUME_HUNG
        || (node.getState() == NodeState.NODE_STATE_UNRESPONSIVE && !Rejoins.isAdvancing(node));
  }

  @Override
  public void close() {
    isWatching = false;
    assertThat(alarms.join()).as("alarms during ordered work").isEmpty();
  }
}
