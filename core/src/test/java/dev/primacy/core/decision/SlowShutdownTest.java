package dev.primacy.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.observation.FailureDetector;
import dev.primacy.core.observation.PrimaryAppointment;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationProblem.Kind;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what the managers do while a primary takes long to stop, and afterwards. */
final class SlowShutdownTest {

  private static final Decision WAITS = new Hold(NoActionReason.WAITING_FOR_PRIMARY_TO_STOP);

  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .sees("a", new ObservedServer.Unresponsive("stopping"))
          .facts("a", f -> f.shutdown(true, 89, "archiver"));

  @Test
  void aSwitchoverWaitsForTheStopAndThenForItsTarget() {
    switchOver();
    assertThat(decision()).isEqualTo(WAITS);
    stopped();
    assertThat(decision()).isEqualTo(new Hold(NoActionReason.WAITING_FOR_TARGET));
    cluster.sees("b", StandbyBuilder.aStandby().at("1:200").build());
    assertThat(decision()).isEqualTo(goesOnWithB(Kind.PRIMARY_STOPPED_SLOWLY));
  }

  @Test
  void writesDoNotWaitForATargetThatHasCrashed() {
    switchOver();
    stopped();
    cluster.sees("b", new ObservedServer.Down(false));
    assertThat(decision())
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.BeginSwitchoverEpoch(
                    Texts.node("a"),
                    Optional.of(OperationProblem.ofStop(Kind.TARGET_NOT_RUNNING, "archiver")))));
  }

  @Test
  void writesDoNotWaitForATargetWhoseStreamHasEndedTooEarly() {
    switchOver();
    stopped();
    cluster.sees("b", StandbyBuilder.aStandby().at("1:150").build());
    assertThat(decision())
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.BeginSwitchoverEpoch(
                    Texts.node("a"),
                    Optional.of(OperationProblem.ofStop(Kind.TARGET_NOT_STREAMING, "archiver")))));
  }

  @Test
  void aLostTargetEndsTheStopButNotItsCheckpoint() {
    switchOver();
    cluster.silent("b", 1500).given(v -> v.probed("b", ProbeResult.Answer.TIMED_OUT));
    assertThat(decision()).isEqualTo(WAITS);
    cluster.facts("a", f -> f.checkpoint(LocalFacts.CheckpointStage.WRITTEN));
    assertThat(decision())
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.BeginSwitchoverEpoch(
                    Texts.node("a"), Optional.of(OperationProblem.of(Kind.TARGET_AGENT_SILENT)))));
    cluster.given(v -> v.probed("b", ProbeResult.Answer.MUTE));
    assertThat(decision()).as("with a target that is only slow").isEqualTo(WAITS);
  }

  @Test
  void theOldPrimaryIsPreferredOnceTheTargetIsSilent() {
    switchOver();
    cluster.facts("a", f -> f.shutdown(false, 89, "archiver")).silent("b", 3000);
    assertThat(decision()).isEqualTo(WAITS);
    cluster.silent("b", 80_000);
    assertThat(decision()).isEqualTo(staysWithA(Kind.TARGET_AGENT_SILENT));
    stopped();
    assertThat(decision()).isEqualTo(staysWithA(Kind.TARGET_AGENT_SILENT));
  }

  @Test
  void aPrimaryIsNotStoppedWithoutItsCheckpoint() {
    ClusterBuilder preparing =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .withStandby("c")
            .apply(
                new ReplicatedCommand.PrepareSwitchover(
                    new Switchover(Texts.node("a"), Texts.node("b"), "an operator")));
    assertThat(Failover.decide(preparing.view()))
        .isEqualTo(new Hold(NoActionReason.WAITING_FOR_CHECKPOINT));
    preparing.given(v -> v.operationMillis(3_600_000));
    assertThat(Failover.decide(preparing.view()))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.CancelSwitchover(
                    OperationProblem.of(Kind.CHECKPOINT_TOO_SLOW))));
  }

  @Test
  void aLateAgentIsWaitedForButNotALostOne() {
    switchOver();
    cluster.silent("a", 3000);
    assertThat(decision()).isEqualTo(WAITS);
    cluster.silent("a", 80_000);
    assertThat(decision()).isEqualTo(goesOnWithB(Kind.PRIMARY_AGENT_SILENT));
  }

  @Test
  void aStopByHandEndsInAFailoverThatNamesWhatHeldItUp() {
    assertThat(judged().verdict()).isEqualTo(Verdict.STOPPING);
    stopped();
    assertThat(judged().verdict()).isEqualTo(Verdict.CRASHED);
    assertThat(judged().evidence().getFirst().heldUpBy()).isEqualTo("archiver");
  }

  @Test
  void theEvidenceOfACrashHasItsCause() {
    cluster
        .sees("a", new ObservedServer.Down(false))
        .facts("a", f -> f.crashCause("the WAL disk is full"));
    assertThat(judged().evidence().getFirst().detail()).isEqualTo("the WAL disk is full");
  }

  @Test
  void aLateAgentDoesNotTurnAStopIntoACrash() {
    cluster.silent("a", 3000);
    assertThat(judged().verdict()).isEqualTo(Verdict.STOPPING);

    cluster.silent("a", 80_000);
    assertThat(judged().verdict()).isNotEqualTo(Verdict.STOPPING);
  }

  private VerdictWithEvidence judged() {
    ClusterView view = cluster.view();
    return new FailureDetector(
            view.observationsByNode(), 3, view.times(), view.now(), Safeguards.ALL)
        .judge(
            Texts.node("a"),
            view.state().primaryEpochs().getLast().grant(),
            PrimaryAppointment.HELD,
            Optional.empty());
  }

  private void switchOver() {
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(Texts.node("a"), Texts.node("b"), "an operator")));
    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));
    cluster.promised("a").given(v -> v.operationMillis(90_000));
  }

  private void stopped() {
    cluster
        .sees("a", new ObservedServer.Down(false, Optional.of(Texts.at("1:200"))))
        .facts("a", f -> f.shutdown(false, 89, "archiver"));
  }

  private Decision decision() {
    return Failover.decide(cluster.view());
  }

  private static Decision staysWithA(Kind kind) {
    return new Decision.Commit(
        new ReplicatedCommand.BeginSwitchoverEpoch(
            Texts.node("a"), Optional.of(OperationProblem.ofStop(kind, "archiver"))));
  }

  private static Decision goesOnWithB(Kind kind) {
    return new Decision.Commit(
        new ReplicatedCommand.BeginSwitchoverEpoch(
            Texts.node("b"), Optional.of(OperationProblem.ofStop(kind, "archiver"))));
  }
}
