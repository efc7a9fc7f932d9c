package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DOWN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DUPLICATE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.DELAYED_STANDBY_REPLAYS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.RECORD_LOST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.Absence;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.Severity;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.TroubleKind;
import dev.primacy.api.v1.Verdict;
import dev.primacy.manager.rpc.ResponseFilter;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DiagnosticsTest {
  private final StatusResponse.Builder status = StatusResponse.newBuilder();
  private final ClusterStatus.Builder cluster = status.addClustersBuilder();

  @BeforeEach
  void createHealthyCluster() {
    cluster
        .setName("orders")
        .setPhase(Phase.PHASE_STEADY)
        .setPrimary("n1")
        .setFailoverPossible(true);
    cluster.getFailoverBudgetBuilder().setPrimaryUp(true);
    cluster.getWriteGapBuilder().setCandidate("n2");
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
          .setRole(i == 2 ? ManagerRole.MANAGER_ROLE_LEADER : ManagerRole.MANAGER_ROLE_FOLLOWER);
    }
    assertThat(listCodes()).containsExactly("managers_ready", "primary_serves", "failover_ready");
  }

  @ParameterizedTest
  @CsvSource({
    "0, 7, false",
    "6, 7, true",
    "61, 90, false",
    "68, 90, true",
    "334, 365, false",
    "335, 365, true",
    "3, 1, true"
  })
  void aCertificateIsAProblemInTheLastQuarterOfItsLifeButAtMostFor30Days(
      int daysAgo, int days, boolean isProblem, @TempDir Path directory) throws IOException {
    var agent = new CertificateHolder(CertificateRole.AGENT, "orders/n1");
    TlsFiles files = TlsFiles.open(TestCa.create(directory).issue(agent, daysAgo, days), _ -> {});
    status.addCertificates(ConnectionSecurity.readCertificateStatus(files));

    assertThat(listCodes())
        .filteredOn(code -> code.startsWith("certificate"))
        .containsExactly(isProblem ? "certificate_expires" : "certificates_valid");
  }

  @Test
  void certificatesAreNotCalledValidIfAnotherThanTheFirstToExpireIsOverdue() {
    var certificate = CertificateStatus.newBuilder().setHolder("manager m1");
    status.addCertificates(certificate.setRemainingSeconds(Duration.ofDays(5).toSeconds()));
    status.addCertificates(
        certificate.setRemainingSeconds(Duration.ofDays(20).toSeconds()).setRenewalOverdue(true));

    assertThat(listCodes()).contains("certificate_expires").doesNotContain("certificates_valid");
  }

  private List<Diagnostic> diagnose() {
    List<Diagnostic> found = Diagnostics.listAll(Diagnostics.addTo(status.build(), 0));
    assertThat(found)
        .filteredOn(Diagnostics::isProblem)
        .noneMatch(each -> each.getRemedy().isEmpty());
    return found;
  }

  private List<String> listCodes() {
    return diagnose().stream().map(Diagnostic::getCode).toList();
  }

  @Test
  void theAgentNamesTheCauseIfThePrimaryAnswersOnlyOthers() {
    cluster.setWaiting(NoActionReason.NO_ACTION_REASON_PRIMARY_NO_LOCAL_ANSWER);
    addProblem(
        cluster.getNodesBuilder(0),
        ServerFindingKind.SERVER_FINDING_KIND_SERVER_NOT_READY,
        "its socket is missing");
    assertThat(diagnose()).noneMatch(each -> Diagnostics.describe(each).contains("load"));
    assertThat(summarize()).map(Diagnostic::getCode).containsExactly("server_not_ready");
  }

  @Test
  void aHintOfPostgresStaysOnTheLineOfItsProblem() {
    String error = "ERROR: out of shared memory\n  Hint: Increase it.";
    cluster.getNodesBuilder(1).setTrouble(error);
    cluster
        .getNodesBuilder(2)
        .getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED)
        .setCause(error)
        .setRemedy("wait");
    assertThat(diagnose())
        .map(Diagnostic::getMessage)
        .filteredOn(message -> message.contains("Hint"))
        .hasSize(2)
        .allMatch(message -> message.contains("out of shared memory; Hint: Increase it."));
  }

  @Test
  void anAlertCanTellAPausedReplayFromAnIntendedDelay() {
    cluster.getNodesBuilder(2).getDetailsBuilder().getReplayPaceBuilder().setDelayMillis(60_000);
    assertThat(listCodes()).contains("replay_behind").doesNotContain("replay_paused");
    cluster.getNodesBuilder(2).getDetailsBuilder().getReplayPaceBuilder().setPaused(true);
    assertThat(listCodes()).contains("replay_paused");
  }

  @Test
  void advisesNoResumeThatWouldStopTheServer() {
    NodeStatus.Builder node = cluster.getNodesBuilder(2);
    node.getDetailsBuilder().getReplayPaceBuilder().setPaused(true);
    assertThat(diagnose()).anyMatch(each -> each.getRemedy().contains("pg_wal_replay_resume"));
    addProblem(node, ServerFindingKind.SERVER_FINDING_KIND_LOWER_THAN_PRIMARY, "n1");
    assertThat(diagnose()).noneMatch(each -> each.getRemedy().contains("pg_wal_replay_resume"));
  }

  @Test
  void namesTheSettingThatReservesConnections() {
    cluster
        .getNodesBuilder(0)
        .getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_CONNECTIONS_TAKEN)
        .setWarning(true);
    assertThat(diagnose())
        .filteredOn(each -> each.getRemedy().contains("parameters.reserved_connections=15"))
        .extracting(Diagnostic::getSeverity)
        .containsExactly(Severity.SEVERITY_WARNING);
  }

  @Test
  void advisesNoStartDuringAMajorUpgrade() {
    cluster.setPhase(Phase.PHASE_OBSERVING).clearPrimary();
    cluster.getNodesBuilderList().forEach(node -> node.clearRole().setState(NODE_STATE_DOWN));
    assertThat(diagnose()).extracting(Diagnostic::getRemedy).contains("start it by hand");

    cluster
        .getNodesBuilder(2)
        .getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_MAJOR_UPGRADE)
        .setRemedy("wait");
    assertThat(listCodes()).contains("no_primary", "major_upgrade");
    assertThat(diagnose())
        .extracting(Diagnostic::getRemedy)
        .noneMatch(remedy -> remedy.matches(".*(start it|start the|primacy adopt).*"));
  }

  @Test
  void promisesNoFailoverWithoutALeader() {
    status.getManagersBuilder(1).setRole(ManagerRole.MANAGER_ROLE_FOLLOWER);
    assertThat(listCodes()).containsExactly("no_leader", "primary_serves");
  }

  @Test
  void twoMinutesWithoutALeaderAreNoElection() {
    status.getManagersBuilder(1).setRole(ManagerRole.MANAGER_ROLE_FOLLOWER);
    assertThat(diagnose().getFirst().getMessage()).contains("just electing");

    status.setNoLeaderMillis(120_000);
    assertThat(diagnose().getFirst().getMessage()).contains("no leader for 2 min", "no failover");
  }

  @Test
  void aBusyManagerNeedsNoStart() {
    status.getManagersBuilder(2).setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE).setSlow(true);
    assertThat(diagnose().getFirst().getMessage()).contains("is connected");
    assertThat(diagnose().getFirst().getRemedy()).contains("load").doesNotContain("start");

    status.getManagersBuilder(1).setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE).setSlow(true);
    assertThat(diagnose().getFirst().getCode()).isEqualTo("no_leader");
    assertThat(diagnose().getFirst().getRemedy()).contains("load").doesNotContain("start");
  }

  @Test
  void twoManagersNeedAThird() {
    status.removeManagers(2);
    assertThat(diagnose())
        .filteredOn(DiagnosticCode.EVEN_MANAGERS::matches)
        .extracting(Diagnostic::getRemedy)
        .containsExactly("add a third one: primacy managers add");
  }

  @Test
  void promisesNoFailoverIfThePrimarysHostHasTheLastSpareManager() {
    status.getManagersBuilder(2).setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE);
    assertThat(listCodes())
        .containsExactly("manager_unreachable", "managers_on_primary", "primary_serves");
  }

  @Test
  void promisesNoFailoverWhileTheManagersCannotAct() {
    cluster.setControllerFault("a bug");
    assertThat(listCodes()).doesNotContain("failover_ready");
    cluster.clearControllerFault().setWaiting(NoActionReason.NO_ACTION_REASON_SUPERSEDED);
    assertThat(listCodes()).doesNotContain("failover_ready");
  }

  @ParameterizedTest
  @CsvSource({
    "CRASHED, LEADER, no_primary",
    "CRASHED, FOLLOWER, no_primary",
    "UNREACHABLE, LEADER, no_primary",
    "UNREACHABLE, FOLLOWER, primary_in_doubt",
    "DUPLICATE, LEADER, primary_in_doubt",
    "UNKNOWN, LEADER, primary_in_doubt"
  })
  void saysThatWritesFailOrWorkOnlyIfThatIsKnown(String verdict, String role, String code) {
    status.getManagersBuilder(1).setRole(ManagerRole.valueOf("MANAGER_ROLE_" + role));
    cluster.setVerdict(Verdict.valueOf("VERDICT_" + verdict)).clearFailoverBudget();
    assertThat(listCodes()).filteredOn(each -> each.contains("primary")).containsExactly(code);
  }

  @Test
  void doesNotAdviseWaitingForAPrimaryThatIsStoppedDuringAPause() {
    cluster.setVerdict(Verdict.VERDICT_CRASHED).clearFailoverBudget().addPausesBuilder();
    assertThat(diagnose())
        .filteredOn(each -> each.getCode().equals("no_primary"))
        .map(Diagnostic::getRemedy)
        .containsExactly("if nobody works on the servers, end the pause: primacy resume orders");
  }

  @Test
  void theSameTextForThreeNodesIsOneLineAndAnEmptyValueIsNamed() {
    for (NodeStatus.Builder node : cluster.getNodesBuilderList()) {
      node.getDetailsBuilder()
          .addFindingsBuilder()
          .setKind(ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING)
          .setName("shared_preload_libraries")
          .setOther("pgaudit");
    }
    assertThat(diagnose())
        .filteredOn(Diagnostics::isProblem)
        .map(Diagnostics::describe)
        .containsExactly(
            "n1, n2, n3: shared_preload_libraries is empty, and will be pgaudit after a restart of PostgreSQL; type: primacy restart orders --rolling");
    assertThat(diagnose().getFirst().getNodesList()).containsExactly("n1", "n2", "n3");
  }

  @Test
  void anAgentThatReportsIsNotCalledSilent() {
    cluster.getNodesBuilderList().stream()
        .skip(1)
        .forEach(node ->
            node.setState(NODE_STATE_DUPLICATE)
                .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT));
    assertThat(diagnose().getFirst().getMessage())
        .isEqualTo("each of n2 and n3 cannot take over: two agents claim to be this node");
  }

  @Test
  void aRestartedDelayedStandbyIsAProblemOnlyWhenItHasNothingLeftToReplay() {
    NodeStatus.Builder late =
        cluster
            .getNodesBuilder(2)
            .setState(NODE_STATE_CONNECTING)
            .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING);
    late.getDetailsBuilder()
        .getReplayPaceBuilder()
        .setDelayMillis(3_600_000)
        .setWaitsForDelay(true);
    assertThat(diagnose())
        .noneMatch(Diagnostics::isProblem)
        .anyMatch(DELAYED_STANDBY_REPLAYS::matches);
    late.getDetailsBuilder().getReplayPaceBuilder().setWaitsForDelay(false);
    assertThat(listCodes()).startsWith("standby_not_ready");
  }

  @Test
  void promisesNoFailoverThatNeedsAStandbyWhichCannotConnect() {
    cluster.getPolicyBuilder().setSynchronousStandbys(1);
    cluster.getWriteGapBuilder().setRequired(1);
    cluster
        .getNodesBuilder(2)
        .setState(NODE_STATE_CONNECTING)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING);
    assertThat(listCodes()).contains("failover_in_doubt").doesNotContain("failover_ready");

    cluster.addNodesBuilder().setName("n4").setRole(Role.ROLE_STANDBY);
    assertThat(listCodes()).contains("failover_ready").doesNotContain("failover_in_doubt");
  }

  @Test
  void aStandbyThatIsNeverPromotedMustStillStream() {
    cluster
        .getNodesBuilder(2)
        .setState(NODE_STATE_CONNECTING)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN);
    assertThat(listCodes()).startsWith("standby_not_streaming");
  }

  @Test
  void everyReasonObstacleAndBlockerHasARemedy() {
    cluster.setFailoverPossible(false);
    for (int number = 0; number < 100; number++) {
      cluster.setWaitingValue(number).setFailoverBlockerValue(number);
      cluster
          .getNodesBuilder(2)
          .setTakeoverObstacleValue(TakeoverObstacle.forNumber(number) == null ? 0 : number);
      assertThat(listCodes()).contains("failover_impossible");
    }
  }

  @Test
  void aLimitedCertificateLearnsNothingOfAnotherLostCluster() {
    status.addLostBuilder().setName("wages");
    StatusResponse all = Diagnostics.addTo(status.build(), 0);
    assertThat(all.getDiagnosticsList()).anyMatch(RECORD_LOST::matches);
    assertThat(
            new ResponseFilter(new CertificateLimits(List.of("orders"), false))
                .filter(all)
                .toString())
        .doesNotContain("wages");
  }

  @Test
  void theFailoverOfAnAsynchronousClusterNamesItsPrice() {
    cluster.getPolicyBuilder().setSynchronousStandbys(0);
    assertThat(diagnose().getLast().getMessage()).contains("would work now", "may lose");
  }

  @Test
  void promisesNoFailoverToAFullDisk() {
    cluster
        .getNodesBuilder(1)
        .getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_DISK_FULL)
        .setRemedy("add space");
    assertThat(listCodes()).startsWith("disk_full").doesNotContain("failover_ready");
  }

  @Test
  void aDeadHostIsOneLine() {
    cluster
        .setFailoverPossible(false)
        .setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE);
    cluster
        .getNodesBuilder(2)
        .setState(NodeState.NODE_STATE_SILENT)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT);
    status.getManagersBuilder(2).setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE);

    assertThat(listCodes())
        .contains("manager_unreachable", "failover_impossible", "standby_not_ready");
    assertThat(summarize())
        .map(Diagnostics::describe)
        .containsExactly(
            "if n1 fails now, writes stop until it is back; n3 cannot take over: its agent is silent; if it is stopped, start it on its host: systemctl start primacy-agent; manager m3 there is silent too: systemctl start primacy-manager");
  }

  @Test
  void aChangedPasswordIsOneLineThatEndsWithTheLastResort() {
    String refusal = "FATAL: password authentication failed";
    cluster
        .setLastResort("fall back")
        .getNodesBuilder(0)
        .setTrouble("the role r has changed")
        .setTroubleKind(TroubleKind.TROUBLE_KIND_REPLICATION_ROLE_LOCKED);
    for (int i = 1; i <= 2; i++) {
      NodeStatus.Builder node = disconnect(i, refusal).setTrouble(refusal);
      addProblem(node, ServerFindingKind.SERVER_FINDING_KIND_TASK_FAILS, refusal);
      cluster.getCommitWaitBuilder().setMillis(5000).addMissingBuilder().setNode(node.getName());
    }

    assertThat(summarize())
        .map(Diagnostics::describe)
        .singleElement()
        .asString()
        .startsWith(
            "writes have been waiting for 5.0 s, but no acknowledged commit is lost, and the primary serves reads; n1: the role r")
        .endsWith("; fall back");
  }

  @Test
  void aFullDiskHidesOnlyItsOwnEffects() {
    NodeStatus.Builder node =
        disconnect(2, "No space left on device").setTrouble("No space left on device");
    addProblem(node, ServerFindingKind.SERVER_FINDING_KIND_DISK_FULL, "the disk is full");
    assertThat(summarize())
        .map(Diagnostic::getMessage)
        .containsExactly("n3 cannot take over; n3: the disk is full");

    node.setTrouble("something else");
    assertThat(summarize()).map(Diagnostic::getCode).containsExactly("node_error", "disk_full");
  }

  @Test
  void aWarningThatExplainsAProblemIsAProblem() {
    var _ = disconnect(2, "no route to host");

    assertThat(summarize())
        .singleElement()
        .matches(Diagnostics::isProblem)
        .returns("no_wal_received", Diagnostic::getCode);
  }

  @Test
  void aStandbyThatDoesNotOpenIsExplainedByItsReceiversError() {
    disconnect(2, "requested WAL segment has already been removed")
        .setTrouble("any words")
        .setTroubleKind(TroubleKind.TROUBLE_KIND_STANDBY_NOT_OPEN);

    assertThat(summarize()).map(Diagnostic::getCode).containsExactly("no_wal_received");
  }

  @Test
  void aCauseOfTwoStandbysIsOneLineThatNamesBoth() {
    var _ = disconnect(1, "no route to host");
    var _ = disconnect(2, "no route to host");

    assertThat(summarize())
        .map(Diagnostic::getMessage)
        .containsExactly("each of n2 and n3 cannot take over; n2, n3: no route to host");
  }

  @Test
  void aLockedRoleExplainsThatStandbysMayNotLogIn() {
    cluster
        .getNodesBuilder(0)
        .setTrouble("any words")
        .setTroubleKind(TroubleKind.TROUBLE_KIND_REPLICATION_ROLE_LOCKED);
    var _ = disconnect(2, "FATAL: role \"r\" is not permitted to log in");

    assertThat(summarize()).map(Diagnostic::getCode).containsExactly("node_error");
  }

  @Test
  void aDisconnectedStandbyHidesNoOtherCause() {
    cluster
        .setFailoverPossible(false)
        .setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_NO_CANDIDATE);
    cluster.getNodesBuilder(0).setTrouble("the role r lacks a right");
    addProblem(
        disconnect(2, "no pg_hba.conf entry"),
        ServerFindingKind.SERVER_FINDING_KIND_TASK_FAILS,
        "permission denied");

    assertThat(summarize())
        .map(Diagnostic::getCode)
        .containsExactlyInAnyOrder(
            "failover_impossible", "node_error", "no_wal_received", "task_fails");
  }

  /** A standby that hangs in fsync has this status, although it keeps its connection. */
  @ParameterizedTest
  @CsvSource({"TAKEOVER_OBSTACLE_NOT_STREAMING", "TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN"})
  void aStandbyWithoutRepliesOrErrorsMayOnlyBeStalled(TakeoverObstacle obstacle) {
    cluster.getNodesBuilder(2).setState(NODE_STATE_CONNECTING).setTakeoverObstacle(obstacle);
    cluster
        .getCommitWaitBuilder()
        .setMillis(5000)
        .addMissingBuilder()
        .setNode("n3")
        .setAbsence(Absence.ABSENCE_NOT_CONNECTED);

    assertThat(diagnose())
        .map(Diagnostics::describe)
        .filteredOn(line -> line.contains("n3"))
        .hasSize(2)
        .allMatch(line -> line.matches(".*is stalled or disconnected.*check (its|the) disk.*"));
  }

  private NodeStatus.Builder disconnect(int index, String logged) {
    NodeStatus.Builder node =
        cluster
            .getNodesBuilder(index)
            .setState(NODE_STATE_CONNECTING)
            .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING);
    node.getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_NO_WAL_RECEIVED)
        .setWarning(true)
        .setCause(logged);
    return node;
  }

  private static void addProblem(NodeStatus.Builder node, ServerFindingKind kind, String cause) {
    node.getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(kind)
        .setCause(cause)
        .setRemedy("repair it");
  }

  private List<Diagnostic> summarize() {
    return RootCauses.summarize(diagnose(), status.build()).stream()
        .map(RootCause::toOneLine)
        .filter(each -> each.getSeverity() != Severity.SEVERITY_OK)
        .toList();
  }

  @Test
  void theStatusDoesNotCallAPrimaryUpWhoseNewClientsFail() {
    cluster.addDiagnostics(DiagnosticCode.NEW_CLIENTS_FAIL.create("too many clients", "end some"));
    assertThat(
            Diagnostics.addTo(status.build(), 0).getClusters(0).getFailoverBudget().getPrimaryUp())
        .isFalse();
    assertThat(listCodes()).contains("new_clients_fail").doesNotContain("primary_serves");
  }
}
