package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_RUNNING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NOT_INSPECTED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_CANNOT_PAUSE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.WriteGapDiagnostics;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the warnings before a switchover, and that an order does not wait for them. */
final class SwitchoverHandlerTest {

  private static final ServerActivity BACKUP = ServerActivity.newBuilder().setBackups(1).build();

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final List<NodeId> asked = new ArrayList<>();
  private List<Optional<ServerActivity>> found =
      List.of(Optional.of(BACKUP), Optional.of(ServerActivity.getDefaultInstance()));

  private final List<String> prewarmed = new ArrayList<>();
  private List<Diagnostic> poolers = List.of();
  private Answer connection = Answer.ANSWERED;
  private Map<NodeId, ServerDetails> details = Map.of();

  private final SwitchoverHandler desk =
      new SwitchoverHandler(
          FakeLog.applyingTo(cluster),
          (_, nodes) -> {
            asked.addAll(nodes);
            return found.stream()
                .map(one ->
                    one.map(ActivityFound.newBuilder()::setFound)
                        .orElseGet(ActivityFound::newBuilder)
                        .build())
                .toList();
          },
          _ -> details,
          (_, standby, node, _) ->
              cluster.given(v -> v.asked(node.name(), standby.name(), connection)),
          (_, standby, number) -> prewarmed.add(standby + " " + number),
          _ -> poolers);

  private SwitchoverResponse request(boolean dryRun) {
    return desk.handle(
        SwitchoverRequest.newBuilder()
            .setCluster("orders")
            .setTo("b")
            .setDryRun(dryRun)
            .setRequestedBy("ada")
            .build());
  }

  @Test
  void aDryRunTellsWhatTheMoveCosts() {
    SwitchoverResponse answer = request(true);
    assertThat(answer.getWarningsList())
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsExactly(BACKUP_RUNNING);
    assertThat(answer.getOperation()).isZero();
    assertThat(asked).containsExactly(new NodeId("a"), new NodeId("b"));
  }

  @Test
  void aDryRunPromisesNoTimeIfANodeHasNotAnswered() {
    assertThat(WriteGapDiagnostics.formatDuration(request(true).getWriteGap()))
        .isEqualTo("about 1 s");

    found = List.of(Optional.of(BACKUP), Optional.empty());
    assertThat(WriteGapDiagnostics.formatDuration(request(true).getWriteGap()))
        .isEqualTo("an unknown time");
  }

  @Test
  void aDryRunWarnsOnceOfARebuildThatWouldBeginAgain() {
    found = List.of(Optional.of(BACKUP.toBuilder().setClones(1).build()));
    assertThat(request(true).getWarningsList()).as("a clone of another site").hasSize(1);

    cluster
        .withNode("d", new ObservedServer.Absent())
        .apply(
            new ReplicatedCommand.OrderRebuild(
                new NodeId("d"), RebuildReason.NO_DATA, RebuildJustification.REINIT));
    assertThat(request(true).getWarningsList())
        .singleElement()
        .satisfies(warning -> assertThat(warning.getMessage()).contains("rewound or cloned"));

    found = List.of(Optional.of(BACKUP));
    assertThat(request(true).getWarningsList()).as("a rewind and a real backup").hasSize(2);
  }

  @Test
  void aWarningBlocksNothingAndARequestWaitsForNoAnswer() {
    assertThat(request(false).getOperation()).isPositive();
    assertThat(asked).isEmpty();
  }

  @Test
  void aSwitchoverThatIsPreparedStillTellsItsCostsAndCanBeCancelled() {
    long operation = request(false).getOperation();
    assertThat(request(true).getWarningsList()).anyMatch(BACKUP_RUNNING::matches);
    var cancel = SwitchoverRequest.newBuilder().setCluster("orders");
    desk.handle(cancel.setCancel(operation + 1).build());
    desk.handle(cancel.setCancel(operation).setDryRun(true).build());
    assertThat(request(true).getOperation()).isEqualTo(operation);
    desk.handle(cancel.setDryRun(false).build());
    assertThat(request(true).getOperation()).isZero();
  }

  @Test
  void aTargetToWhichOthersCannotConnectIsRefused() {
    connection = Answer.TIMED_OUT;
    SwitchoverResponse answer = request(false);
    assertThat(answer.getOperation()).isZero();
    assertThat(answer.getFindingsList())
        .filteredOn(finding -> !finding.getPassed())
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.getCheck()).isEqualTo(SwitchoverCheck.SWITCHOVER_CHECK_TARGET_REACHED);
          assertThat(finding.getFound()).startsWith("a, c cannot connect to its PostgreSQL");
        });
  }

  @Test
  void aTargetWhoseCertificateAStandbyRefusesIsRefused() {
    var finding =
        ServerFinding.newBuilder()
            .setKind(ServerFindingKind.SERVER_FINDING_KIND_UNVERIFIED_SERVER)
            .setName("b");
    details = Map.of(new NodeId("c"), ServerDetails.newBuilder().addFindings(finding).build());
    assertThat(request(false).getOperation()).isZero();
  }

  @Test
  void aLogicalSlotIsLostOnlyOnRequest() {
    cluster.facts("a", f -> f.failoverSlots("cdc")).facts("c", f -> f.failoverSlots("cdc"));
    var any = SwitchoverRequest.newBuilder().setCluster("orders").setRequestedBy("ada");

    assertThat(request(false).getOperation()).isZero();
    assertThat(desk.handle(any.setDryRun(true).build()).getTo()).isEqualTo("c");
    assertThat(
            desk.handle(any.setDryRun(false).setTo("b").setLoseSlots(true).build()).getOperation())
        .isPositive();
  }

  @Test
  void anUnfitTargetMustBeNamedUnlessTheHostShutsDown() {
    var any =
        SwitchoverRequest.newBuilder().setCluster("orders").setRequestedBy("ada").setDryRun(true);
    cluster.facts("b", f -> f.defects("collation_mismatch=shop"));
    assertThat(desk.handle(any.build()).getTo()).isEqualTo("c");
    assertThat(request(true).getFindingsList()).allMatch(SwitchoverFinding::getPassed);
    assertThat(request(true).getWarningsList()).anyMatch(w -> w.getRemedy().endsWith("cure shop"));

    cluster.primary(p -> p.noWalsender(cluster.grant("c").applicationName()));
    assertThat(desk.handle(any.build()).getTo()).as("c is about to stream").isEqualTo("c");

    cluster.silent("c", 60_000);
    assertThat(desk.handle(any.setDryRun(false).build()).getFindingsList())
        .anyMatch(f -> f.getNeedsOperator() && f.getFound().endsWith("--to b"));
    assertThat(desk.handle(any.setRequestedBy(Switchover.BY_SHUTDOWN + "a").build()).getOperation())
        .isPositive();
  }

  @Test
  void aPrimaryThatCannotRestartStaysIfCommitsWouldNeedIt() {
    cluster.facts("a", f -> f.defects("cannot_restart"));
    assertThat(request(true).getFindingsList()).allMatch(SwitchoverFinding::getPassed);
    cluster.silent("c", 60_000);
    assertThat(obstacle().getFound()).contains("would not start again");
  }

  @Test
  void aDelayedStandbyIsChosenOnlyWithAWarning() {
    cluster.sees("b", StandbyBuilder.aStandby().delayed().build()).silent("c", 60_000);

    var plan =
        desk.handle(
            SwitchoverRequest.newBuilder()
                .setCluster("orders")
                .setRequestedBy("ada")
                .setDryRun(true)
                .build());

    assertThat(plan.getTo()).isEqualTo("b");
    assertThat(plan.getWarningsList()).anyMatch(DiagnosticCode.TARGET_DELAYED::matches);
  }

  @Test
  void aSilentNodeCausesAWarning() {
    found = List.of(Optional.empty(), Optional.empty());
    assertThat(request(true).getWarningsList())
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsExactly(NOT_INSPECTED, NOT_INSPECTED);
  }

  @Test
  void aPoolerWarnsOnlyOfTheTargetThatItCannotReach() {
    poolers =
        List.of(
            DiagnosticCode.POOLER_NODE_UNREACHABLE.createFor("b", "lacks b", ""),
            DiagnosticCode.POOLER_NODE_UNREACHABLE.createFor("c", "lacks c", ""));
    assertThat(request(true).getWarningsList())
        .extracting(Diagnostic::getMessage)
        .contains("lacks b")
        .doesNotContain("lacks c");
  }

  @Test
  void aPoolerThatCannotPauseIsAnObstacleButNotForAShutdown() {
    poolers = List.of(POOLER_CANNOT_PAUSE.create("no login", "log in"));
    assertThat(obstacle().getFound()).isEqualTo("no login");
    var shutdown =
        SwitchoverRequest.newBuilder()
            .setCluster("orders")
            .setRequestedBy(Switchover.BY_SHUTDOWN + "a");
    assertThat(desk.handle(shutdown.build()).getOperation()).isPositive();
  }

  @Test
  void aSwitchoverToAnotherNodeIsAnObstacle() {
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(new NodeId("a"), new NodeId("c"), "bob")));
    assertThat(obstacle().getCheck())
        .isEqualTo(SwitchoverCheck.SWITCHOVER_CHECK_NOTHING_ELSE_UNDER_WAY);
  }

  @Test
  void prewarmingBeginsNoOperationSoAShutdownDoesNotWaitForIt() {
    var cache = CacheStatus.newBuilder().setRequest(4).setWarming(true);
    details = Map.of(new NodeId("b"), ServerDetails.newBuilder().setCache(cache).build());
    var toB = SwitchoverRequest.newBuilder().setCluster("orders").setTo("b");
    SwitchoverResponse answer = desk.handle(toB.clone().setPrewarm(true).build());
    assertThat(answer.getOperation()).isZero();
    assertThat(answer.getPrewarmRequest()).isEqualTo(5);
    assertThat(desk.handle(toB.setRequestedBy(Switchover.BY_SHUTDOWN + "a").build()).getOperation())
        .isPositive();
    assertThat(prewarmed).containsExactly("b 5");
  }

  @Test
  void aDegradedPrimaryDoesNotWaitForPrewarming() {
    var cache = CacheStatus.newBuilder().setWarming(true);
    details = Map.of(new NodeId("b"), ServerDetails.newBuilder().setCache(cache).build());
    cluster.facts("a", f -> f.volume(900, 30));
    var toB = SwitchoverRequest.newBuilder().setCluster("orders").setTo("b").setPrewarm(true);
    assertThat(desk.handle(toB.build()).getOperation()).isPositive();
    assertThat(prewarmed).isEmpty();
  }

  @Test
  void aTargetThatDoesNotPrewarmIsNotWaitedFor() {
    var any = SwitchoverRequest.newBuilder().setCluster("orders").setPrewarm(true);
    assertThat(desk.handle(any.build()).getOperation()).isPositive();
  }

  @Test
  void onlyAnOperatorEndsADuplicate() {
    cluster.silent("b", 5000);
    assertThat(obstacle().getNeedsOperator()).isFalse();
    cluster.duplicate("b");
    assertThat(obstacle().getNeedsOperator()).isTrue();
  }

  /** Returns the first obstacle, which a dry run and a request must both find. */
  private SwitchoverFinding obstacle() {
    List<SwitchoverFinding> findings = request(true).getFindingsList();
    assertThat(request(false).getFindingsList()).isEqualTo(findings);
    return findings.stream().filter(f -> !f.getPassed()).findFirst().orElseThrow();
  }
}
