package dev.primacy.simulation;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.postgres.SimulatedReplayBlockReason;
import org.junit.jupiter.api.Test;

/** Plants a defect in the agent's plans for settings and replay, which the simulator must find. */
final class ReconciliationCanaryTest {

  @Test
  void aStandbyGetsItsSentinelRuleBack() {
    resetAndPromoteByHand(Safeguards.ALL);
    Canary.of(Safeguard.OWNED_SETTINGS_ARE_REVERTED)
        .assertBreaks(ReconciliationCanaryTest::resetAndPromoteByHand);
  }

  /** The standby needs no effect meanwhile, so only the reconciliation can restore its rule. */
  private static void resetAndPromoteByHand(Safeguards safeguards) {
    Stage stage = new Stage(safeguards, 3, 1);
    NodeId old = stage.primary();
    stage.agent(old).power(false);
    stage.until("it is replaced", () -> !stage.primary().equals(old));
    SimulatedAgent agent = stage.agent(old);
    agent.power(true);
    stage.until("it follows", stage::isHealthy);
    agent.host().byHand().resetRule();
    stage.pass(500);
    agent.crash();
    agent.host().byHand().promoteWithAnyRule();
    stage.until("it is promoted", agent.host()::isPrimary);
    stage.pass(2000);
  }

  @Test
  void aForgottenPauseOfReplayHoldsUpNoFailover() {
    failOverWithPausedReplay(Safeguards.ALL);
    Canary.of(Safeguard.PAUSED_REPLAY_IS_RESUMED)
        .assertBreaks(ReconciliationCanaryTest::failOverWithPausedReplay);
  }

  private static void failOverWithPausedReplay(Safeguards safeguards) {
    Stage stage = new Stage(safeguards, 3, 1);
    stage
        .standbys()
        .forEach(node -> stage.agent(node).host().holdReplay(SimulatedReplayBlockReason.PAUSED));
    stage.commits(5);
    stage.agent(stage.primary()).power(false);
    stage.pass(10_000);
    long before = stage.world().clients().acknowledged();
    stage.pass(1000);
    if (stage.world().clients().acknowledged() == before) {
      throw new InvariantViolation("WritesResume", "no commit after the failover");
    }
  }
}
