package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedReplayBlockReason;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests switchovers of a busy primary, whose start after a drain takes long. */
final class SwitchoverGapTest {

  private static final long RECOVERY_MICROS = 10_000_000;

  @ParameterizedTest
  @CsvSource({
    "2, 0, NONE",
    "2, 1, NONE",
    "3, 0, BACKLOG",
    "3, 1, NONE",
    "3, 1, BACKLOG",
    "3, 1, PAUSED",
    "3, 2, NONE",
    "4, 1, BACKLOG",
    "4, 2, BACKLOG"
  })
  void noSwitchoverWaitsForAReplayThatItHasNotAnnounced(
      int nodes, int required, SimulatedReplayBlockReason ofLastNode) {
    for (long seed = 1; seed <= 5; seed++) {
      switchOver(
          ScenarioDraft.tight(seed, SimulatedFault.SWITCHOVER).nodes(nodes).required(required),
          ofLastNode);
    }
  }

  @Test
  void theCheckFindsAPrimaryThatIsDrainedAlthoughItIsNeeded() {
    Canary.of(Safeguard.NEEDED_PRIMARY_IS_NOT_DRAINED)
        .assertBreaks(without ->
            switchOver(
                ScenarioDraft.tight(1, SimulatedFault.SWITCHOVER).safeguards(without),
                SimulatedReplayBlockReason.BACKLOG));
  }

  private static void switchOver(ScenarioDraft draft, SimulatedReplayBlockReason ofLastNode) {
    Stage stage = start(draft);
    stage.agent(stage.standbys().getLast()).host().holdReplay(ofLastNode);
    stage.pass(3_000);

    awaitPrimary(stage, beginSwitchover(stage));
  }

  @Test
  void aStallOfTheTargetCostsAnAsynchronousClusterOnlyThatStall() {
    Stage stage = start(ScenarioDraft.tight(1).nodes(2).required(0).safeguards(Safeguards.ALL));
    NodeId target = beginSwitchover(stage);
    stage.until(
        "an epoch begins", () -> stage.state().operation() instanceof Operation.ChoosingPrimary);

    stage.agent(target).freeze();
    stage.pass(1_000);
    stage.agent(target).thaw();
    long thawed = stage.world().clock().micros();
    awaitPrimary(stage, target);

    assertThat(stage.world().clock().micros() - thawed).isLessThan(RECOVERY_MICROS / 10);
    assertThat(stage.state().history().getLast().choice().orElseThrow().completeness())
        .noneMatch(Completeness::mayLoseCommits);
    assertThat(stage.world().consumer().lostSlots()).isZero();
  }

  private static Stage start(ScenarioDraft draft) {
    Stage stage = new Stage(draft.build(), 200);
    stage.agent(stage.primary()).host().recoversFromDrainIn(RECOVERY_MICROS);
    stage.commits(5);
    return stage;
  }

  private static NodeId beginSwitchover(Stage stage) {
    NodeId target = stage.standbys().getFirst();
    new SimulatedOperator(stage.world()).moveTo(target);
    return target;
  }

  private static void awaitPrimary(Stage stage, NodeId target) {
    stage.until(
        "the target serves",
        () ->
            stage.state().operation() instanceof Operation.Steady
                && stage.primary().equals(target));
  }
}
