package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.candidate.FailoverForecast;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.NodePausePreflight;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.core.view.NoActionReason;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the managers decide during a pause, and right after it. */
final class PauseDecisionsTest {
  private static final ObservedServer DOWN = new ObservedServer.Down(false);

  private static ClusterBuilder three() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static Decision decide(ClusterBuilder cluster) {
    return DecisionMaker.decide(cluster.view());
  }

  private static ClusterBuilder step(ClusterBuilder cluster) {
    return cluster.apply(((Decision.Commit) decide(cluster)).command());
  }

  private static ClusterBuilder failingOver(ClusterBuilder cluster) {
    return cluster
        .begin()
        .sees("a", DOWN)
        .promised("a")
        .candidate("b", "1:100")
        .candidate("c", "1:100");
  }

  @Test
  void aCrashedPrimaryIsNotReplaced() {
    ClusterBuilder cluster = three().paused().sees("a", DOWN).given(v -> v.judged(Verdict.CRASHED));
    assertThat(decide(cluster)).isEqualTo(new Decision.Hold(NoActionReason.PAUSED));
    assertThatThrownBy(cluster::begin).hasMessageContaining("does not fit");
  }

  @Test
  void standbysProveNothingUntilTheRuleIsProvenAgain() {
    assertThat(decide(failingOver(three().paused().resumed())))
        .isEqualTo(new Decision.Hold(NoActionReason.CANDIDATES_INCOMPLETE));
    assertThat(decide(failingOver(step(three().paused().resumed().loaded(100)))))
        .isInstanceOf(Decision.Commit.class);
  }

  @Test
  void aPrimaryThatWasStoppedDuringThePauseStaysPrimary() {
    ClusterBuilder cluster = aCluster().withPrimary("c").withStandby("a").withStandby("b");
    cluster.paused().resumed().begin();
    List.of("a", "b", "c").forEach(name -> cluster.candidate(name, "1:100"));

    assertThat(step(cluster).state().primary()).contains(node("c"));
  }

  @Test
  void itsStartIsAwaitedAlthoughTheStandbysHaveAllOfItsWal() {
    ClusterBuilder cluster = failingOver(three().paused().resumed());
    cluster.sees("a", new ObservedServer.Down(false, Optional.of(Texts.at("1:100"))));

    assertThat(decide(cluster)).isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_TARGET));
    assertThat(decide(cluster.given(v -> v.operationMillis(10_000))))
        .isInstanceOf(Decision.Commit.class);
  }

  @Test
  void thePromiseOfAPausedAgentIsNoFence() {
    ClusterBuilder cluster =
        failingOver(three().paused().resumed())
            .memory("a", m -> m.goal(new Goal.Paused(Goal.Paused.Serving.WRITES)));
    assertThat(decide(cluster)).isEqualTo(new Decision.Hold(NoActionReason.OLD_PRIMARY_NOT_FENCED));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaseIsNoFenceIfItsAgentMayBePaused(boolean wasPaused) {
    ClusterBuilder cluster =
        aCluster(withLease(Policy.ASYNC, LeaseTerms.DEFAULT)).withPrimary("a").withStandby("b");
    (wasPaused ? cluster.paused().resumed() : cluster)
        .begin()
        .silent("a", 60_000)
        .given(v -> v.leaseEndsIn("a", -1));
    assertThat(new FailoverForecast(cluster.view(), List.of()).isFenced()).isEqualTo(!wasPaused);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPrimaryThatMissedItsFailoverIsStoppedBeforeItsPause(boolean wholeCluster) {
    ClusterBuilder cluster = three();
    Goal before = NodeGoals.computeGoal(cluster.view(), node("a")).orElseThrow();
    cluster.begin().choosePromotion("b", "1:100", "c", 1).confirm("1:100 2");
    (wholeCluster ? cluster.paused() : cluster.paused("a")).memory("a", m -> m.goal(before));
    assertThat(NodeGoals.computeGoal(cluster.view(), node("a"))).contains(new Goal.Stopped());

    cluster.memory("a", m -> m.goal(new Goal.Stopped()));
    assertThat(NodeGoals.computeGoal(cluster.view(), node("a"))).contains(new Goal.Stopped());

    Goal pause = NodeGoals.computeGoal(cluster.sees("a", DOWN).view(), node("a")).orElseThrow();
    assertThat(pause).isInstanceOf(Goal.Paused.class);

    // From now on, a primary there is the operator's work.
    cluster.memory("a", m -> m.goal(pause)).sees("a", PrimaryBuilder.aPrimary().build());
    assertThat(NodeGoals.computeGoal(cluster.view(), node("a"))).contains(pause);
  }

  @Test
  void aSwitchoverThatIsOnlyPreparedIsCancelled() {
    ClusterBuilder cluster =
        three()
            .apply(
                new ReplicatedCommand.PrepareSwitchover(new Switchover(node("a"), node("b"), "")));
    assertThat(cluster.paused().state().operation()).isEqualTo(new Operation.Steady());
  }

  @Test
  void aPausedNodeWorksUntilNoRuleNamesIt() {
    ClusterBuilder cluster = step(three().paused("c"));
    assertThat(NodeGoals.computeGoal(cluster.view(), node("c")))
        .containsInstanceOf(Goal.BeStandby.class);
    assertThat(TopologyBuilder.build(cluster.view()).nodes())
        .extracting(ClusterTopology.Member::readable)
        .containsExactly(true, true, false);

    step(cluster.loaded(100));
    assertThat(NodeGoals.computeGoal(cluster.view(), node("c")))
        .contains(new Goal.Paused(Goal.Paused.Serving.NOTHING));
    assertThat(decide(cluster.sees("c", new ObservedServer.Absent())))
        .isInstanceOf(Decision.Hold.class);
    assertThat(NodePausePreflight.of(cluster.view(), node("b")))
        .isEqualTo(NodePausePreflight.WRITES_STOP);

    failingOver(cluster).candidate("a", "1:90").candidate("c", "1:110");
    assertThat(step(cluster).state().primary()).contains(node("b"));
  }

  @Test
  void commitsDoNotWaitForTheOnlyStandbyIfThePolicyHasAFallback() {
    ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    assertThat(NodePausePreflight.of(cluster.view(), node("b")))
        .isEqualTo(NodePausePreflight.DURABILITY_FALLS);
    assertThat(decide(cluster.paused("b")))
        .isEqualTo(
            new Decision.Commit(new ReplicatedCommand.ChangeRule(DurabilityRule.NONE_REQUIRED)));
  }
}
