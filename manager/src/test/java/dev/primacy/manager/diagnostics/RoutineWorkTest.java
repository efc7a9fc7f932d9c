package dev.primacy.manager.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.RejoinStep;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.TroubleKind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a cluster that cannot fail over, because its standby n2 is away. */
final class RoutineWorkTest {
  private final StatusResponse.Builder status = StatusResponse.newBuilder();
  private final ClusterStatus.Builder cluster = status.addClustersBuilder();
  private Duration now = Duration.ZERO;

  @BeforeEach
  void createCluster() {
    cluster
        .setName("orders")
        .setPhase(Phase.PHASE_STEADY)
        .setPrimary("n1")
        .setFailoverPossible(false)
        .setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE);
    cluster.getPolicyBuilder().setSynchronousStandbys(1);
    cluster.getFailoverBudgetBuilder().setPrimaryUp(true);
    for (int i = 1; i <= 3; i++) {
      cluster
          .addNodesBuilder()
          .setName("n" + i)
          .setAddress("host" + i + ":5432")
          .setRole(i == 1 ? Role.ROLE_PRIMARY : Role.ROLE_STANDBY);
      status
          .addManagersBuilder()
          .setId("m" + i)
          .setAddress("host" + i + ":7400")
          .setRole(i == 3 ? ManagerRole.MANAGER_ROLE_LEADER : ManagerRole.MANAGER_ROLE_FOLLOWER);
    }
  }

  @Test
  void aReplayThatAdvancesIsShownWithItsProgressAndWithoutARemedy() {
    replay();

    assertThat(listProblems())
        .allMatch(Diagnostic::getExpected)
        .map(Diagnostics::describe)
        .satisfiesExactly(
            failover ->
                assertThat(failover).contains("writes stop").endsWith("wait for n2 to rejoin"),
            node ->
                assertThat(node)
                    .isEqualTo(
                        "n2 cannot take over: it replays its WAL, 16 MB of 64 MB (25%), about 3 min 0 s left; wait, because this ends by itself"));
  }

  @Test
  void aReplayThatStallsNeedsAnOperator() {
    replay().getDetailsBuilder().getRejoinBuilder().setStalled(true);

    assertThat(listProblems())
        .noneMatch(Diagnostic::getExpected)
        .map(Diagnostics::describe)
        .anyMatch(line -> line.contains("(25%), but has made no progress"))
        .noneMatch(line -> line.contains("wait"));
  }

  @Test
  void anErrorEndsTheExpectationAtOnce() {
    replay().setTrouble("cannot start PostgreSQL");

    assertThat(listProblems()).noneMatch(Diagnostic::getExpected);
  }

  @Test
  void aSlowReplayKeepsAStandbyClosedWithoutAnError() {
    replay().setTrouble("not open yet").setTroubleKind(TroubleKind.TROUBLE_KIND_STANDBY_NOT_OPEN);

    assertThat(listProblems()).isNotEmpty().allMatch(Diagnostic::getExpected);
  }

  @Test
  void aPauseDoesNotExcuseTheLagOfAnotherStandby() {
    pause();
    cluster.setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_LOSS_ABOVE_LIMIT);

    assertThat(isExpected(DiagnosticCode.FAILOVER_IMPOSSIBLE)).isFalse();
  }

  @Test
  void aPauseDoesNotExcuseTheLostStreamOfAStandbyThatIsNeverPromoted() {
    pause();
    cluster
        .getNodesBuilder(2)
        .setState(NodeState.NODE_STATE_CONNECTING)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN);

    assertThat(isExpected(DiagnosticCode.FAILOVER_IMPOSSIBLE)).isFalse();
  }

  @Test
  void theLastReportOfASilentAgentShowsNoWork() {
    replay()
        .setState(NodeState.NODE_STATE_SILENT)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT);

    assertThat(listProblems()).noneMatch(Diagnostic::getExpected);
  }

  @Test
  void theFailureOfAnotherStandbyMeanwhileIsNotExpected() {
    replay();
    cluster.getNodesBuilder(2).setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT);

    assertThat(isExpected(DiagnosticCode.FAILOVER_IMPOSSIBLE)).isFalse();
  }

  @Test
  void aClusterWithTooFewNodesHasALastingProblem() {
    replay();
    cluster.getPolicyBuilder().setSynchronousStandbys(2);

    assertThat(isExpected(DiagnosticCode.FAILOVER_IMPOSSIBLE)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"10, 9, true", "10, 11, false", "0, 59, true", "0, 61, false", "120, 119, true"})
  void aPauseIsExpectedUntilItRunsOut(int forMinutes, int minutes, boolean isExpected) {
    pause();
    if (forMinutes > 0) {
      cluster.getPausesBuilder(0).setUntilMillis(Duration.ofMinutes(forMinutes).toMillis());
    }
    now = Duration.ofMinutes(minutes);

    assertThat(isExpected(DiagnosticCode.FAILOVER_IMPOSSIBLE)).isEqualTo(isExpected);
  }

  @ParameterizedTest
  @CsvSource({"host2, true", "host4, false"})
  void onlyTheManagerOfAPausedHostIsExpectedToBeMissing(String host, boolean isExpected) {
    pause();
    cluster.setFailoverPossible(true);
    status
        .getManagersBuilder(1)
        .setAddress(host + ":7400")
        .setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE);

    assertThat(isExpected(DiagnosticCode.MANAGERS_ON_PRIMARY)).isEqualTo(isExpected);
  }

  @ParameterizedTest
  @CsvSource({
    "CONNECTING, UNSPECIFIED, connects to its upstream",
    "DETACHED, REQUESTED, is being cloned",
    "DETACHED, DIVERGED, is being rewound"
  })
  void aNodeRejoinsFromTheMomentOfItsOrder(String state, String rebuild, String words) {
    NodeStatus.Builder node =
        leaveStream(NodeState.valueOf("NODE_STATE_" + state))
            .setRebuild(RebuildReason.valueOf("REBUILD_REASON_" + rebuild));
    Rejoins.judgeAfterOrder(node, false);

    assertThat(listProblems())
        .allMatch(Diagnostic::getExpected)
        .anyMatch(problem -> problem.getMessage().endsWith(words));
  }

  @Test
  void anOrderExcusesNoErrorAndNoFrozenServer() {
    Rejoins.judgeAfterOrder(leaveStream(NodeState.NODE_STATE_UNRESPONSIVE), false);
    assertThat(listProblems()).isNotEmpty().noneMatch(Diagnostic::getExpected);

    Rejoins.judgeAfterOrder(leaveStream(NodeState.NODE_STATE_DETACHED).setTrouble("no"), false);
    assertThat(listProblems()).isNotEmpty().noneMatch(Diagnostic::getExpected);
  }

  @Test
  void aRebuildThatDoesNotBeginIsNotBlamedOnTheDisk() {
    leaveStream(NodeState.NODE_STATE_DETACHED).setRebuild(RebuildReason.REBUILD_REASON_REQUESTED);

    assertThat(listProblems())
        .noneMatch(Diagnostic::getExpected)
        .anyMatch(problem -> problem.getMessage().endsWith("waits for a rewind or a clone"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPrimaryThatIsDownRejoinsOnlyIfItWasToldToStop(boolean isStopping) {
    NodeStatus.Builder primary = cluster.getNodesBuilder(0).setState(NodeState.NODE_STATE_DOWN);
    Rejoins.judgeAfterOrder(primary, isStopping);

    assertThat(Rejoins.isAdvancing(primary.build())).isEqualTo(isStopping);
  }

  @ParameterizedTest
  @CsvSource({
    "STEADY, WAITING_FOR_RULE, true, MANAGERS_WAIT, true",
    "STEADY, WAITING_FOR_RULE, true, FAILOVER_IMPOSSIBLE, true",
    "STEADY, STANDBY_HEARS_PRIMARY, true, MANAGERS_WAIT, false",
    "PREPARING_SWITCHOVER, WAITING_FOR_POOLERS, true, MANAGERS_WAIT, true",
    "PREPARING_SWITCHOVER, UNSPECIFIED, false, NO_PRIMARY, false",
    "STOPPING_PRIMARY, WAITING_FOR_PRIMARY_TO_STOP, false, NO_PRIMARY, true",
    "PROMOTING, PROMOTING, false, NO_PRIMARY, true"
  })
  void aStepIsExpectedOnlyWhileItIsOnTime(
      String phase, String waiting, boolean isPrimaryUp, DiagnosticCode code, boolean isRoutine) {
    cluster
        .setPhase(Phase.valueOf("PHASE_" + phase))
        .setWaiting(NoActionReason.valueOf("NO_ACTION_REASON_" + waiting))
        .setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_NO_CANDIDATE)
        .getFailoverBudgetBuilder()
        .setPrimaryUp(isPrimaryUp);
    assertThat(isExpected(code)).isFalse();

    cluster.setRoutineWork(true);
    assertThat(isExpected(code)).isEqualTo(isRoutine);
  }

  private NodeStatus.Builder leaveStream(NodeState state) {
    return cluster
        .getNodesBuilder(1)
        .setState(state)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING);
  }

  private void pause() {
    cluster.addPausesBuilder().setNode("n2");
    cluster
        .getNodesBuilder(1)
        .setAgentPaused(true)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED);
  }

  private NodeStatus.Builder replay() {
    NodeStatus.Builder node =
        cluster
            .getNodesBuilder(1)
            .setState(NodeState.NODE_STATE_UNRESPONSIVE)
            .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING);
    node.getDetailsBuilder()
        .getRejoinBuilder()
        .setStep(RejoinStep.REJOIN_STEP_REPLAYING)
        .getProgressBuilder()
        .setDoneBytes(16 << 20)
        .setTotalBytes(64 << 20)
        .setMillisLeft(180_000);
    return node;
  }

  private boolean isExpected(DiagnosticCode code) {
    return listProblems().stream().filter(code::matches).findFirst().orElseThrow().getExpected();
  }

  private List<Diagnostic> listProblems() {
    cluster.getNodesBuilderList().forEach(Rejoins::judge);
    return Diagnostics.listAll(Diagnostics.addTo(status.build(), now.toMillis())).stream()
        .filter(Diagnostics::isProblem)
        .toList();
  }
}
