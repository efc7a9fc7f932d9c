package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.Policies.withLoss;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.control.ControllerOutput.SwitchOff;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when the leader switches off the host of a, which acknowledges commits alone and writes
 * 1000 bytes a second. Its fence command may take 10 s.
 */
final class FenceAttemptsTest {

  private static final NodeId A = new NodeId("a");
  private static final Policy POLICY = withLoss(Policy.ASYNC, LossPolicy.ofDataLoss(1_000_000));
  private static final Optional<String> CONFIRMED = Optional.empty();

  private ClusterBuilder cluster = aCluster();
  private Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
  private MonoTime now = new MonoTime(5_000_000_000L);
  private final List<ControllerOutput> outputs = new ArrayList<>();

  @Test
  void runsAfterBeginAndCountsOnlyWhenTheHostIsConfirmedOff() {
    silentPrimary(POLICY);
    assertThat(requests()).as("before BEGIN").isEmpty();
    begin();
    assertThat(requests()).hasSize(1);
    assertThat(controller.waiting()).contains(NoActionReason.WAITING_FOR_FENCE_COMMAND);

    end(Optional.of("no answer"));
    pass(9);
    assertThat(controller.waiting()).contains(NoActionReason.FENCE_COMMAND_FAILED);
    assertThat(requests()).hasSize(1);
    pass(1);
    assertThat(requests()).hasSize(2);
    assertThat(choice()).isEmpty();

    end(CONFIRMED);
    assertThat(choice().orElseThrow().fences())
        .containsExactly(new FencingEvidence.HostOff(new Epoch(1), A));
    assertThat(choice().orElseThrow().completeness())
        .singleElement()
        .isInstanceOfSatisfying(
            Completeness.FloorHeld.class,
            held -> assertThat(held.unseenBytes()).as("12 s").hasValue(12_000));
  }

  @Test
  void switchesNothingOffIfTheLossUntilTheTimeoutMayBeTooLarge() {
    silentPrimary(withLoss(Policy.ASYNC, LossPolicy.ofDataLoss(11_999)));
    begin();
    assertThat(requests()).isEmpty();
  }

  /** Otherwise {@code check} promises a failover that the limit on the loss then forbids. */
  @Test
  void theEstimateForAHealthyPrimaryIncludesTheTimeToNoticeItsFailure() {
    silentPrimary(POLICY);
    long atFailure = controller.buildView(now).hostFences().unseenBytes().orElseThrow();
    cluster.primary(p -> p.at("1:3100"));
    report("a");
    assertThat(controller.buildView(now).hostFences().unseenBytes().orElseThrow())
        .isGreaterThanOrEqualTo(atFailure);
  }

  @Test
  void aForcedFailoverDoesNotCountOnIt() {
    silentPrimary(POLICY);
    report("b");
    assertThat(ForcedFailoverPreflight.of(controller.buildView(now), new NodeId("b")).fencing())
        .isEqualTo(ForcedFailoverPreflight.Fencing.NEEDS_STATEMENT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void isTriedOnceWhenALeaseHasExpired(boolean works) {
    silentPrimary(
        withLease(withLoss(Policy.ASYNC, LossPolicy.ofDataLoss(25_000)), LeaseTerms.DEFAULT));
    begin();
    pass(21);
    assertThat(controller.waiting()).contains(NoActionReason.WAITING_FOR_LEASE);
    assertThat(requests()).isEmpty();

    pass(1);
    pass(9);
    assertThat(controller.waiting()).contains(NoActionReason.WAITING_FOR_FENCE_COMMAND);
    assertThat(requests()).hasSize(1);

    end(works ? CONFIRMED : Optional.of("no answer"));
    assertThat(choice().orElseThrow().fences())
        .singleElement()
        .isInstanceOf(works ? FencingEvidence.HostOff.class : FencingEvidence.LeaseExpired.class);
  }

  @Test
  void doesNotWaitForALeaseThatLacksItsWatchdog() {
    silentPrimary(withLease(POLICY, LeaseTerms.DEFAULT.withWatchdogRequired(true)));
    begin();
    assertThat(requests()).hasSize(1);
  }

  @Test
  void leavesAnAgentThatAnswersTimeToStopItsServer() {
    silentPrimary(POLICY);
    cluster.begin().promised("a").memory("a", m -> m.goal(new Goal.Stopped()));
    cluster.sees("a", new ObservedServer.Down(true));
    report("a");
    committed();
    for (int second = 0; second < 10; second++) {
      assertThat(requests()).isEmpty();
      now = now.plus(Duration.ofSeconds(1));
      report("a");
      report("b");
    }
    assertThat(requests()).as("it cannot, as on a hung disk").hasSize(1);
  }

  @Test
  void anAgentWithoutItsDataDirectoryIsNotWaitedForWithoutEnd() {
    silentPrimary(withLoss(Policy.ASYNC, LossPolicy.AUTO));
    cluster.begin().promised("a").sees("a", new ObservedServer.Absent());
    report("a");
    committed();
    for (int second = 0; second < 30; second++) {
      assertThat(requests()).as("its volume may be late").isEmpty();
      now = now.plus(Duration.ofSeconds(1));
      report("a");
      report("b");
    }
    assertThat(requests()).hasSize(1);
  }

  @Test
  void aHostThatWasSwitchedOffIsNotChosenForItsLastReport() {
    silentPrimary(POLICY);
    begin();
    cluster.candidate("a", "1:1200");
    report("a");
    end(CONFIRMED);
    assertThat(choice()).isEmpty();

    pass(3);
    report("a");
    assertThat(choice().orElseThrow().candidate()).as("switched on again").hasToString("a");
  }

  @Test
  void withoutALeaseItNeverRunsInASwitchover() {
    silentPrimary(POLICY);
    NodeId b = new NodeId("b");
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(new Switchover(A, b, "an operator")));
    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));
    cluster.apply(new ReplicatedCommand.BeginSwitchoverEpoch(b, Optional.empty()));
    committed();
    assertThat(controller.waiting()).contains(NoActionReason.OLD_PRIMARY_NOT_FENCED);
    assertThat(requests()).isEmpty();
  }

  @Test
  void aPauseCancelsItAndStartsNoOther() {
    silentPrimary(POLICY);
    begin();
    cluster.paused();
    committed();
    pass(20);
    assertThat(requests()).hasSize(1);
    assertThat(outputs).contains(new ControllerOutput.CancelSwitchOff(requests().getFirst()));
  }

  @Test
  void theResultOfAnEarlierEpochCountsForNothing() {
    silentPrimary(POLICY);
    begin();
    SwitchOff earlier = requests().getFirst();
    begin();
    on(new ControllerInput.SwitchOffEnded(earlier, CONFIRMED));
    assertThat(choice()).isEmpty();
    end(CONFIRMED);
    assertThat(choice()).isPresent();
  }

  @Test
  void aServerThatStillAnswersIsNotOff() {
    silentPrimary(POLICY);
    begin();
    pass(1);
    assertThat(outputs.getLast()).isEqualTo(new ControllerOutput.Ask(new NodeId("b"), A));
    on(
        new ControllerInput.Probed(
            A, new ProbeResult(new ManagerId("m1"), ProbeResult.Answer.ANSWERED, now)));
    end(CONFIRMED);
    assertThat(choice()).isEmpty();
  }

  @Test
  void aPrimaryThatReturnsIsNotReinstatedWhileItsHostMayGoOff() {
    silentPrimary(POLICY);
    begin();
    cluster.promised("a").memory("a", m -> m.goal(new Goal.PromiseOnly()));
    report("a");
    assertThat(choice()).isEmpty();
    end(Optional.of("no answer"));
    assertThat(choice().orElseThrow().candidate()).isEqualTo(A);
  }

  private void silentPrimary(Policy policy) {
    cluster = aCluster(policy).withPrimary("a").withStandby("b");
    controller = new Controller(cluster.state(), 3, new TreeMap<>());
    on(new ControllerInput.FenceCommandsKnown(new TreeMap<>(Map.of(A, Duration.ofSeconds(10)))));
    report("a");
    now = now.plus(Duration.ofSeconds(1));
    cluster.primary(p -> p.at("1:1100"));
    report("a");
    now = now.plus(Duration.ofSeconds(2));
    on(new ControllerInput.LeadershipGained(7));
  }

  private void begin() {
    cluster.begin();
    committed();
  }

  private void committed() {
    on(new ControllerInput.Committed(cluster.state()));
    cluster.candidate("b", "1:1100");
    report("b");
    on(new ControllerInput.ProposalEnded());
  }

  private void pass(long seconds) {
    now = now.plus(Duration.ofSeconds(seconds));
    report("b");
  }

  private void end(Optional<String> failure) {
    on(new ControllerInput.SwitchOffEnded(requests().getLast(), failure));
  }

  private void report(String node) {
    AgentReport r = cluster.observationsByNode().report(node);
    on(
        new ControllerInput.Reported(
            new AgentReport(r.node(), r.settings(), r.incarnation(), r.memory(), r.facts(), now)));
  }

  private void on(ControllerInput input) {
    List<ControllerOutput> next = controller.handle(input, now);
    outputs.addAll(next);
    for (ControllerOutput output : next) {
      if (output instanceof ControllerOutput.Prove(long ticket)) {
        on(new ControllerInput.Proven(ticket));
      }
    }
  }

  private List<SwitchOff> requests() {
    return outputs.stream().filter(SwitchOff.class::isInstance).map(SwitchOff.class::cast).toList();
  }

  private Optional<PrimaryChoice> choice() {
    return outputs.stream()
        .flatMap(o ->
            o instanceof ControllerOutput.Propose(_, _, ReplicatedCommand.Choose choose)
                ? Stream.of(choose.choice())
                : Stream.empty())
        .findFirst();
  }
}
