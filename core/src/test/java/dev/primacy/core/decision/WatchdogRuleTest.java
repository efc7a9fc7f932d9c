package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.LoggedDurabilityRule.Floor;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.SteppedAgent;
import dev.primacy.core.node.WatchdogAction;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how the managers and the agent of a agree on whether a watchdog backs its lease. */
final class WatchdogRuleTest {

  private static final NodeId A = new NodeId("a");
  private static final Optional<Duration> ARMED = Optional.of(Duration.ofSeconds(7));

  private final ClusterBuilder cluster =
      aCluster(
              withLease(
                  Policy.ASYNC,
                  LeaseTerms.ofLength(Duration.ofSeconds(5)).withWatchdogRequired(true)))
          .withPrimary("a")
          .withStandby("b");

  private void reports(Optional<Duration> watchdog) {
    cluster.facts("a", f -> f.watchdog(watchdog));
    Decision decision = DurabilityRuleUpdater.decide(cluster.view());
    assertThat(decision)
        .isEqualTo(
            new Decision.Commit(
                new ChangeRule(DurabilityRule.NONE_REQUIRED, watchdog, Duration.ZERO, List.of())));
    cluster.apply(((Decision.Commit) decision).command());
  }

  private void activate() {
    long rule = cluster.state().primaryEpochs().getLast().newestRule().number();
    cluster.apply(new ActivateRule(rule, Optional.of(new Floor.At(Texts.at("1:100")))));
  }

  private Goal goal() {
    return NodeGoals.computeGoal(cluster.view(), A).orElseThrow();
  }

  private PrimaryChoiceResult afterTheLease() {
    cluster
        .begin()
        .silent("a", 60_000)
        .candidate("b", "1:100")
        .given(v -> v.sampled("1:100").leaseEndsIn("a", 0));
    ChoosingPrimary begun = (ChoosingPrimary) cluster.state().operation();
    return PrimaryChoiceResult.of(
        cluster.view(), begun, FailoverCandidate.of(cluster.view(), begun));
  }

  @Test
  void aBackedLeaseIsAFenceAfterTwoTimeoutsMore() {
    reports(ARMED);
    activate();
    assertThat(cluster.state().findLongestLease(A).map(LeaseTerms::lengthWithMargin))
        .contains(Duration.ofMillis(19_500));
    assertThat(afterTheLease().choice().orElseThrow().fences())
        .containsExactly(new FencingEvidence.LeaseExpired(new Epoch(1), A, List.of(), true));
  }

  @Test
  void aPolicyThatAcceptsTheLeaseAloneDoesNotWaitForAWatchdog() {
    ClusterBuilder plain =
        aCluster(withLease(Policy.ASYNC, LeaseTerms.ofLength(Duration.ofSeconds(5))))
            .withPrimary("a")
            .withStandby("b")
            .facts("a", f -> f.watchdog(ARMED));

    assertThat(DurabilityRuleUpdater.decide(plain.view())).isInstanceOf(Decision.Hold.class);
    assertThat(plain.state().isBackedByWatchdog(A)).isFalse();
  }

  @Test
  void aReportAloneMakesItNoFence() {
    reports(ARMED);
    assertThat(afterTheLease().reason()).isEqualTo(NoActionReason.OLD_PRIMARY_NOT_FENCED);
  }

  @Test
  void theAgentMayDisarmOnlyWhenItIsNoFenceAnyMore() {
    reports(ARMED);
    activate();
    assertThat(WatchdogAction.mayWithdraw(SteppedAgent.remembering(goal()).build())).isFalse();
    assertThat(WatchdogAction.mayWithdraw(SteppedAgent.remembering(new Goal.PromiseOnly()).build()))
        .isFalse();
    reports(Optional.empty());
    assertThat(WatchdogAction.mayWithdraw(SteppedAgent.remembering(goal()).build())).isTrue();
    assertThat(afterTheLease().reason()).isEqualTo(NoActionReason.OLD_PRIMARY_NOT_FENCED);
  }

  @Test
  void theAgentLoadsABackedRuleOnlyWhileThatWatchdogIsArmed() {
    reports(ARMED);
    SteppedAgent agent = SteppedAgent.agent(SteppedAgent.remembering(goal())).leased(0, 5000);
    FactsBuilder facts = SteppedAgent.facts(aPrimary().marker(1).build());
    assertThat(agent.step(facts.build())).isEqualTo("rests: NO_WATCHDOG");
    assertThat(agent.step(facts.watchdog(Optional.of(Duration.ofSeconds(8))).build()))
        .isEqualTo("rests: NO_WATCHDOG");
    assertThat(agent.step(facts.watchdog(ARMED).build())).startsWith("loads");
  }

  @Test
  void aBackedLeaseGivesAnAgentNoTimeToStart() {
    reports(ARMED);
    SteppedAgent agent = SteppedAgent.agent(SteppedAgent.remembering(goal())).leased(0, 5000);
    assertThat(agent.afterMillis(5000).restarted().begun().step(aPrimary().marker(1).build()))
        .isEqualTo("stops it");
  }

  @Test
  void theRuleIsLoggedAgainForANewNodeAndKeepsItsWatchdog() {
    reports(ARMED);
    activate();
    NodeId added = new NodeId("c");
    cluster.withNode("c", new ObservedServer.Absent());
    reports(ARMED);
    assertThat(cluster.state().isInFollowerCheckOf(A, added)).isFalse();
    activate();
    assertThat(cluster.state().isInFollowerCheckOf(A, added)).isTrue();
  }
}
