package dev.primacy.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.operatorclient.Exit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CheckCommandTest extends CommandFixture {

  @Test
  void failsIfThereIsAProblem() {
    assertThat(run("check", "--wait", "0")).isEqualTo(1);
    assertThat(out()).contains("problem  ").contains("ok       ");
    assertThat(err()).contains("for the state of each node: primacy status");
  }

  @ParameterizedTest
  @CsvSource({"check --wait 0", "status"})
  void leadsToTheRunbooks(String command) {
    var _ = run(command.split(" "));
    assertThat(out() + err())
        .containsPattern("runbooks in /usr/share/primacy/docs/runbooks/: .*managers.md#a-manager-");
  }

  @Test
  void aTerminalGetsTheCauseFirstAndAPipeGetsOneLine() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status
        .addClustersBuilder()
        .setName("orders")
        .addDiagnostics(
            DiagnosticCode.STANDBY_UNFIT.createFor(
                "n2", "n2 " + Diagnostics.LAST_RESORT + ": it lacks a library", "install it"))
        .addDiagnostics(
            Diagnostics.addPossibleCauses(
                DiagnosticCode.STANDBY_NOT_READY.createFor("n1", "n1 is down", "start it"),
                "node_error"))
        .addDiagnostics(
            DiagnosticCode.NODE_ERROR.createFor(
                "n1",
                "n1's agent fails (twice; so far); n1's log is empty",
                "type: psql -c 'begin; end'; or run: primacy reinit n1"));
    manager.reportStatus(status.build());

    assertThat(run("check")).isEqualTo(1);
    assertThat(out())
        .contains(
            "problem  orders: n1 cannot take over; n1's agent fails (twice; so far); n1's log is empty; type: psql -c 'begin; end'; or run: primacy reinit n1\n");
    assertThat(runOnTerminal("check")).isEqualTo(1);
    assertThat(out())
        .contains(
            """
            orders: n1's agent fails (twice; so far)
                     n1's log is empty
                     effect:  n1 cannot take over
                     remedy:  type: psql -c 'begin; end'
                              or run:
                                primacy reinit n1
                     runbook: /usr/share/primacy/docs/runbooks/standbys.md#a-standby-is-not-ready
                     runbook: /usr/share/primacy/docs/runbooks/nodes.md#an-agent-reports-an-error
            """,
            "orders: n2 is promoted only as a last resort: it lacks a library\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"check", "status"})
  void onlyATerminalGetsWrappedLines(String command) {
    String message = "too few standbys would be left to acknowledge the commits of a new primary";
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status
        .addClustersBuilder()
        .setName("orders")
        .addDiagnostics(DiagnosticCode.FAILOVER_IMPOSSIBLE.create(message, ""));
    manager.reportStatus(status.build());
    columns = "60";

    var _ = runOnTerminal(command);
    assertThat(out()).doesNotContain(message).containsIgnoringWhitespaces(message);
    var _ = run(command);
    assertThat(out()).contains(message);
  }

  @Test
  void aPoolerThatIsGoneDoesNotCount() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status.addClustersBuilder().setName("orders").addPoolersBuilder().setGone(true);
    manager.reportStatus(status.build());

    assertThat(run("check", "--poolers", "1", "--wait", "0")).isEqualTo(1);
    assertThat(out()).contains("only 0 of 1 pooler adapters");
  }

  @Test
  void aPrimaryThatIsNotCheckedYetIsAProblem() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status
        .addClustersBuilder()
        .setName("orders")
        .addDiagnostics(DiagnosticCode.CLIENT_PROBE_PENDING.create("not checked", "wait"));
    manager.reportStatus(status.build());

    assertThat(run("check", "--quiet", "--wait", "0")).isEqualTo(1);
    assertThat(out()).contains("not checked");
  }

  @Test
  void aPlaybookCanAllowANodeThatHaProxyLacks() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status
        .addClustersBuilder()
        .setName("orders")
        .addDiagnostics(DiagnosticCode.POOLER_NODE_UNREACHABLE.createFor("n2", "lacks n2", "add"));
    manager.reportStatus(status.build());

    var _ = run("check", "--wait", "0", "--allow=pooler_missing,pooler_node_unreachable");
    assertThat(out()).isNotEmpty().doesNotContain("lacks n2");
    assertThat(run("check", "--allow=pooler_mising")).isEqualTo(Exit.USAGE.code());
    assertThat(run("check", "--quiet", "--wait", "0")).isEqualTo(1);
    assertThat(out()).contains("lacks n2");
  }

  @Test
  void printsOnlyProblemsForCron() {
    assertThat(run("check", "--quiet", "--wait", "0")).isEqualTo(1);
    assertThat(out()).contains("problem  ").doesNotContain("ok       ");
    assertThat(err()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"check orders --wait 60", "check orders"})
  void waitsUntilASilentManagerIsNoProblemAnyMore(String command) {
    CompletableFuture<Integer> exit = CompletableFuture.supplyAsync(() -> run(command.split(" ")));
    // The first request of each check looks for the leader, and names no cluster.
    await().atMost(Duration.ofMinutes(1)).until(() -> manager.lastRequest().contains("orders"));
    manager.reportStatus(
        StatusResponse.newBuilder()
            .setAnsweredBy("m1")
            .addManagers(
                ManagerStatus.newBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER))
            .build());
    assertThat(exit.join()).as(this::out).isZero();
    assertThat(out()).doesNotContain("problem");
  }

  @Test
  void waitsForAStalledHostThatHasAManagerAndAStandby() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status
        .addManagersBuilder()
        .setId("m2")
        .setAddress("host2:7400")
        .setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE);
    status
        .addClustersBuilder()
        .setName("orders")
        .addNodesBuilder()
        .setName("n2")
        .setAddress("host2:5432")
        .setRole(Role.ROLE_STANDBY)
        .setState(NodeState.NODE_STATE_SILENT)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT);
    manager.reportStatus(status.build());
    long begun = System.nanoTime();

    assertThat(run("check")).isEqualTo(1);
    assertThat(out()).contains("manager m2 there is silent too");
    assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofSeconds(4));
  }

  @Test
  void printsTheProblemsOnceWhenTheWaitEnds() {
    assertThat(run("check", "--wait", "5")).isEqualTo(1);
    assertThat(out().lines()).isNotEmpty().doesNotHaveDuplicates();
    assertThat(err()).containsOnlyOnce("waiting up to 5 s: ");
  }

  @ParameterizedTest
  @CsvSource({"check --wait 1, 20, false", "check --wait 1 --while-advancing, 3, true"})
  void outlastsItsLimitOnlyIfItIsToWaitForProgress(String command, int seconds, boolean outlasts) {
    manager.replay("n1", 0, Duration.ofSeconds(seconds));
    assertThat(run(command.split(" "))).isEqualTo(1);
    assertThat(manager.hasReplayed("n1")).isEqualTo(outlasts);
  }

  @Test
  void waitsForAManagerButNotAfterAMistake() {
    long begun = System.nanoTime();
    assertThat(run("check", "--wait", "3", "--timeout", "1", "--managers", "127.0.0.1:1"))
        .isEqualTo(3);
    assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofSeconds(3));
    assertTimeoutPreemptively(
        Duration.ofMinutes(1),
        () -> assertThat(run("check", "--wait", "3600", "--managers", "?")).isEqualTo(2));
    assertThat(run("check", "--wait", "-1")).isEqualTo(2);
  }

  @Test
  void aScriptCanTellWaitingFromActing() {
    Diagnostic replays =
        DiagnosticCode.STANDBY_NOT_READY.createFor("n2", "n2 replays its WAL", "wait").toBuilder()
            .setExpected(true)
            .build();
    report(replays);
    assertThat(run("check")).isEqualTo(Exit.STILL_RUNNING.code());
    assertThat(out()).contains("expected orders: n2 replays its WAL");
    assertThat(err()).doesNotContain("runbook");

    report(replays, DiagnosticCode.NODE_ERROR.createFor("n3", "n3 has an error", "read its log"));
    assertThat(run("check")).isEqualTo(Exit.FAILED.code());
    assertThat(out()).contains("problem  orders: n3 has an error");
  }

  @Test
  void aWaitNamesEachNewReason() {
    report(DiagnosticCode.NODE_ERROR.createFor("n2", "n2 has an error", "read its log"));
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(() -> run("check", "--wait", "60"));
    await().atMost(Duration.ofMinutes(1)).until(() -> err().contains("n2 has an error"));

    report(DiagnosticCode.NODE_ERROR.createFor("n3", "n3 has an error", "read its log"));
    await().atMost(Duration.ofMinutes(1)).until(() -> err().contains("n3 has an error"));

    report();
    assertThat(exit.join()).isZero();
  }

  private void report(Diagnostic... found) {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    ClusterStatus.Builder cluster =
        status.addClustersBuilder().setName("orders").setPhase(Phase.PHASE_STEADY);
    cluster.addAllDiagnostics(List.of(found)).getFailoverBudgetBuilder().setPrimaryUp(true);
    manager.reportStatus(status.build());
  }
}
