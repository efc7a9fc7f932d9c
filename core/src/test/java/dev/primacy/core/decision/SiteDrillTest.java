package dev.primacy.core.decision;

import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.withSource;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.lsn;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.DrillPreflight;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.report.ObservedServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SiteDrillTest {
  private final ClusterBuilder site = withSource(aStandbyCluster(), "x primary 1");

  @Test
  void leavesTheLeaderAndTheNextPrimaryAlone() {
    assertThat(findSpareNode()).contains(node("b"));
    site.promotion("a", PromotionPriority.MUST_NOT);
    assertThat(findSpareNode()).contains(node("c"));
    site.unheard("c");
    assertThat(findSpareNode()).isEmpty();
  }

  @Test
  void rewindsItsNodeOnlyAtItsEnd() {
    beginDrill();
    assertThat(computeGoal("b")).isInstanceOf(Goal.Drill.class);
    assertThat(computeGoal("a")).isInstanceOf(Goal.FollowSource.class);
    site.apply(new ReplicatedCommand.EndDrill());
    assertThat(computeGoal("b"))
        .isInstanceOfSatisfying(Goal.Rebuild.class, goal -> assertThat(goal.cloneOnly()).isFalse());
  }

  @Test
  void doesNotHoldUpTheRewindOfTheOtherNodes() {
    beginDrill();
    withSource(site, "x primary 1:90 2")
        .apply(new ReplicatedCommand.FollowSource(List.of(lsn(90))));
    assertThat(DecisionMaker.decide(site.view()))
        .isInstanceOfSatisfying(
            Decision.Commit.class,
            commit ->
                assertThat(commit.command()).isInstanceOf(ReplicatedCommand.OrderRebuild.class));
    assertThat(computeGoal("b")).isInstanceOf(Goal.Drill.class);
  }

  @Test
  void aRealPromotionEndsItAndIgnoresItsWal() {
    beginDrill();
    withSource(site, "nobody").sees("b", aStandby().at("101:900").lineage("1:100 101").build());
    var passed = (SitePreflight.Result.Passed) new SitePreflight(site.view()).checkPromotion(false);
    assertThat(((ReplicatedCommand.PromoteSite) passed.command()).end()).isEqualTo(lsn(100));
    site.apply(passed.command());
    assertThat(computeGoal("b")).isEqualTo(new Goal.Stopped());
  }

  @Test
  void aRealPromotionDoesNotWaitForItsNode() {
    beginDrill();
    var passed =
        (SitePreflight.Result.Passed)
            new SitePreflight(withSource(site, "nobody").view()).checkPromotion(false);
    site.apply(passed.command())
        .candidate("a", "1:100")
        .promised("b")
        .sees("b", new ObservedServer.Down(false))
        .silent("c", 60_000)
        .given(view -> view.operationMillis(5_000));
    assertThat(DecisionMaker.decide(site.view()))
        .isInstanceOfSatisfying(
            Decision.Commit.class,
            commit -> assertThat(commit.command()).isInstanceOf(ReplicatedCommand.Choose.class));
  }

  private void beginDrill() {
    site.apply(new ReplicatedCommand.BeginDrill(new SiteDrill(node("b"), 5499)))
        .sees("b", ObservedServer.Unresponsive.servingDrill());
  }

  private Optional<NodeId> findSpareNode() {
    return new DrillPreflight(site.view()).findSpareNode();
  }

  private Goal computeGoal(String name) {
    return NodeGoals.computeGoal(site.view(), node(name)).orElseThrow();
  }
}
