package dev.primacy.cli.output;

import static dev.primacy.api.v1.NodeState.NODE_STATE_REBUILDING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Absence;
import dev.primacy.api.v1.AcceptedFence;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.FailoverBudget;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.MissingSyncStandby;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.RejoinStep;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.overview.NodeOverview;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What {@code status} and {@code check} print. */
final class StatusTextTest {

  @Test
  void statusIsATableOfNodesAndOneOfManagers() {
    assertThat(Answers.printStatus(Answers.status()))
        .isEqualTo(
            lines(
                """
                orders  writes work  epoch 2  needs attention  primary n2
                  each commit is on 2 nodes: n2 and 1 of (n1 n3)
                  a failover may not work now; for details: primacy check orders
                  NODE  ADDRESS          ROLE     STATE      TL          LSN     LAG   TIME    PG          FREE  VERDICT
                  n1    n1.example:5432  standby  streaming   2  16/B374D848  2.0 MB  1.5 s  17.5  2.0 GB (WAL)  healthy
                  n2    n2.example:5432  primary  running     2  16/B374D848       -      -     -             -  healthy
                  n3    n3.example:5432  standby  silent      -            -       -      -     -             -  unknown
                  n3: pg_basebackup failed: no space left; for details, type on that host: journalctl -t primacy-agent

                managers
                  MANAGER  ADDRESS          ROLE         VERSION
                  m1       m1.example:7400  follower     0.1.0
                  m2       m2.example:7400  leader       0.1.0
                  m3       m3.example:7400  unreachable  -
                  m3 does not answer at m3.example:7400; if it is stopped, start it on its host: systemctl start primacy-manager
                """));
  }

  /** A standby may stream and yet be unable to connect again. */
  @Test
  void aClusterWithANodeThatRunsAndHasAProblemIsNotSteady() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster.getNodesBuilder(0).setTrouble("n2 does not let this standby log in");
    assertThat(Answers.printStatus(cluster.build()))
        .contains(
            "orders  writes work  epoch 2  needs attention  primary n2",
            "  n1: n2 does not let this standby log in; for details, type on that host: journalctl -t primacy-agent")
        .anyMatch(line -> line.startsWith("  n1 ") && line.endsWith("needs attention"));
  }

  @Test
  void anArchiverHasItsFiguresAndIsNotOkWhileItFails() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    var details = status.getClustersBuilder(0).getNodesBuilder(1).getDetailsBuilder();
    details
        .getArchiverBuilder()
        .setActive(true)
        .setCommandSet(true)
        .setWaitingFiles(2)
        .setWaitingBytes(32 << 20)
        .setOldestWaitingMillis(12_000)
        .setLastSuccessMillisAgo(70_000);
    String line =
        "archiver on n2: 2 files (32 MB) wait, the oldest for 12.0 s; last success 1 min 10 s ago";
    assertThat(Answers.printCheck(status.build())).contains("ok       orders: " + line);

    details
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_FAILS)
        .setCause("it fails");

    assertThat(Answers.printStatus(status.build()))
        .contains("orders  writes work  epoch 2  needs attention  primary n2", "  n2: it fails");
    assertThat(Answers.printCheck(status.build()))
        .contains("problem  orders: n2: it fails")
        .noneMatch(each -> each.contains(line));
  }

  @Test
  void aPoolerThatIsGoneLimitsTheHeadlineToTheDatabase() {
    var cluster = Answers.cluster().toBuilder();
    cluster.addPoolersBuilder().setName("PgBouncer on pg1").setGone(true).setProblem("silent");
    assertThat(Answers.printStatus(cluster.build()).getFirst())
        .startsWith("orders  writes work at the database  epoch 2");
  }

  @Test
  void aBugInTheManagerIsAProblemOfTheCluster() {
    ClusterStatus cluster = Answers.cluster().toBuilder().setControllerFault("what it was").build();
    assertThat(Answers.printStatus(cluster))
        .contains("orders  writes work  epoch 2  needs attention  primary n2")
        .anyMatch(line -> line.contains("(what it was)"));
    assertThat(Answers.listProblems(StatusResponse.newBuilder().addClusters(cluster).build()))
        .anyMatch(line -> line.contains("orders: a bug") && line.contains("(what it was)"));
  }

  @Test
  void checkSaysWhatIsAtRiskAfterAFallback() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster.getPolicyBuilder().setSynchronousStandbys(1);
    cluster.getDurabilityBuilder().setRequired(0);
    StatusResponse status = Answers.withManager(cluster.build());

    assertThat(Answers.printCheck(status))
        .anyMatch(line -> line.contains("only on the primary, and are lost with it"));
    assertThat(DiagnosticText.formatRunbooks(Diagnostics.listAll(Diagnostics.addTo(status, 0))))
        .hasValueSatisfying(
            line -> assertThat(line).contains(": failover.md#commits-have-fewer-copies,"));
  }

  @Test
  void statusSaysWhatIsConfiguredButNotInForce() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster.getPolicyBuilder().setSynchronousStandbys(2);
    assertThat(Answers.printStatus(cluster.build()))
        .contains(
            "  warning: synchronous.standbys is 2, but 1 is in force until enough standbys have caught up");

    cluster.getPolicyBuilder().setSynchronousStandbys(1);
    cluster.getDurabilityBuilder().setLeasePending(true);
    assertThat(Answers.printStatus(cluster.build()))
        .anyMatch(line -> line.startsWith("  warning: the changed lease"));
  }

  @Test
  void statusSaysWhatIsUnderWayAndWhatIsWaitedFor() {
    StatusResponse underWay =
        StatusResponse.newBuilder()
            .addClusters(
                Answers.cluster().toBuilder()
                    .setPhase(Phase.PHASE_CHOOSING_PRIMARY)
                    .setBegunEpoch(3)
                    .clearFailoverBudget()
                    .setWaiting(NoActionReason.NO_ACTION_REASON_CANDIDATES_INCOMPLETE))
            .setInsecureNetwork(true)
            .build();
    assertThat(Answers.printStatus(underWay))
        .contains(
            "orders  writes fail  epoch 2, epoch 3 begun  choosing primary  primary n2, not confirmed yet",
            "  no standby is promoted, because no reachable node is known to hold every acknowledged"
                + " commit",
            "    writes probably fail until this is solved; to see what is missing: primacy explain"
                + " orders",
            "The managers communicate without TLS, as configured.");
  }

  /** So it is where a new group is just being started. */
  @Test
  void nobodyIsSentToRecoverManagersWhileOneOfThemDoesNotAnswer() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m2");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE);
    status.addManagersBuilder().setId("m2").setRole(ManagerRole.MANAGER_ROLE_WAITING);
    status.addManagersBuilder().setId("m3").setRole(ManagerRole.MANAGER_ROLE_WAITING);
    assertThat(Answers.printStatus(status.build()))
        .anyMatch(line -> line.startsWith("  m1 does not answer"))
        .noneMatch(line -> line.contains("recover"));
    status.getManagersBuilder(0).setRole(ManagerRole.MANAGER_ROLE_WAITING);
    assertThat(Answers.printStatus(status.build()))
        .anyMatch(line -> line.endsWith("primacy managers recover"));
  }

  @Test
  void aClusterWhoseCommitsHangIsCalledNeitherSteadyNorHealthy() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster
        .getCommitWaitBuilder()
        .setMillis(4_200)
        .setRequired(1)
        .addMissing(missing("n1", Absence.ABSENCE_NOT_FLUSHING))
        .addMissing(missing("n3", Absence.ABSENCE_NOT_CONNECTED));
    List<String> text = Answers.printStatus(cluster.build());
    assertThat(text)
        .contains(
            "orders  writes hang  epoch 2  needs attention  primary n2",
            "  writes have been waiting for 4.2 s: n1 does not confirm that WAL has reached its disk,"
                + " n3 does not reply to the primary (silent); no acknowledged commit is lost, and the primary serves reads",
            "    writes continue when enough standbys"
                + " acknowledge commits (1 needed); check the disk and the PostgreSQL log of n1, and type there: journalctl -t primacy-agent");
    assertThat(text)
        .filteredOn(line -> line.contains("n2.example"))
        .noneMatch(l -> l.contains("healthy"));
  }

  @Test
  void aClusterWithoutAPossibleFailoverIsNotSteady() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder().setFailoverPossible(false);
    cluster
        .getNodesBuilder(0)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING);
    List<String> text = Answers.printStatus(cluster.build());
    assertThat(text)
        .contains(
            "orders  writes work  epoch 2  no failover possible  primary n2",
            "  if n2 fails now, writes stop until it is back, because no standby can take over",
            "    repair the standbys, or add one that may be promoted",
            "  n1 cannot take over: it does not receive WAL from n2",
            "    it is stalled or disconnected, so check its disk, its PostgreSQL log, and then the network");
    assertThat(text)
        .filteredOn(line -> line.contains("n1.example"))
        .allMatch(line -> line.endsWith("not streaming"));
  }

  @ParameterizedTest
  @EnumSource(
      value = TakeoverObstacle.class,
      names = {"UNRECOGNIZED", "TAKEOVER_OBSTACLE_UNSPECIFIED"},
      mode = EnumSource.Mode.EXCLUDE)
  void eachTakeoverObstacleHasWordsOfItsOwn(TakeoverObstacle obstacle) {
    assertThat(NodeOverview.formatObstacle(obstacle))
        .isNotEqualTo(NodeOverview.formatObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED));
  }

  @Test
  void checkNamesEachProblemAndThenWhatIsHealthy() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status
        .getClustersBuilder(0)
        .setFailoverPossible(true)
        .getWriteGapBuilder()
        .setCandidate("n1")
        .setMillis(2200)
        .setRequired(1);
    status
        .getClustersBuilder(0)
        .getNodesBuilder(2)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT);
    assertThat(Answers.printCheck(status.build()))
        .containsExactly(
            "problem  m3 does not answer at m3.example:7400; if it is stopped, start it on its host: systemctl start primacy-manager",
            "problem  orders: n3 cannot take over: its agent is silent; if it is stopped, start it on its host:"
                + " systemctl start primacy-agent",
            "problem  orders: n3: pg_basebackup failed: no space left; for details, type on that host: journalctl -t primacy-agent",
            "ok       orders: n2 is primary, and commits work",
            "ok       orders: a failover would work now, to n1; writes would stop for about 2 s");
  }

  @Test
  void statusSaysWhenWritesGoOnWithoutStandbys() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster.getCommitWaitBuilder().setRequired(1).setAsyncFallbackInMillis(6_000);
    assertThat(Answers.printStatus(cluster.build()))
        .contains("    Primacy lets writes continue with fewer standbys in 6.0 s");
  }

  private static MissingSyncStandby missing(String node, Absence absence) {
    return MissingSyncStandby.newBuilder().setNode(node).setAbsence(absence).build();
  }

  @Test
  void statusAndExplainSayHowLongAFailoverIsDelayed() {
    FailoverBudget.Builder budget =
        FailoverBudget.newBuilder().setResetAfterMillis(600_000).setUsed(6).setPrimaryUp(true);
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder().setFailoverBudget(budget);
    assertThat(Answers.printStatus(cluster.build())).noneMatch(l -> l.contains("resume"));

    cluster.setFailoverBudget(budget.setSilenceDelayMillis(10_000));
    assertThat(Answers.printStatus(cluster.build()))
        .anyMatch(
            l -> l.contains("if n2 stops answering, writes wait 10 s before a standby takes over"))
        .noneMatch(l -> l.contains("steady") || l.contains("crash"));

    cluster.setFailoverBudget(budget.setCrashes(5).setCrashDelayMillis(60_000));
    assertThat(Answers.printStatus(cluster.build()))
        .anyMatch(l -> l.contains("crashed or was killed 5 times"));

    ExplainResponse held =
        ExplainResponse.newBuilder()
            .setCluster("orders")
            .setWaiting(NoActionReason.NO_ACTION_REASON_TOO_MANY_FAILOVERS)
            .setFailoverBudget(budget.setPrimaryUp(false).setDelayLeftMillis(6500))
            .build();
    assertThat(
            ExplainText.format(
                held,
                Diagnostics.addTo(
                    Answers.withManager(cluster.setFailoverBudget(budget).build()), 0),
                false,
                TerminalCapabilities.PLAIN))
        .anyMatch(l -> l.contains("a standby takes over in 7 s at the latest"))
        .anyMatch(l -> l.endsWith("primacy resume orders"));
  }

  @Test
  void beforeTheFirstCommitTheNewPrimaryIsNamedAndThePageSaysWhyWritesWait() {
    ClusterStatus.Builder cluster =
        Answers.cluster().toBuilder().setPhase(Phase.PHASE_PROMOTING).setPrimary("n1");
    cluster
        .getCommitWaitBuilder()
        .setMillis(9000)
        .addMissing(missing("n1", Absence.ABSENCE_CATCHING_UP));

    assertThat(Answers.printStatus(cluster.build()).getFirst())
        .endsWith("primary n2, not confirmed yet");
    assertThat(Answers.listProblems(StatusResponse.newBuilder().addClusters(cluster).build()))
        .anyMatch(l -> l.contains("waiting for 9") && l.contains("n1 is still catching up"));
  }

  @Test
  void aClusterWhosePrimaryIsInTroubleIsNotSteady() {
    for (Verdict verdict : List.of(Verdict.VERDICT_FROZEN, Verdict.VERDICT_AGENT_SILENT)) {
      ClusterStatus cluster = Answers.cluster().toBuilder().setVerdict(verdict).build();
      assertThat(Answers.printStatus(cluster).getFirst()).doesNotContain("steady");
    }
  }

  @Test
  void statusSaysWhatAnAsynchronousClusterMayLose() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster.getDurabilityBuilder().setRequired(0);
    cluster.getPolicyBuilder().setMaxDataLoss(4096);
    assertThat(Answers.printStatus(cluster.build()))
        .contains(
            "  new commits are only on n2, and are lost with it",
            "  a failover is automatic only if it loses up to 4kB of WAL (failover.max_data_loss)");
  }

  @Test
  void aFallbackIsShownUntilItIsUndone() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    assertThat(Answers.printStatus(cluster.build())).noneMatch(line -> line.contains("fallback"));

    cluster.getPolicyBuilder().getSynchronousFallbackBuilder().getAfterBuilder().setSeconds(10);
    assertThat(Answers.printStatus(cluster.build()))
        .containsSequence(
            "  synchronous.fallback is 10s: if standbys are missing for that long, new commits can be lost with the primary",
            "    to undo that: primacy config unset orders synchronous.fallback");
  }

  @Test
  void theHeadlineSaysWhetherWritesWorkInAPauseAndWithoutALeader() {
    ClusterStatus.Builder paused =
        Answers.cluster().toBuilder().addPauses(Pause.getDefaultInstance());
    assertThat(Answers.printStatus(paused.build()).getFirst()).contains("writes work", "paused");
    paused.clearFailoverBudget().setVerdict(Verdict.VERDICT_SHUT_DOWN);
    assertThat(Answers.printStatus(paused.build()).getFirst()).contains("writes fail", "paused");

    StatusResponse.Builder status = Answers.status().toBuilder();
    status.getManagersBuilder(1).setRole(ManagerRole.MANAGER_ROLE_FOLLOWER);
    assertThat(Answers.printStatus(status.build()).getFirst())
        .contains("writes work", "no failover possible");
    status.getClustersBuilder(0).getCommitWaitBuilder().setMillis(9000);
    assertThat(Answers.printStatus(status.build()).getFirst())
        .contains("writes hang", "no failover possible");
  }

  @Test
  void explainDoesNotSayThatThereIsNothingToDoWhileWritesHang() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster.getCommitWaitBuilder().setMillis(20_200);
    StatusResponse status = Diagnostics.addTo(Answers.withManager(cluster.build()), 0);
    ExplainResponse answer =
        ExplainResponse.newBuilder().setCluster("orders").setOperation(Answers.failover()).build();

    assertThat(ExplainText.format(answer, status, false, TerminalCapabilities.PLAIN))
        .startsWith("orders: current state", "  now         writes hang; see the problems below")
        .noneMatch(line -> line.contains("nothing to do"));
  }

  @Test
  void theRunbookOfAnOutageComesFirst() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status.getClustersBuilder(0).getCommitWaitBuilder().setMillis(20_200);

    assertThat(
            DiagnosticText.formatRunbooks(Diagnostics.listAll(Diagnostics.addTo(status.build(), 0)))
                .orElseThrow())
        .contains(": writes.md#commits-wait, ");
  }

  @Test
  void statusSaysWhichSettingsDifferAndWhatToType() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster
        .getNodesBuilder(1)
        .getDetailsBuilder()
        .addFindings(
            ServerFinding.newBuilder()
                .setKind(ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING)
                .setName("shared_buffers")
                .setValue("32MB")
                .setOther("64MB"))
        .addFindings(
            ServerFinding.newBuilder()
                .setKind(ServerFindingKind.SERVER_FINDING_KIND_OVERRIDDEN)
                .setName("work_mem")
                .setValue("1GB")
                .setOther("64MB")
                .setCause("ALTER SYSTEM"));
    assertThat(Answers.printStatus(cluster.build()))
        .contains(
            "  n2: shared_buffers is 32MB, and will be 64MB after a restart of PostgreSQL; type: primacy"
                + " restart orders --node n2",
            "  n2: ALTER SYSTEM sets work_mem to 1GB, but Primacy's configuration says 64MB",
            "    to use Primacy's value, run there: alter system reset work_mem; select pg_reload_conf()");
  }

  @Test
  void statusSaysHowFarARebuildIs() {
    ClusterStatus.Builder cluster = Answers.cluster().toBuilder();
    cluster
        .getNodesBuilder(2)
        .setState(NODE_STATE_REBUILDING)
        .setRebuild(RebuildReason.REBUILD_REASON_DIVERGED);
    assertThat(Answers.printStatus(cluster.build()))
        .contains("  n3 needs a rewind or a clone: diverged");
    cluster
        .getNodesBuilder(2)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_BEING_REBUILT)
        .getDetailsBuilder()
        .getRejoinBuilder()
        .setStep(RejoinStep.REJOIN_STEP_REWINDING)
        .getProgressBuilder()
        .setMethod("replaying WAL")
        .setMillisLeft(90_000)
        .setDoneBytes(34L << 20)
        .setTotalBytes(512L << 20);
    assertThat(String.join("\n", Answers.printStatus(cluster.build())))
        .contains(
            "n3 is being rewound: diverged",
            "it is being rewound, replaying WAL, 34 MB of 512 MB (6%), about 1 min 30 s left")
        .containsPattern("n3 .* rewinding .* rejoining")
        .doesNotContain("rebuil", "replaced");
  }

  @Test
  void statusOfNothingSaysHowToBegin() {
    assertThat(Answers.printStatus(StatusResponse.getDefaultInstance()).getFirst())
        .isEqualTo("no cluster yet; to create one: primacy cluster create NAME");
  }

  @Test
  void coloursAreWrittenOnlyWhereTheyAreTaken() {
    String plain = String.join("\n", Answers.printStatus(Answers.status()));
    String painted =
        String.join(
            "\n",
            StatusText.format(
                Diagnostics.addTo(Answers.status(), 0), new TerminalCapabilities(true, true)));
    assertThat(plain).doesNotContain("\033").isASCII();
    assertThat(painted).contains("\033[32mhealthy\033[0m").contains("–");
    assertThat(painted.replaceAll("\033\\[[0-9;]*m", "").replace('–', '-')).isEqualTo(plain);
  }

  private static List<String> lines(String text) {
    return text.lines().toList();
  }

  @Test
  void aNodePromotedByHandRunsAndASilentHostMayBeDown() {
    ClusterStatus.Builder cluster =
        Answers.cluster().toBuilder().addPauses(Pause.getDefaultInstance());
    cluster
        .getNodesBuilder(0)
        .setState(NODE_STATE_UNEXPECTED_PRIMARY)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING);
    cluster
        .getNodesBuilder(2)
        .setVerdict(Verdict.VERDICT_SUSPECTED)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_AGENT_SILENT);
    assertThat(String.join("\n", Answers.printStatus(cluster.build())))
        .contains("it runs as a primary", "resume orders --dry-run", "its host may be down")
        .doesNotContain("not running");
  }

  @Test
  void theAdviceFitsTheReasonForTooFewStandbys() {
    ClusterStatus.Builder cluster =
        Answers.cluster().toBuilder()
            .setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE);
    cluster.getDurabilityBuilder().setRequired(2);
    assertThat(describeBlocker(cluster))
        .contains("lower synchronous.standbys")
        .endsWith("synchronous.fallback=10s");
    cluster
        .getNodesBuilder(2)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_BEING_REBUILT);
    assertThat(describeBlocker(cluster)).endsWith("bring n3 back as a standby");
    cluster.addPausesBuilder().setNode("n3");
    assertThat(describeBlocker(cluster)).endsWith("resume orders --node n3");
  }

  @Test
  void checkSaysWhyTheLossOfThePrimarysHostWouldGetNoFailover() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    ClusterStatus.Builder cluster = status.getClustersBuilder(0).setFailoverPossible(false);
    cluster.setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_NO_FENCE);
    cluster
        .getPolicyBuilder()
        .setSynchronousStandbys(0)
        .setFence(AcceptedFence.ACCEPTED_FENCE_COMMAND);
    assertThat(problems(status))
        .contains("nothing would fence the primary", "set orders failover.fence=lease");

    cluster.setFailoverBlocker(FailoverBlocker.FAILOVER_BLOCKER_LOSS_ABOVE_LIMIT);
    assertThat(problems(status)).contains("too far behind", "failover.max_lag_last_seen=SIZE");
    cluster.getPolicyBuilder().setMaxDataLoss(1);
    assertThat(problems(status)).contains("unset orders failover.max_data_loss");

    cluster.setFailoverPossible(true);
    status.getManagersBuilder(2).setRole(ManagerRole.MANAGER_ROLE_FOLLOWER);
    status.getManagersBuilder(0).setAddress("n2.example:7400");
    assertThat(problems(status)).doesNotContain("too few managers");
    status.getManagersBuilder(1).setAddress("n2.example:7410");
    assertThat(problems(status)).contains("too few managers run elsewhere");
  }

  private static String problems(StatusResponse.Builder status) {
    return String.join("\n", Answers.listProblems(status.build()));
  }

  private static String describeBlocker(ClusterStatus.Builder cluster) {
    return Answers.printCheck(Answers.withManager(cluster.setFailoverPossible(false).build()))
        .stream()
        .filter(line -> line.contains("fails now"))
        .findFirst()
        .orElseThrow();
  }
}
