package dev.primacy.core.decision;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ReplicatedCommand.BeginSwitchoverEpoch;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationProblem.Kind;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.PoolerHold;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the primary a is stopped in a switchover to b (decision 0065). */
final class PrimaryStopTest {

  private static final Switchover REQUESTED = new Switchover(node("a"), node("b"), "an operator");
  private static final Switchover FOR_FAULT =
      Switchover.forFault(new EpochCause(node("a"), Verdict.REFUSES_CLIENTS, List.of()), node("b"));

  private ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void aBusyPrimaryIsDrainedIfAnotherStandbyCanFollowTheTarget() {
    DrainTerms terms = new DrainTerms(cluster.grant("b").applicationName(), true);
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(REQUESTED));
    assertThat(((Goal.PrepareSwitchover) goal()).drainsIfBusy()).isTrue();

    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));

    assertThat(goal()).isEqualTo(new Goal.StopPrimary(Optional.of(terms)));
  }

  @ParameterizedTest
  @CsvSource({"153, 3, false", "153, 40, true", "900, 200, true", "16, 0, true"})
  void theStopIsCleanWhileTheOtherStandbyNeedsLongToReplay(
      long megabytes, long perSecond, boolean drains) {
    long replayed = 1L << 31;
    String end = "1:" + (replayed + (megabytes << 20));
    cluster.sees("b", aStandby().at(end).build());
    StreamProgress progress = StreamProgress.unknown(ViewBuilder.NOW);
    for (int ago = 5; ago >= 0; ago--) {
      cluster.sees("c", aStandby().at(end).replayed(replayed - ago * (perSecond << 20)).build());
      progress =
          progress.withReport(
              cluster.observationsByNode().report("c"),
              Lsn.ZERO,
              cluster.state().policy(),
              ViewBuilder.NOW.minusMillis(ago * 1000L));
    }
    StreamProgress measured = progress;
    cluster.given(v -> v.progress("c", measured));

    stop(REQUESTED);

    assertThat(((Goal.StopPrimary) goal()).drain().isPresent()).isEqualTo(drains);
  }

  @Test
  void aSkippedCheckpointIsOrderedAgainIfTheOtherStandbyFails() {
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(REQUESTED));
    long skipped = ((Goal.PrepareSwitchover) goal()).checkpoint();

    cluster.sees("c", new ObservedServer.Down(false));

    assertThat(((Goal.PrepareSwitchover) goal()).checkpoint()).isGreaterThan(skipped);
  }

  @Test
  void theStopIsCleanWithTwoNodesAndForARestart() {
    stop(new Switchover(node("a"), node("a"), "an operator"));
    assertThat(goal()).isEqualTo(Goal.StopPrimary.CLEANLY);

    cluster = ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
    stop(REQUESTED);
    assertThat(goal()).isEqualTo(Goal.StopPrimary.CLEANLY);
  }

  @Test
  void theSwitchoverWaitsForTheTargetButNotForTheProcessesOfADrainedPrimary() {
    stop(REQUESTED);
    drainAt("1:200");
    cluster.sees("b", aStandby().at("1:150").stillReceiving().build());
    assertThat(decide()).isEqualTo(new Hold(NoActionReason.WAITING_FOR_TARGET));

    cluster.sees("b", aStandby().at("1:200").build());

    assertThat(decide())
        .isEqualTo(new Commit(new BeginSwitchoverEpoch(node("b"), Optional.empty())));
  }

  @Test
  void anAsynchronousClusterWaitsForTheFenceAndLosesNothing() {
    cluster = ClusterBuilder.aCluster(Policy.ASYNC).withPrimary("a").withStandby("b");
    stop(REQUESTED);
    drainAt("1:200");
    cluster.apply(new BeginSwitchoverEpoch(node("b"), Optional.empty()));
    cluster.promised("a").candidate("b", "1:200");
    assertThat(decide()).isInstanceOf(Hold.class);

    cluster.sees("a", new ObservedServer.Down(false));

    var choose = (ReplicatedCommand.Choose) ((Commit) decide()).command();
    assertThat(choose.choice().completeness())
        .hasOnlyElementsOfType(Completeness.FinalPosition.class);
  }

  /** The managers start it if the target takes more than 2 s to detach. */
  @Test
  void aDrainedPrimaryStaysEvidenceWhileItReplays() {
    cluster = ClusterBuilder.aCluster(Policy.ASYNC).withPrimary("a").withStandby("b");
    stop(REQUESTED);
    cluster.apply(new BeginSwitchoverEpoch(node("b"), Optional.empty()));
    cluster
        .sees("a", new ObservedServer.Unresponsive("recovering"))
        .promised("a")
        .candidate("b", "1:200");
    assertThat(decide()).as("without a drain").isInstanceOf(Hold.class);

    cluster.facts("a", f -> f.drained("1:201")).given(v -> v.operationMillis(40_000));
    assertThat(decide()).as("while only it has its last commits").isInstanceOf(Hold.class);

    cluster.facts("a", f -> f.drained("1:200").shutdown(true, 1, ""));
    assertThat(decide()).as("while its processes may still exit").isInstanceOf(Hold.class);

    cluster.facts("a", f -> f.shutdown(false, 1, ""));
    cluster.memory("a", m -> m.goal(new Goal.PromiseOnly()));
    assertThat(decide()).as("unless its agent keeps it a standby").isInstanceOf(Hold.class);

    cluster.memory("a", m -> m.goal(new Goal.Detached()));

    var choose = (ReplicatedCommand.Choose) ((Commit) decide()).command();
    assertThat(choose.choice().completeness())
        .hasOnlyElementsOfType(Completeness.FinalPosition.class);
  }

  @Test
  void aSwitchoverForAFaultWaitsOnlyBrieflyForThePoolers() {
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(FOR_FAULT));
    cluster.given(v -> v.poolers(new PoolerHold(0, 0)).operationMillis(1_900));
    assertThat(goal()).as("without a checkpoint").isInstanceOf(Goal.BePrimary.class);
    assertThat(decide()).isEqualTo(new Hold(NoActionReason.WAITING_FOR_POOLERS));

    cluster.given(v -> v.operationMillis(2_000));

    assertThat(((Commit) decide()).command()).isInstanceOf(ReplicatedCommand.StopPrimary.class);
  }

  @Test
  void aSlowSwitchoverForAFaultBecomesAFailover() {
    stop(FOR_FAULT);
    cluster.given(v -> v.operationMillis(4_900));
    assertThat(((Goal.StopPrimary) goal()).drain().orElseThrow().onlyIfBusy()).isFalse();
    assertThat(decide()).isEqualTo(new Hold(NoActionReason.WAITING_FOR_PRIMARY_TO_STOP));

    cluster.given(v -> v.operationMillis(5_000));
    var begin =
        new BeginSwitchoverEpoch(
            node("b"), Optional.of(OperationProblem.of(Kind.PRIMARY_NOT_STOPPED)));
    assertThat(decide()).isEqualTo(new Commit(begin));

    cluster.apply(begin).given(v -> v.operationMillis(0));
    assertThat(goal()).as("and is not reinstated").isEqualTo(new Goal.Stopped());
  }

  @ParameterizedTest
  @CsvSource({"16, WAITING_FOR_CHECKPOINT", "168, WAITING_FOR_TARGET"})
  void aMoveToAnotherSiteWaitsUntilThatSiteHasCaughtUp(long megabytes, NoActionReason expected) {
    long end = 100 + (megabytes << 20);
    cluster = Sites.aWritableSite();
    List.of("b", "c")
        .forEach(n -> cluster.primary(p -> p.walsender(cluster.grant(n).applicationName(), end)));
    cluster
        .primary(p -> p.at("1:" + end).replaying(ObservedServer.Upstream.STANDBY_LEADER, end, 100))
        .apply(
            new ReplicatedCommand.PrepareSwitchover(
                new Switchover(node("a"), node("a"), "an operator", OptionalLong.of(7))));

    assertThat(decide()).isEqualTo(new Hold(expected));
  }

  private void stop(Switchover request) {
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(request));
    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next())).promised("a");
  }

  private void drainAt(String end) {
    cluster
        .sees("a", new ObservedServer.Unresponsive("stopping"))
        .facts("a", f -> f.shutdown(true, 0, "").drained(end));
  }

  private Goal goal() {
    return NodeGoals.computeGoal(cluster.view(), node("a")).orElseThrow();
  }

  private Decision decide() {
    return Failover.decide(cluster.view());
  }
}
