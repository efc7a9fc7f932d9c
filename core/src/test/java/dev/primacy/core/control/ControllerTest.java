package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.control.ControllerOutput.Ask;
import dev.primacy.core.control.ControllerOutput.Judged;
import dev.primacy.core.control.ControllerOutput.ProbeNow;
import dev.primacy.core.control.ControllerOutput.Propose;
import dev.primacy.core.control.ControllerOutput.Prove;
import dev.primacy.core.control.ControllerOutput.Send;
import dev.primacy.core.control.ControllerOutput.Waiting;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

final class ControllerTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
  private MonoTime now = new MonoTime(5_000_000_000L);

  // Proposals.

  @Test
  void decidesNothingWithoutLeadership() {
    crash();
    List<ControllerOutput> outputs = reportAll();
    assertThat(outputs).hasOnlyElementsOfTypes(Judged.class, ProbeNow.class);
    assertThat(outputs).hasAtLeastOneElementOfType(Judged.class);
  }

  @Test
  void aLeaderProposesForTheRevisionThatItSaw() {
    lead(7);
    crash();
    assertThat(of(Propose.class, reportAll()))
        .singleElement()
        .satisfies(p -> {
          assertThat(p.basis()).isEqualTo(cluster.state().revision());
          assertThat(p.command()).isInstanceOf(ReplicatedCommand.BeginEpoch.class);
        });
  }

  @Test
  void proposesNothingMoreWhileAProposalIsInFlight() {
    lead(7);
    crash();
    assertThat(of(Propose.class, reportAll())).hasSize(1);
    assertThat(of(Propose.class, reportAll())).isEmpty();
    assertThat(of(Propose.class, tick(50))).isEmpty();
  }

  @Test
  void proposesAgainWhenTheProposalCameToNothing() {
    lead(7);
    crash();
    reportAll();
    assertThat(of(Propose.class, on(new ControllerInput.ProposalEnded()))).hasSize(1);
  }

  @Test
  void goesOnWithWhateverWasCommittedMeanwhile() {
    reportAll();
    proven(lead(7));
    crash();
    reportAll();
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    assertThat(of(Propose.class, on(new ControllerInput.ProposalEnded())))
        .as("epoch 2 has begun, and nobody is detached yet")
        .isEmpty();
    cluster.candidate("b", "1:100").candidate("c", "1:100");
    assertThat(of(Propose.class, reportAll()))
        .extracting(Propose::command)
        .singleElement()
        .isInstanceOf(ReplicatedCommand.Choose.class);
  }

  @Test
  void aNewLeaderContinuesWhereTheLogStands() {
    cluster.begin().candidate("b", "1:100").candidate("c", "1:90").silent("a", 60_000);
    controller = new Controller(cluster.state(), 3, new TreeMap<>());
    report("b");
    report("c");
    assertThat(of(Propose.class, lead(8))).as("b's agent may have just begun").isEmpty();
    assertThat(of(Propose.class, on(new ControllerInput.Proven(1))))
        .extracting(Propose::command)
        .singleElement()
        .isInstanceOf(ReplicatedCommand.Choose.class);
  }

  /** An operator has since recovered the cluster on other managers, which decide now. */
  @Test
  void managersThatWereReplacedOrderNothingAnyMore() {
    lead(7);
    assertThat(of(Send.class, reportAll())).isNotEmpty();
    cluster.memory("b", m -> m.generation(1));
    assertThat(of(Waiting.class, reportAll())).contains(new Waiting(NoActionReason.SUPERSEDED));
    crash();
    assertThat(reportAll()).doesNotHaveAnyElementsOfTypes(Propose.class, Send.class);
  }

  @Test
  void aSwitchoverOutlastsALongCheckpointWhileItsTargetRuns() {
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(new NodeId("a"), new NodeId("b"), "an operator")));
    cluster.facts("a", f -> f.checkpoint(LocalFacts.CheckpointStage.WRITING));
    controller = new Controller(cluster.state(), 3, new TreeMap<>());
    reportAll();
    proven(lead(7));
    assertThat(collectProposals(300)).isEmpty();
    cluster.facts("a", f -> f.checkpoint(LocalFacts.CheckpointStage.NONE));
    assertThat(collectProposals(50)).as("without progress").isEmpty();
    cluster.facts("a", f -> f.checkpoint(LocalFacts.CheckpointStage.WRITING));

    cluster.sees("b", new ObservedServer.Down(false));
    assertThat(collectProposals(11))
        .hasAtLeastOneElementOfType(ReplicatedCommand.CancelSwitchover.class);
  }

  @Test
  void aSlotThatAppearsDuringThePreparationCancelsTheSwitchover() {
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(
                new NodeId("a"),
                new NodeId("b"),
                "an operator",
                OptionalLong.empty(),
                true,
                Optional.empty())));
    cluster.facts("a", f -> f.failoverSlots("cdc"));
    controller = new Controller(cluster.state(), 3, new TreeMap<>());
    reportAll();
    proven(lead(7));
    assertThat(collectProposals(61))
        .contains(
            new ReplicatedCommand.CancelSwitchover(
                OperationProblem.of(OperationProblem.Kind.TARGET_LACKS_SLOTS)));
  }

  private List<ReplicatedCommand> collectProposals(int seconds) {
    List<ControllerOutput> outputs = new ArrayList<>();
    for (int i = 0; i < 2 * seconds; i++) {
      outputs.addAll(tick(500));
      outputs.addAll(reportAll());
      outputs.addAll(on(new ControllerInput.ProposalEnded()));
    }
    return of(Propose.class, outputs).stream().map(Propose::command).toList();
  }

  @Test
  void aFormerLeaderSendsNothing() {
    lead(7);
    crash();
    on(new ControllerInput.LeadershipLost());
    assertThat(reportAll()).hasOnlyElementsOfTypes(Judged.class, ProbeNow.class);
    assertThat(tick(1000)).doesNotHaveAnyElementsOfTypes(Propose.class, Send.class, Prove.class);
  }

  @Test
  void saysWhyNothingIsDoneWhenThatChanges() {
    lead(7);
    assertThat(of(Waiting.class, reportAll())).contains(new Waiting(NoActionReason.NOTHING_TO_DO));
    assertThat(of(Waiting.class, reportAll())).isEmpty();
  }

  // Confirmations of leadership.

  @Test
  void provesLeadershipForEachNewIncarnation() {
    lead(7);
    long ticket = of(Prove.class, report("b")).getFirst().ticket();
    List<Send> sent = of(Send.class, on(new ControllerInput.Proven(ticket)));
    assertThat(sent)
        .singleElement()
        .satisfies(s -> {
          assertThat(s.node()).isEqualTo(Texts.node("b"));
          assertThat(s.order().provenFor()).hasValue(new Incarnation(1, 1));
        });
  }

  @Test
  void aProofDoesNotCoverALaterIncarnation() {
    lead(7);
    long ticket = of(Prove.class, report("b")).getFirst().ticket();
    cluster.facts("b", f -> f.incarnation(2));
    report("b");
    List<ControllerOutput> outputs = on(new ControllerInput.Proven(ticket));
    assertThat(of(Send.class, outputs))
        .noneMatch(s -> s.order().provenFor().equals(Optional.of(new Incarnation(1, 2))));
    assertThat(of(Prove.class, outputs)).as("asked again, for the new incarnation").hasSize(1);
  }

  @Test
  void provesLeadershipOnceForManyIncarnations() {
    lead(7);
    long ticket = of(Prove.class, report("a")).getFirst().ticket();
    assertThat(of(Prove.class, report("b"))).isEmpty();
    assertThat(of(Prove.class, report("c"))).isEmpty();
    long second = of(Prove.class, on(new ControllerInput.Proven(ticket))).getFirst().ticket();
    assertThat(of(Prove.class, on(new ControllerInput.Proven(second)))).isEmpty();
    assertThat(of(Prove.class, reportAll())).isEmpty();
  }

  @Test
  void asksAgainWhenTheProofCouldNotBeHad() {
    lead(7);
    long ticket = of(Prove.class, report("b")).getFirst().ticket();
    assertThat(of(Prove.class, on(new ControllerInput.Unproven(ticket)))).hasSize(1);
  }

  @Test
  void aProofOfAnEarlierLeadershipIsNone() {
    lead(7);
    long ticket = of(Prove.class, report("b")).getFirst().ticket();
    on(new ControllerInput.LeadershipLost());
    lead(9);
    assertThat(of(Send.class, on(new ControllerInput.Proven(ticket))))
        .allMatch(s -> s.order().provenFor().isEmpty());
  }

  // Orders.

  @Test
  void anOrderCarriesEpochTermAndRevision() {
    lead(7);
    assertThat(of(Send.class, report("b")))
        .singleElement()
        .satisfies(s -> {
          assertThat(s.order().stamp())
              .isEqualTo(new OrderStamp(new Epoch(1), 7, cluster.state().revision()));
          assertThat(s.order().goal()).isInstanceOf(Goal.BeStandby.class);
        });
  }

  @Test
  void anOrderIsNotRepeatedWithoutAReport() {
    lead(7);
    proven(report("b"));
    assertThat(of(Send.class, tick(50))).isEmpty();
  }

  @Test
  void anOrderIsRepeatedToWhoReportsAndHasNotHeededIt() {
    lead(7);
    proven(report("b"));
    assertThat(of(Send.class, report("b"))).hasSize(1);
  }

  @Test
  void anOrderIsNotRepeatedToWhoHasHeededIt() {
    lead(7);
    proven(report("b"));
    Goal ordered = of(Send.class, report("b")).getFirst().order().goal();
    cluster.memory("b", m -> m.accepted(1, 7, cluster.state().revision()).goal(ordered));
    assertThat(of(Send.class, report("b"))).isEmpty();
  }

  /** Two goals can follow from the same log, so their orders have the same stamp. */
  @Test
  void anOrderIsRepeatedIfAnEarlierOneWithTheSameStampArrivedLater() {
    lead(7);
    proven(report("b"));
    cluster.memory("b", m -> m.accepted(1, 7, cluster.state().revision()).goal(new Goal.Stopped()));
    assertThat(of(Send.class, report("b"))).hasSize(1);
  }

  @Test
  void anOrderIsSentAgainOverANewStream() {
    lead(7);
    proven(report("b"));
    cluster.memory("b", m -> m.accepted(1, 7, cluster.state().revision()));
    on(new ControllerInput.Connection(Texts.node("b"), false, false));
    on(new ControllerInput.Connection(Texts.node("b"), true, false));
    assertThat(of(Send.class, report("b"))).hasSize(1);
  }

  @Test
  void aNewTermMakesEveryOrderNew() {
    lead(7);
    reportAll();
    on(new ControllerInput.LeadershipLost());
    assertThat(of(Send.class, lead(9))).hasSize(3).allMatch(s -> s.order().stamp().term() == 9);
  }

  // Suspicion.

  @Test
  void everyManagerProbesASuspectAtOnceAndGoesOn() {
    reportAll();
    assertThat(of(ProbeNow.class, tick(600))).isEmpty();
    assertThat(of(ProbeNow.class, tick(1))).containsExactly(new ProbeNow(Texts.node("a")));
    assertThat(of(ProbeNow.class, tick(199))).as("not too often").isEmpty();
    assertThat(of(ProbeNow.class, tick(1))).hasSize(1);
    assertThat(of(ProbeNow.class, report("a"))).as("it is back").isEmpty();
    assertThat(of(ProbeNow.class, tick(200))).isEmpty();
  }

  @Test
  void anExitThatTheAgentReportsNeedsNoWitnessAtFirst() {
    reportAll();
    crash();
    assertThat(report("a")).doesNotHaveAnyElementsOfTypes(ProbeNow.class, Ask.class);
    assertThat(tick(199)).doesNotHaveAnyElementsOfTypes(ProbeNow.class, Ask.class);
    assertThat(of(ProbeNow.class, tick(1)))
        .as("a leader that does not hear the agent needs the others")
        .hasSize(1);
  }

  @Test
  void theStandbysThatAreHeardAreAskedToo() {
    reportAll();
    assertThat(of(Ask.class, tick(600))).isEmpty();
    report("b");
    assertThat(of(Ask.class, tick(601)))
        .as("c was not heard for 1.2 s")
        .containsExactly(new Ask(Texts.node("b"), Texts.node("a")));
    on(new ControllerInput.Asked(Texts.node("a"), Texts.node("b"), ProbeResult.Answer.ANSWERED));
    assertThat(controller.buildView(now).judgement().verdict()).isEqualTo(Verdict.CUT_OFF);
  }

  @Test
  void saysItsVerdictWhenThatChanges() {
    assertThat(of(Judged.class, reportAll()))
        .extracting(j -> j.judgement().verdict().name())
        .contains("HEALTHY");
    assertThat(of(Judged.class, reportAll())).isEmpty();
    assertThat(of(Judged.class, tick(1201)))
        .extracting(j -> j.judgement().verdict().name())
        .containsExactly("SUSPECTED");
  }

  // Observations that are not in the log.

  @Test
  void whatWasMissingInOneOperationIsNotMissingInTheNext() {
    cluster.primary(p -> p.noWalsender("c_3"));
    reportAll();
    assertThat(controller.buildView(now).syncReplication().missingSince())
        .containsKey(cluster.grant("c"));
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    assertThat(controller.buildView(now).syncReplication().missingSince()).isEmpty();
  }

  @Test
  void whoStreamsIsNotMissingAnyMore() {
    cluster.primary(p -> p.noWalsender("c_3"));
    reportAll();
    cluster.primary(p -> p.walsender("c_3", 100));
    reportAll();
    assertThat(controller.buildView(now).syncReplication().missingSince()).isEmpty();
  }

  @Test
  void aStandbyThatRepliesOutsideTheRuleIsNotMissingAnyMore() {
    cluster.primary(p -> p.noWalsender("c_3"));
    reportAll();
    on(new ControllerInput.Committed(cluster.pendingRule(1, "b").state()));
    cluster.primary(p -> p.walsender("c_3", 100));
    reportAll();
    assertThat(controller.buildView(now).syncReplication().missingSince()).isEmpty();
  }

  @Test
  void aRuleRunsShortWhenFewerStreamThanItRequires() {
    cluster.primary(p -> p.noWalsender("c_3"));
    reportAll();
    assertThat(controller.buildView(now).syncReplication().shortSince()).isEmpty();
    cluster.primary(p -> p.noWalsender("b_2"));
    reportAll();
    assertThat(controller.buildView(now).syncReplication().shortSince()).hasValue(now);
  }

  @Test
  void marksThePhasesOfAFailoverAfterTheSuspicion() {
    lead(7);
    crash();
    reportAll();
    now = new MonoTime(now.nanos() + 30_000_000);
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    assertThat(controller.buildView(now).operationProgress().phaseTimes())
        .extracting(m -> m.phase() + " " + m.millis())
        .containsExactly("SUSPECTED 0", "BEGUN 30");
  }

  @Test
  void aClusterThatIsNotFoundedSuspectsNobody() {
    controller = new Controller(aCluster(Policy.ASYNC).state(), 3, new TreeMap<>());
    assertThat(tick(10_000)).isEmpty();
  }

  /** A manager that was cut off from the primary's agent gets its old reports first. */
  @Test
  void aReportThatMayBeOlderThanThePromotionBeginsNoFailover() {
    lead(7);
    report("b");
    report("c");
    cluster.sees("a", new ObservedServer.Down(false)).memory("a", m -> m.accepted(1, 1, 3));
    assertThat(report("a")).noneMatch(Propose.class::isInstance);

    cluster.memory("a", m -> m.accepted(1, 7, cluster.state().revision()));
    assertThat(report("a"))
        .as("its agent has answered an order")
        .anyMatch(Propose.class::isInstance);
  }

  private void crash() {
    report("a");
    cluster.sees("a", new ObservedServer.Down(false));
  }

  private List<ControllerOutput> lead(long term) {
    return on(new ControllerInput.LeadershipGained(term));
  }

  private void proven(List<ControllerOutput> outputs) {
    of(Prove.class, outputs).forEach(prove -> on(new ControllerInput.Proven(prove.ticket())));
  }

  private List<ControllerOutput> report(String name) {
    return on(new ControllerInput.Reported(cluster.observationsByNode().report(name)));
  }

  private List<ControllerOutput> reportAll() {
    return List.of("a", "b", "c").stream().flatMap(name -> report(name).stream()).toList();
  }

  private List<ControllerOutput> tick(long millis) {
    now = new MonoTime(now.nanos() + millis * 1_000_000);
    return on(new ControllerInput.Tick());
  }

  private List<ControllerOutput> on(ControllerInput input) {
    return controller.handle(input, now);
  }

  private static <T extends ControllerOutput> List<T> of(
      Class<T> type, List<ControllerOutput> outputs) {
    return outputs.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** The group of managers has grown, so more of them must find the primary gone. */
  @Nested
  final class GrownManagerGroup {

    private static final MonoTime START = new MonoTime(5_000_000_000L);
    private static final MonoTime LATER = new MonoTime(9_000_000_000L);

    private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    private final Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());

    @Test
    void twoOfThreeAreAMajorityButNotTwoOfFive() {
      controller.handle(
          new ControllerInput.Reported(cluster.observationsByNode().report("a")), START);
      controller.handle(new ControllerInput.Tick(), LATER);
      refused("m1");
      refused("m2");
      assertThat(verdict()).isNotEqualTo(Verdict.SUSPECTED);

      controller.handle(new ControllerInput.ManagersCounted(5), LATER);
      assertThat(verdict()).isEqualTo(Verdict.SUSPECTED);

      refused("m4");
      assertThat(verdict()).isNotEqualTo(Verdict.SUSPECTED);
    }

    private void refused(String manager) {
      ProbeResult probe =
          new ProbeResult(new ManagerId(manager), ProbeResult.Answer.REFUSED, LATER);
      controller.handle(new ControllerInput.Probed(Texts.node("a"), probe), LATER);
    }

    private Verdict verdict() {
      return controller.buildView(LATER).judgement().verdict();
    }
  }

  /**
   * An agent has promised more to other managers than these can order, and loses its state file.
   */
  @Nested
  final class NewEnrolment {
    private static final MonoTime NOW = new MonoTime(0);

    private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    private final Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
    private final long revision = cluster.state().revision();

    @BeforeEach
    void promiseToOtherManagers() {
      cluster.memory("b", m -> m.generation(1));
      report();
      cluster.memory("b", m -> m.generation(0).goal(new Goal.Enrol(9)));
    }

    @Test
    void itsNodeDoesNotCountAsRestoredOnceItHasEnrolled() {
      cluster.memory("b", m -> m.accepted(1, 1, revision).enrolmentIndex(revision));
      report();
      assertThat(isRestored()).isFalse();

      cluster.memory("b", m -> m.accepted(1, 1, revision + 1).goal(new Goal.Detached()));
      report();
      assertThat(isRestored()).isFalse();
    }

    @Test
    void aCopyFromAnEarlierEnrolmentStillDoes() {
      cluster.memory("b", m -> m.accepted(1, 1, revision - 1).enrolmentIndex(revision - 1));
      report();
      assertThat(isRestored()).isTrue();
    }

    @Test
    void soDoesAnEnrolmentInAnotherEpoch() {
      cluster.memory("b", m -> m.accepted(0, 1, revision).enrolmentIndex(revision));
      report();
      assertThat(isRestored()).isTrue();
    }

    private void report() {
      var _ =
          controller.handle(
              new ControllerInput.Reported(cluster.observationsByNode().report("b")), NOW);
    }

    private boolean isRestored() {
      return controller.buildView(NOW).observations(new NodeId("b")).isRestored();
    }
  }

  /** Virtual machines stall for seconds, and a failover would cost more than the wait. */
  @Nested
  final class DefaultDelay {

    private final ClusterBuilder cluster =
        aCluster(ClusterConfiguration.DEFAULT.policy())
            .withPrimary("a")
            .withStandby("b")
            .withStandby("c");
    private final Controller controller = new Controller(cluster.state(), 1, new TreeMap<>());
    private final List<ControllerOutput> outputs = new ArrayList<>();
    private MonoTime now = new MonoTime(0);

    @BeforeEach
    void leadAHealthyCluster() {
      List.of("a", "b", "c").forEach(this::report);
      handle(new ControllerInput.LeadershipGained(7));
    }

    @Test
    void aStallOfFourSecondsCausesNoFailover() {
      stallPrimary(4_300); // its last report may have come 250 ms before the stall
      report("a");

      assertThat(of(Propose.class, outputs)).isEmpty();
      assertThat(controller.buildView(now).judgement().verdict()).isEqualTo(Verdict.HEALTHY);
    }

    @Test
    void aHostThatStaysSilentIsReplacedAfterFiveSeconds() {
      stallPrimary(5_000);

      assertThatAFailoverBegins();
    }

    @Test
    void aCrashIsHandledAtOnce() {
      cluster.sees("a", new ObservedServer.Down(false));
      report("a");

      assertThatAFailoverBegins();
    }

    private void assertThatAFailoverBegins() {
      assertThat(of(Propose.class, outputs))
          .extracting(Propose::command)
          .singleElement()
          .isInstanceOf(ReplicatedCommand.BeginEpoch.class);
    }

    private void stallPrimary(int millis) {
      NodeId primary = new NodeId("a");
      for (int passed = 0; passed < millis; passed += 100) {
        now = now.plus(Duration.ofMillis(100));
        for (String standby : List.of("b", "c")) {
          report(standby);
          handle(new ControllerInput.Asked(primary, new NodeId(standby), ProbeResult.Answer.MUTE));
        }
        handle(
            new ControllerInput.Probed(
                primary, new ProbeResult(new ManagerId("m1"), ProbeResult.Answer.MUTE, now)));
      }
    }

    private void report(String node) {
      handle(new ControllerInput.Reported(cluster.observationsByNode().report(node)));
    }

    private void handle(ControllerInput input) {
      outputs.addAll(controller.handle(input, now));
    }
  }
}
