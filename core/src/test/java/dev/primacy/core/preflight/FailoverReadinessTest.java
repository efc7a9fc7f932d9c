package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.Policies.withLoss;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.candidate.CandidateRanking;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.preflight.FailoverReadiness.Blocker;
import dev.primacy.core.preflight.FailoverReadiness.Obstacle;
import dev.primacy.core.report.ObservedServer;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class FailoverReadinessTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  private FailoverReadiness readiness() {
    return FailoverReadiness.of(cluster.view()).orElseThrow();
  }

  private void assertObstacle(String node, Obstacle obstacle) {
    assertThat(readiness().obstacles()).isEqualTo(Map.of(Texts.node(node), obstacle));
  }

  @Test
  void eachStreamingSynchronousStandbyCouldTakeOver() {
    assertThat(readiness().isPossible()).isTrue();
    assertThat(readiness().obstacles()).isEmpty();
  }

  /** With "1 of (b c)", either may hold the last commit alone. */
  @Test
  void oneOfTwoSynchronousStandbysDoesNotSuffice() {
    cluster.silent("c", 60_000);
    assertThat(readiness().isPossible()).isFalse();
    assertObstacle("c", Obstacle.AGENT_SILENT);
  }

  @Test
  void aStoppedStandbyCountsForNothing() {
    cluster.sees("c", new ObservedServer.Down(false));
    assertThat(readiness().isPossible()).isFalse();
    assertObstacle("c", Obstacle.SERVER_NOT_RUNNING);
  }

  @Test
  void aStandbyWithoutWalsenderDoesNotStream() {
    cluster.primary(p -> p.noWalsender(cluster.grant("b").applicationName()));
    assertObstacle("b", Obstacle.NOT_STREAMING);
  }

  @Test
  void aStandbyOutsideTheRuleMayLackCommits() {
    cluster.withNode("d", StandbyBuilder.aStandby().build()).grantSyncStandby("d");
    cluster.primary(p -> p.walsender(cluster.grant("d").applicationName(), 100));
    assertThat(readiness().isPossible()).isTrue();
    assertObstacle("d", Obstacle.NOT_SYNC_STANDBY);
  }

  @Test
  void aStandbyWithLowerSettingsThanThePrimaryReplaysNoMoreWal() {
    cluster.facts("a", f -> f.maxConnections(200));
    cluster.facts("b", f -> f.maxConnections(100));
    cluster.facts("c", f -> f.maxConnections(200));
    assertObstacle("b", Obstacle.SETTINGS_TOO_LOW);
  }

  @Test
  void settingsCanForbidEveryPromotion() {
    cluster.promotion("b", PromotionPriority.MUST_NOT);
    assertThat(readiness().isPossible()).isTrue();
    assertObstacle("b", Obstacle.PROMOTION_FORBIDDEN);
    cluster.promotion("c", PromotionPriority.MUST_NOT);
    assertThat(readiness().isPossible()).isFalse();
  }

  @Test
  void nothingIsSaidWhileThePrimaryIsBeingReplaced() {
    cluster.begin();
    assertThat(FailoverReadiness.of(cluster.view())).isEmpty();
  }

  @Test
  void aNewPrimaryNeedsAStandbyThatAcknowledges() {
    cluster.neverAcknowledges("c").pendingRule(1, "b").activate().grantSyncStandby("c");
    cluster.primary(p -> p.walsender(cluster.grant("c").applicationName(), 100));
    assertThat(readiness().takeover().orElseThrow().candidate())
        .as("b acknowledges for it")
        .hasToString("c");
    assertObstacle("c", Obstacle.NEVER_SYNC_STANDBY);

    cluster.promotion("c", PromotionPriority.MUST_NOT);
    assertThat(readiness().blocker()).contains(Blocker.TOO_FEW_TO_ACKNOWLEDGE);
  }

  @Test
  void theLastRunningStandbyOfThreeNodesCouldNotCommit() {
    cluster.pendingRule(1, "b").activate().silent("c", 60_000);
    assertThat(readiness().blocker()).contains(Blocker.TOO_FEW_TO_ACKNOWLEDGE);
  }

  @Test
  void aStandbyThatMustNotBePromotedBlocksNothingEvenIfItIsAhead() {
    cluster
        .promotion("c", PromotionPriority.MUST_NOT)
        .sees("c", StandbyBuilder.aStandby().at("1:200").build());
    assertThat(readiness().blocker()).as("its report is only newer").isEmpty();
    cluster.primary(p -> p.noWalsender(cluster.grant("b").applicationName()));
    assertThat(readiness().blocker()).isEmpty();
  }

  @Test
  void nothingIsPromisedWhileThePrimarysAgentIsSilent() {
    cluster.silent("a", 60_000).given(v -> v.judged(Verdict.AGENT_SILENT));
    assertThat(readiness().takeover()).isEmpty();
  }

  @Test
  void theRankingNamesReplay() {
    cluster.sees("b", StandbyBuilder.aStandby().at("1:1000000000").replayed(800_000_000).build());
    cluster.sees("c", StandbyBuilder.aStandby().at("1:1000000000").build());
    var candidates = FailoverCandidate.listPotential(cluster.view());
    var ranking = new CandidateRanking(cluster.view(), candidates, Optional.empty());
    assertThat(ranking.explain(ranking.findBest().orElseThrow()))
        .extracting(RankedCandidate::standing)
        .containsExactly(RankedCandidate.Standing.CHOSEN, RankedCandidate.Standing.MORE_TO_REPLAY);
  }

  @Test
  void anAsynchronousClusterNeedsAFenceAndALimitThatItsLoadAllows() {
    Policy lag = withLoss(Policy.ASYNC, LossPolicy.ofLagLastSeen(50));
    Policy leased = withLease(lag, LeaseTerms.DEFAULT);
    assertThat(underLoad(leased).blocker()).isEmpty();
    assertThat(underLoad(lag).blocker()).contains(Blocker.NO_FENCE);
    assertThat(underLoad(withLease(lag, LeaseTerms.DEFAULT.withWatchdogRequired(true))).blocker())
        .contains(Blocker.NO_FENCE);
    assertThat(underLoad(withLoss(leased, LossPolicy.ofDataLoss(50))).blocker())
        .contains(Blocker.LOSS_ABOVE_LIMIT);
  }

  private static FailoverReadiness underLoad(Policy policy) {
    return FailoverReadiness.of(
            aCluster(policy)
                .withPrimary("a")
                .withNode("b", StandbyBuilder.aStandby().build())
                .given(v -> v.sampled("1:100").unseen(1000))
                .view())
        .orElseThrow();
  }
}
