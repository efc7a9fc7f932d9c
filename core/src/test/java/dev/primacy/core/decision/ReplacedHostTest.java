package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.node.NodeControllerResult;
import dev.primacy.core.order.Goal;
import dev.primacy.core.recovery.ClusterRecoverySource;
import dev.primacy.core.recovery.RecoveryPlan;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An old host returns after another one has joined under its name. */
final class ReplacedHostTest {
  private static final MonoTime NOW = new MonoTime(0);

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void itIsRefusedOnlyOnceAnotherHasItsName(boolean removed) {
    AgentReport old = report("b");
    if (removed) {
      cluster.pendingRule(1, "c").activate().apply(new ReplicatedCommand.RemoveNode(node("b")));
    }
    assertThat(AgentAcceptance.of(cluster.state(), old, false)).isEqualTo(AgentAcceptance.OPEN);
    replace("b");
    assertThat(AgentAcceptance.of(cluster.state(), old, false)).isEqualTo(AgentAcceptance.REPLACED);
    assertThat(AgentAcceptance.of(cluster.state(), report("b"), true))
        .isEqualTo(AgentAcceptance.OPEN);
  }

  @Test
  void anOldPrimaryStopsAndKnowsThatLaterEpochsAreNotItsOwn() {
    cluster.promised("a");
    AgentReport old = report("a");
    cluster.begin();
    replace("a");
    NodeController agent = afterOrder(old, old);
    assertThat(agent.memory().goal()).isEqualTo(new Goal.Stopped());
    assertThat(agent.decideNextStep(old.facts(), NOW))
        .isEqualTo(new NodeControllerResult.Do(new LocalEffect.Stop()));
    assertThat(agent.memory().hasMissed(cluster.state().epoch())).isTrue();
    assertThat(report("a").memory().hasMissed(cluster.state().epoch())).isFalse();
  }

  @Test
  void aLateReportFromBeforeAnEnrolmentStopsNothing() {
    cluster.promised("b");
    AgentReport late = report("b");
    replace("b");
    assertThat(afterOrder(report("b"), late).memory()).isEqualTo(report("b").memory());
  }

  @Test
  void aServerThatIsOnlyObservedRunsOnWithoutClients() {
    cluster.memory("b", m -> m.goal(new Goal.Observe(false, true)));
    AgentReport old = report("b");
    replace("b");
    assertThat(afterOrder(old, old).memory().goal()).isEqualTo(new Goal.Observe(false, false));
  }

  @Test
  void itDoesNotAnswerForItsSuccessorWhenTheManagersAreLost() {
    var old = new ClusterRecoverySource(report("b"), cluster.state(), 0);
    replace("b");
    var primary = new ClusterRecoverySource(report("a"), cluster.state(), 1);
    assertThat(RecoveryPlan.of(List.of(old, primary)).orElseThrow().missing()).contains(node("b"));
  }

  @Test
  void anIndexFromOtherManagersKeepsNoLaterAgentOut() {
    cluster.memory("b", m -> m.enrolmentIndex(5000));
    cluster.apply(NodeProvisioning.register(cluster.view()).orElseThrow());
    replace("b");
    assertThat(report("b").isReplaced(cluster.state())).isFalse();
  }

  private void replace(String name) {
    cluster.promised(name).memory(name, m -> m.enrolmentIndex(cluster.state().revision()));
    cluster.apply(NodeProvisioning.register(cluster.view()).orElseThrow());
  }

  private NodeController afterOrder(AgentReport receiver, AgentReport answered) {
    NodeController agent =
        new NodeController(
            receiver.node(), receiver.settings(), receiver.memory(), Optional.empty(), 1);
    agent.offer(AgentAcceptance.buildOrderForReplacedAgent(cluster.state(), answered), NOW);
    if (agent.decideNextStep(receiver.facts(), NOW)
        instanceof NodeControllerResult.Remember(AgentMemory next)) {
      agent.onMemorySaved(next);
    }
    return agent;
  }

  private AgentReport report(String name) {
    return cluster.observationsByNode().report(name);
  }
}
