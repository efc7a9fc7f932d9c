package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import dev.primacy.simulation.scenario.ScenarioDraft;
import org.junit.jupiter.api.Test;

/** Tests which changes of primary cost the consumer of a logical slot that slot. */
final class ConsumerTest {

  @Test
  void aSwitchoverKeepsTheSlotWhileANodeThatHasJoinedAgainIsCloned() {
    Stage stage = new Stage(Safeguards.ALL, 3, 1);
    SimulatedOperator operator = new SimulatedOperator(stage.world());
    NodeId node = stage.standbys().getLast();
    SimulatedAgent agent = stage.agent(node);
    operator.inject(
        new ReplicatedCommand.OrderRebuild(
            node, RebuildReason.REQUESTED, RebuildJustification.REINIT));
    stage.until("the clone begins", () -> agent.stateFile().goal() instanceof Goal.Rebuild);
    stage.world().network().cut(node.name(), stage.primary().name()); // the clone never ends
    stage.pass(100);
    stage.until("it can be removed", () -> stage.state().isRemovable(node));
    operator.remove(node);
    stage.until("it is removed", () -> stage.state().nodes().find(node).isEmpty());
    stage.until("it joins again", () -> stage.state().nodes().find(node).isPresent());
    agent.crash();
    assertThat(stage.logged(node).rebuild()).isPresent();

    assertThat(switchOver(stage)).isZero();
  }

  @Test
  void aSwitchoverKeepsTheSlotWithoutASynchronousStandby() {
    assertThat(switchOver(start(Safeguards.ALL, 0))).isZero();
    Canary.of(Safeguard.PROVEN_PROMOTION_LOSES_NOTHING)
        .assertBreaks(without -> switchOver(start(without, 0)));
  }

  @Test
  void aSynchronousFailoverKeepsTheSlotAndAllThatWasRead() {
    assertThat(loseLastCommits(start(Safeguards.ALL, 1))).isZero();
    Canary.of(SimulatedSafeguard.CONSUMERS_WAIT_FOR_STANDBYS)
        .assertBreaks(without -> loseLastCommits(start(without, 1)));
  }

  @Test
  void anAsynchronousFailoverDropsTheSlotOnlyOnce() {
    Stage stage = start(Safeguards.ALL, 0);
    assertThat(loseLastCommits(stage)).isOne();
    assertThat(switchOver(stage)).isOne();
    Canary.of(SimulatedSafeguard.LOSSY_PROMOTION_DROPS_SLOTS)
        .assertBreaks(without -> loseLastCommits(start(without, 0)));
  }

  private static Stage start(Safeguards safeguards, int required) {
    ScenarioDraft draft = ScenarioDraft.tight(1).nodes(3).required(required);
    return new Stage(
        draft.maxLagLastSeen(1 << 30).leaseMillis(500).safeguards(safeguards).build(), 200);
  }

  private static int switchOver(Stage stage) {
    stage.commits(5);
    NodeId target =
        stage.standbys().stream().filter(n -> stage.agent(n).isAlive()).findFirst().orElseThrow();
    NodeId old = stage.primary();
    new SimulatedOperator(stage.world()).moveTo(target);
    return countLostSlotsAfter(stage, old);
  }

  /** The primary flushes commits that reach no standby, and then loses power. */
  private static int loseLastCommits(Stage stage) {
    stage.commits(5);
    NodeId old = stage.primary();
    stage.standbys().forEach(node -> stage.world().network().cut(old.name(), node.name()));
    stage.pass(100);
    stage.agent(old).power(false);
    return countLostSlotsAfter(stage, old);
  }

  private static int countLostSlotsAfter(Stage stage, NodeId old) {
    stage.until(
        "another node is confirmed",
        () ->
            !stage.primary().equals(old) && stage.state().operation() instanceof Operation.Steady);
    stage.commits(5);
    return stage.world().consumer().lostSlots();
  }
}
