package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.DivergedWal;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node that no commit needs holds nothing up, and planned work asks for no missing standby. */
final class UnequalNodesTest {
  @Test
  void aFailoverDoesNotWaitForAStartingNodeThatCouldNotHelp() {
    ClusterBuilder cluster = withReportingNode().begin().unheard("a").candidate("b", "1:100");
    cluster.promised("c").sees("c", new ObservedServer.Unresponsive("starting"));

    assertThat(choice(cluster).candidate()).hasToString("b");
  }

  @Test
  void theOldPrimaryIsRewoundBeforeANodeThatCannotAcknowledge() {
    ClusterBuilder cluster = withReportingNode().begin().choosePromotion("b", "1:90", "", 1);
    cluster.promised("b").primary(p -> p.lineage("1:90 2").at("2:200"));
    cluster.silent("a", 60_000).candidate("c", "1:100").given(v -> v.operationMillis(9000));
    assertThat(NodeProvisioning.decide(cluster.view())).isInstanceOf(Decision.Hold.class);

    cluster.silent("a", 0).candidate("a", "1:100");
    assertThat(NodeProvisioning.decide(cluster.view()))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.OrderRebuild(
                    Texts.node("a"),
                    RebuildReason.DIVERGED,
                    RebuildJustification.NEVER_ACKNOWLEDGED,
                    0,
                    Optional.of(new DivergedWal(Texts.at("1:90"), 10, 110)))));
  }

  @Test
  void aPairStillFallsBackWhileAThirdNodeGetsItsFirstCopy() {
    ClusterBuilder cluster = pair().withNode("c", new ObservedServer.Absent());

    assertThat(ruleWithoutB(cluster))
        .isEqualTo(
            new Decision.Commit(new ReplicatedCommand.ChangeRule(DurabilityRule.NONE_REQUIRED)));
  }

  @ParameterizedTest
  @CsvSource({"true, 1000, true", "true, 999, false", "false, 9999, false"})
  void aPairDoesNotWaitItsFallbackTimeForAPlannedStop(
      boolean planned, long waited, boolean fallsBack) {
    ClusterBuilder cluster =
        pair().sees("b", new ObservedServer.Down(false)).given(v -> v.shortFor(waited));
    if (planned) {
      cluster
          .facts("b", FactsBuilder::plannedStop)
          .silent("b", 3000)
          .missing("b", 3000); // its host is off
    }

    assertThat(DurabilityRuleUpdater.decide(cluster.view()) instanceof Decision.Commit)
        .isEqualTo(fallsBack);
  }

  @Test
  void aStandbyThatAnnouncesItsStopLeavesTheRuleWhileItStillStreams() {
    assertThat(DurabilityRuleUpdater.decide(pair().facts("b", FactsBuilder::plannedStop).view()))
        .isEqualTo(
            new Decision.Commit(new ReplicatedCommand.ChangeRule(DurabilityRule.NONE_REQUIRED)));
  }

  /** Commits would wait for its replay, and no fallback would come while it is connected. */
  @Test
  void underRemoteApplyADelayedStandbyLeavesTheRuleEvenAsTheLastOne() {
    ClusterBuilder cluster =
        pair().policy(Policies.remoteApply(1)).sees("b", aStandby().delayed().build());

    assertThat(DurabilityRuleUpdater.decide(cluster.view()))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.ChangeRule(DurabilityRule.anyOf(1, List.of()))));
  }

  @Test
  void neitherATagNorALostDiskMakesAPairOfThreeNodes() {
    assertThat(ruleWithoutB(withReportingNode().facts("b", FactsBuilder::plannedStop)))
        .isInstanceOf(Decision.Hold.class);

    ClusterBuilder cluster = pair().withStandby("c").pendingRule(1, "b").activate().reenrolled("c");
    assertThat(ruleWithoutB(cluster.sees("c", new ObservedServer.Absent())))
        .isInstanceOf(Decision.Hold.class);
  }

  @Test
  void aSwitchoverAfterAFallbackAsksForNoMoreStandbysThanBefore() {
    ClusterBuilder cluster = aCluster(Policies.standbys(2));
    cluster
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .pendingRule(1, "b")
        .activate()
        .unheard("c");
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(Texts.node("a"), Texts.node("b"), "an operator")));
    cluster.apply(new ReplicatedCommand.StopPrimary(new Epoch(2)));
    cluster.apply(new ReplicatedCommand.BeginSwitchoverEpoch(Texts.node("b"), Optional.empty()));
    cluster.promised("a").sees("a", new ObservedServer.Down(false)).candidate("b", "1:100");

    assertThat(choice(cluster).required()).isEqualTo(1);
  }

  @Test
  void aRestartWaitsForItsAgentToReconnectIfNoOtherPrimaryCouldCommit() {
    ClusterBuilder cluster = pair().neverAcknowledges("a");
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(Texts.node("a"), Texts.node("a"), "an operator")));
    cluster.apply(new ReplicatedCommand.StopPrimary(new Epoch(2)));
    cluster.apply(new ReplicatedCommand.BeginSwitchoverEpoch(Texts.node("a"), Optional.empty()));
    cluster.promised("a").sees("a", new ObservedServer.Down(false)).candidate("b", "1:100");

    assertThat(Failover.decide(cluster.reconnected("a").view()))
        .isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_TARGET));
    assertThat(choice(cluster.silent("a", 2000)).candidate()).hasToString("b");
  }

  @Test
  void aSwitchoverIsRefusedIfCommitsWouldWaitForTheOldPrimarysApplyDelay() {
    ClusterBuilder cluster = pair().primary(p -> p.delayed());
    assertThat(SwitchoverPreflight.findFirstProblem(cluster.view(), Texts.node("b"))).isEmpty();

    cluster.policy(Policies.remoteApply(1));
    assertThat(SwitchoverPreflight.findFirstProblem(cluster.view(), Texts.node("b"))).isPresent();
  }

  @Test
  void aFailoverWaitsForTheOnlyNodeWithEnoughStandbysToReconnect() {
    ClusterBuilder cluster =
        pair().withNode("c", aStandby().build()).grantSyncStandby("c").neverAcknowledges("c");
    cluster.begin().unheard("a").candidate("b", "1:100").reconnected("c");

    assertThat(Failover.decide(cluster.view()))
        .isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_BETTER_CHOICE));
    assertThat(Failover.decide(cluster.silent("c", 2000).view()))
        .isEqualTo(new Decision.Hold(NoActionReason.OLD_PRIMARY_NEEDED_AS_STANDBY));
  }

  @Test
  void aNewPrimaryWithoutStandbysYieldsOnceToANodeThatHasEnough() {
    ClusterBuilder cluster =
        withReportingNode().neverAcknowledges("a").begin().choosePromotion("b", "1:100", "", 1);
    cluster
        .grantSyncStandby("a")
        .candidate("a", "1:100")
        .promised("b")
        .primary(p -> p.lineage("1:100 2").at("2:200"));
    Decision waits = new Decision.Hold(NoActionReason.WAITING_FOR_FIRST_COMMIT);
    assertThat(Failover.decide(cluster.given(v -> v.shortFor(29_999)).view())).isEqualTo(waits);

    Decision decision = Failover.decide(cluster.given(v -> v.shortFor(30_000)).view());
    assertThat(decision).isInstanceOf(Decision.Commit.class);
    cluster.apply(((Decision.Commit) decision).command());
    assertThat(cluster.state().history().getLast().forced())
        .contains(
            new ForcedFailover(
                new Epoch(3),
                Texts.node("b"),
                Texts.node("a"),
                false,
                Optional.empty(),
                "the managers"));

    cluster
        .choosePromotion("b", "1:100", "", 1)
        .grantSyncStandby("a")
        .promised("a b")
        .primary(p -> p.lineage("1:100 3").at("3:200"));
    assertThat(Failover.decide(cluster.view())).isEqualTo(waits);
  }

  /** As primary, b could never commit, and the old primary might diverge from it. */
  @Test
  void aFailoverWaitsForTheSlowStartOfTheOnlyNodeThatCouldCommit() {
    ClusterBuilder cluster =
        withReportingNode()
            .neverAcknowledges("a")
            .begin()
            .candidate("b", "1:100")
            .candidate("c", "1:100");
    cluster.promised("a").sees("a", new ObservedServer.Unresponsive("starting"));

    assertThat(Failover.decide(cluster.given(v -> v.operationMillis(29_999)).view()))
        .isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_OLD_PRIMARY));
    assertThat(choice(cluster.candidate("a", "1:100")).candidate()).hasToString("a");
  }

  @Test
  void aSwitchoverIsRefusedIfNoNodeCouldAcknowledgeAfterwards() {
    assertThat(SwitchoverPreflight.findFirstProblem(pair().view(), Texts.node("b"))).isEmpty();
    assertThat(
            SwitchoverPreflight.findFirstProblem(
                pair().neverAcknowledges("a").view(), Texts.node("b")))
        .isPresent();
  }

  @ParameterizedTest
  @CsvSource({"9999, true, false", "10000, true, true", "60000, false, false"})
  void aDelayIsSuspendedOnlyIfCommitsHaveWaitedLongAndTheTagAllowsIt(
      long waited, boolean acknowledge, boolean suspended) {
    ClusterBuilder cluster =
        pair()
            .withNode("c", aStandby().delayed().unsettled().build())
            .given(v -> v.unacknowledged(100, waited));
    if (!acknowledge) {
      cluster.neverAcknowledges("c");
    }

    assertThat(suspendsDelayOfC(cluster)).as("after its start").isEqualTo(suspended);
    assertThat(suspendsDelayOfC(cluster.grantSyncStandby("c")))
        .as("with a grant")
        .isEqualTo(suspended);
    cluster.sees("c", aStandby().delayed().streamingFrom("a:1", "c_3").build());
    assertThat(suspendsDelayOfC(cluster)).as("once it streams").isFalse();
  }

  @Test
  void aRestartedDelayedStandbyReplaysIfAFailoverNeedsItsEvidence() {
    ClusterBuilder cluster = pair().withStandby("c").begin().unheard("a").candidate("b", "1:100");
    cluster.promised("c").sees("c", aStandby().delayed().unsettled().build());

    assertThat(suspendsDelayOfC(cluster)).isFalse();
    assertThat(suspendsDelayOfC(cluster.given(v -> v.operationMillis(10_000)))).isTrue();
  }

  @Test
  void aRestartedDelayedStandbyReplaysIfNoOtherNodeMayBePromoted() {
    ClusterBuilder cluster =
        pair().withNode("c", aStandby().delayed().unsettled().build()).neverAcknowledges("c");
    cluster
        .begin()
        .unheard("a")
        .candidate("b", "1:100")
        .promised("c")
        .given(v -> v.operationMillis(10_000));

    assertThat(suspendsDelayOfC(cluster)).isFalse();
    assertThat(suspendsDelayOfC(cluster.promotion("b", PromotionPriority.MUST_NOT))).isTrue();
  }

  @Test
  void aDelayIsSuspendedAtOnceIfAHigherWNeedsTheStandby() {
    ClusterBuilder cluster =
        aCluster(Policies.standbys(2)).withPrimary("a").withStandby("b").withStandby("c");
    cluster.pendingRule(1, "b").activate().grantSyncStandby("c").pendingRule(2, "b c");
    cluster.sees("c", aStandby().delayed().build()).given(v -> v.shortFor(0));

    assertThat(suspendsDelayOfC(cluster)).isTrue();
  }

  private static boolean suspendsDelayOfC(ClusterBuilder cluster) {
    return NodeGoals.computeGoal(cluster.view(), Texts.node("c"))
        .orElseThrow()
        .suspendsApplyDelay();
  }

  @Test
  void aSwitchoverWaitsForAFollowerThatMayStillStart() {
    ClusterBuilder cluster =
        aCluster(Policies.standbys(2))
            .withPrimary("a")
            .withStandby("b")
            .withStandby("c")
            .silent("c", 2000);

    assertThat(SwitchoverPreflight.check(cluster.view(), Texts.node("b")))
        .filteredOn(f -> !f.passed())
        .isNotEmpty()
        .noneMatch(
            f -> SwitchoverPreflight.needsOperator(cluster.view(), Texts.node("b"), f.check()));
  }

  @Test
  void aSwitchoverWithoutATargetFollowsDelaysAndTags() {
    ClusterBuilder cluster =
        pair()
            .withStandby("c")
            .withStandby("d")
            .sees("b", aStandby().delayed().build())
            .promotion("c", PromotionPriority.PREFER_NOT);

    assertThat(
            Texts.nodes("b c d").stream()
                .sorted(SwitchoverPreflight.buildTargetComparator(cluster.view())))
        .containsExactlyElementsOf(Texts.nodes("d c b"));
  }

  private static ClusterBuilder pair() {
    return aCluster().withPrimary("a").withStandby("b");
  }

  private static ClusterBuilder withReportingNode() {
    return pair()
        .withNode("c", aStandby().build())
        .neverAcknowledges("c")
        .promotion("c", PromotionPriority.MUST_NOT)
        .grantSyncStandby("c");
  }

  private static Decision ruleWithoutB(ClusterBuilder cluster) {
    cluster.primary(p -> p.noWalsender(cluster.grant("b").applicationName()));
    return DurabilityRuleUpdater.decide(
        cluster.missing("b", 60_000).given(v -> v.shortFor(60_000)).view());
  }

  private static PrimaryChoice choice(ClusterBuilder cluster) {
    Decision decision = Failover.decide(cluster.view());
    assertThat(decision).isInstanceOf(Decision.Commit.class);
    return ((ReplicatedCommand.Choose) ((Decision.Commit) decision).command()).choice();
  }
}
