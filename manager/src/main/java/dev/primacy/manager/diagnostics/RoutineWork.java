package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IMPOSSIBLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_SLOW;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_TIME_UNKNOWN;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_ON_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_WAIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_NODE_UNREACHABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.REPLAY_BEHIND;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_NOT_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.core.events.LogLine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Marks the diagnostics that only routine work causes as expected: a standby that rejoins and makes
 * progress, a node's pause that has not run out, or a switchover or a change of the synchronous
 * standbys that is on time. They stay true, but ask nobody to act.
 */
record RoutineWork(ClusterStatus cluster, List<ManagerStatus> managers, long nowMillis) {

  /** After this time, the alert PrimacyPauseForgotten fires for a pause without an end. */
  private static final Duration MAX_OPEN_PAUSE = Duration.ofHours(1);

  private static final Set<NoActionReason> RULE_CHANGE =
      Set.of(
          NoActionReason.NO_ACTION_REASON_WAITING_FOR_RULE,
          NoActionReason.NO_ACTION_REASON_WAITING_FOR_BARRIER);

  Diagnostic markIfExpected(Diagnostic found) {
    boolean isStep = followsFromStep(found);
    if (!isStep && !isExpected(found)) {
      return found;
    }
    List<String> rejoining = listRejoiningNodes();
    Diagnostic.Builder marked = found.toBuilder().setExpected(true);
    if (isStep || found.getNodesCount() > 0) {
      marked.setRemedy("wait, because this ends by itself");
    } else if (!rejoining.isEmpty()) {
      marked.setRemedy("wait for %s to rejoin".formatted(LogLine.joinWithAnd(rejoining)));
    }
    return marked.build();
  }

  private boolean followsFromStep(Diagnostic found) {
    if (!cluster.getRoutineWork() || cluster.hasCommitWait()) {
      return false;
    }
    return switch (cluster.getPhase()) {
      case PHASE_STEADY ->
          (MANAGERS_WAIT.matches(found) && RULE_CHANGE.contains(cluster.getWaiting()))
              // After a pause, no standby is known to hold all commits until a new rule is active.
              || (FAILOVER_IMPOSSIBLE.matches(found)
                  && cluster.getFailoverBudget().getPrimaryUp()
                  && cluster.getFailoverBlocker() == FailoverBlocker.FAILOVER_BLOCKER_NO_CANDIDATE
                  && listAwayStandbys().isEmpty());
      case PHASE_PREPARING_SWITCHOVER -> MANAGERS_WAIT.matches(found);
      default -> NO_PRIMARY.matches(found);
    };
  }

  private boolean isExpected(Diagnostic found) {
    if (found.getNodesCount() > 0) {
      return followsFromRejoin(found) && listRejoiningNodes().containsAll(found.getNodesList());
    }
    if (MANAGERS_ON_PRIMARY.matches(found)) {
      return areOnlyManagersOfPausedHostsMissing();
    }
    boolean lacksStandby =
        FAILOVER_IN_DOUBT.matches(found)
            || (FAILOVER_IMPOSSIBLE.matches(found) && wouldAllStandbysSuffice())
            || (MANAGERS_WAIT.matches(found)
                && cluster.getWaiting() == NoActionReason.NO_ACTION_REASON_TOO_FEW_SYNC_STANDBYS);
    return lacksStandby
        && cluster.getFailoverBudget().getPrimaryUp()
        && !cluster.hasCommitWait()
        && areStandbysAwayOnlyForWork();
  }

  private static boolean followsFromRejoin(Diagnostic found) {
    return ServerDiagnostics.hasKind(found, Set.of(SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED))
        || Stream.of(
                STANDBY_NOT_READY,
                STANDBY_NOT_STREAMING,
                REPLAY_BEHIND,
                FAILOVER_SLOW,
                FAILOVER_TIME_UNKNOWN,
                POOLER_NODE_UNREACHABLE)
            .anyMatch(code -> code.matches(found));
  }

  private boolean areStandbysAwayOnlyForWork() {
    List<NodeStatus> away = listAwayStandbys();
    return !away.isEmpty()
        && away.stream().allMatch(node -> Rejoins.isAdvancing(node) || isPausedAsPlanned(node));
  }

  private List<NodeStatus> listAwayStandbys() {
    return listStandbys()
        .filter(node ->
            StandbyDiagnostics.isObstacle(node.getTakeoverObstacle())
                || node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
                || node.getDetails().hasRejoin()
                || (node.getState() == NodeState.NODE_STATE_CONNECTING
                    && !node.getDetails().getReplayPace().getWaitsForDelay()))
        .toList();
  }

  /** A cluster that could not fail over with all its standbys has a lasting problem. */
  private boolean wouldAllStandbysSuffice() {
    long able =
        listStandbys()
            .filter(node ->
                node.getTakeoverObstacle() != TakeoverObstacle.TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY)
            .count();
    return switch (cluster.getFailoverBlocker()) {
      case FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE ->
          able > cluster.getPolicy().getSynchronousStandbys();
      case FAILOVER_BLOCKER_NO_CANDIDATE -> true;
      // With this blocker, each standby that has no obstacle is too far behind.
      case FAILOVER_BLOCKER_LOSS_ABOVE_LIMIT ->
          listStandbys()
              .filter(node ->
                  node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED)
              .allMatch(Rejoins::isAdvancing);
      // Commits that have fallen back are synchronous again when the standby is back.
      case FAILOVER_BLOCKER_NO_FENCE -> cluster.getPolicy().getSynchronousStandbys() > 0;
      case FAILOVER_BLOCKER_PAUSED, FAILOVER_BLOCKER_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }

  /** The reboot of a paused node's host takes its manager away too. */
  private boolean areOnlyManagersOfPausedHostsMissing() {
    List<Optional<String>> paused =
        listStandbys()
            .filter(this::isPausedAsPlanned)
            .map(node -> TakeoverDiagnostics.parseHost(node.getAddress()))
            .toList();
    List<Optional<String>> missing =
        managers.stream()
            .filter(manager ->
                manager.getRole() != ManagerRole.MANAGER_ROLE_LEADER
                    && manager.getRole() != ManagerRole.MANAGER_ROLE_FOLLOWER)
            .map(manager -> TakeoverDiagnostics.parseHost(manager.getAddress()))
            .toList();
    return !missing.isEmpty() && paused.containsAll(missing);
  }

  private boolean isPausedAsPlanned(NodeStatus node) {
    return cluster.getPausesList().stream()
        .anyMatch(pause -> pause.getNode().equals(node.getName()) && nowMillis < findEnd(pause));
  }

  private static long findEnd(Pause pause) {
    return pause.hasUntilMillis()
        ? pause.getUntilMillis()
        : pause.getSinceMillis() + MAX_OPEN_PAUSE.toMillis();
  }

  private List<String> listRejoiningNodes() {
    return listStandbys().filter(Rejoins::isAdvancing).map(NodeStatus::getName).toList();
  }

  private Stream<NodeStatus> listStandbys() {
    return cluster.getNodesList().stream().filter(node -> node.getRole() == Role.ROLE_STANDBY);
  }
}
