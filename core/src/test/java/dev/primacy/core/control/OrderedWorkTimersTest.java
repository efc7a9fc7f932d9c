package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.Goal;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.OrderedWork;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.MaxWalEndToFollow;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class OrderedWorkTimersTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final OrderedWorkTimers timers = new OrderedWorkTimers();
  private ClusterState seen = cluster.state();
  private MonoTime now = new MonoTime(0);

  @Test
  void aRebuildIsWorkFromItsOrderUntilItsAgentMustHaveReportedIt() {
    cluster.apply(
        new ReplicatedCommand.OrderRebuild(
            node("c"), RebuildReason.REQUESTED, RebuildJustification.REINIT));
    assertThat(findAfter(0).nodes()).containsExactly(node("c"));

    cluster.pendingRule(1, "b");
    assertThat(findAfter(14).nodes()).containsExactly(node("c"));
    assertThat(findAfter(1).nodes()).isEmpty();
  }

  @Test
  void aResumedNodeIsAtWorkOnlyUntilItStreamsAgain() {
    cluster.paused().memory("b", m -> m.goal(new Goal.Paused(Goal.Paused.Serving.READS)));
    assertThat(findAfter(0)).isEqualTo(OrderedWork.NONE);

    cluster.resumed();
    assertThat(findAfter(600).isUnderWay()).isTrue();
    assertThat(findAfter(1).nodes()).contains(node("b"));

    var limit = new MaxWalEndToFollow(Lineage.FIRST, Optional.empty());
    String primary = ClusterBuilder.address("a");
    cluster.memory("b", m -> m.goal(new Goal.BeStandby(primary, cluster.grant("b"), limit)));
    assertThat(findAfter(1).nodes()).doesNotContain(node("b"));
  }

  @Test
  void aChangeOfTheRuleIsWorkUntilItEndsOrHangs() {
    cluster.pendingRule(2, "b c");
    assertThat(findAfter(0).isUnderWay()).isTrue();
    assertThat(findAfter(10).isUnderWay()).isFalse();

    cluster.pendingRule(1, "b");
    assertThat(findAfter(0).isUnderWay()).isTrue();
    assertThat(findAfter(0).nodes()).as("a standby that is dropped has a fault").isEmpty();
    cluster.activate();
    assertThat(findAfter(0).isUnderWay()).isFalse();
  }

  @Test
  void thePhasesOfASwitchoverWithoutAPrimaryShareOneLimit() {
    prepareSwitchover();
    assertThat(findAfter(0).isUnderWay()).isTrue();
    assertThat(findAfter(10)).isEqualTo(OrderedWork.NONE);

    stopPrimary();
    assertThat(findAfter(0).nodes()).hasSize(3);
    cluster.apply(new ReplicatedCommand.BeginSwitchoverEpoch(node("b"), Optional.empty()));
    assertThat(findAfter(9).isUnderWay()).isTrue();
    assertThat(findAfter(1).isUnderWay()).isFalse();
  }

  @Test
  void aSwitchoverThatGoesWrongIsNoRoutine() {
    prepareSwitchover();
    stopPrimary();
    assertThat(findAfter(0).isUnderWay()).isTrue();

    cluster.apply(
        new ReplicatedCommand.BeginSwitchoverEpoch(
            node("a"), Optional.of(OperationProblem.of(OperationProblem.Kind.TARGET_NOT_RUNNING))));
    assertThat(findAfter(0).isUnderWay()).isFalse();
  }

  @Test
  void aFailoverIsNoRoutine() {
    cluster.begin();

    assertThat(findAfter(0)).isEqualTo(OrderedWork.NONE);
  }

  private void prepareSwitchover() {
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(new Switchover(node("a"), node("b"), "root")));
  }

  private void stopPrimary() {
    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));
  }

  private OrderedWork findAfter(int seconds) {
    now = now.plus(Duration.ofSeconds(seconds));
    if (!seen.equals(cluster.state())) {
      timers.onStateChanged(seen, cluster.state(), now);
      seen = cluster.state();
    }
    timers.forgetReturnedNodes(cluster.view());
    return timers.find(seen, now);
  }
}
