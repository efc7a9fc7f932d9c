package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLoss;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The primary a has failed. Node b should lead, but c holds more WAL. */
final class CatchUpTest {
  private static final NodeId B = Texts.node("b");
  private static final Goal FETCH =
      new Goal.CatchUp(
          Optional.of(
              new Goal.CatchUp.Source(
                  ClusterBuilder.address("c"), Texts.at("1:100"), Lineage.FIRST)));

  private final ClusterBuilder cluster =
      aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .promotion("c", PromotionPriority.MUST_NOT);

  @Test
  void theNextPrimaryFetchesTheWalAndIsChosenOnlyWhenItIsDetachedAgain() {
    failOver();
    assertThat(goalOfB()).isEqualTo(FETCH);

    fetchesAt("1:95", 0);
    assertThat(goalOfB()).isEqualTo(FETCH);

    fetchesAt("1:100", 0);
    assertThat(decision()).isEqualTo("CATCHING_UP");

    cluster.candidate("b", "1:100");
    assertThat(decision()).isEqualTo("b CHOSEN, c WAL_SOURCE");
  }

  @Test
  void anUnfitNodeWithMoreWalLetsTheFitOneCatchUp() {
    cluster
        .promotion("c", PromotionPriority.PREFER)
        .facts("c", f -> f.defects("collation_mismatch"));
    failOver();
    assertThat(goalOfB()).isEqualTo(FETCH);

    fetchesAt("1:100", 0);
    cluster.candidate("b", "1:100");
    assertThat(decision()).isEqualTo("b CHOSEN, c WAL_SOURCE");
  }

  @Test
  void anUnfitNodeWaitsAWhileForTheCrashedPrimary() {
    cluster
        .begin()
        .candidate("c", "1:100")
        .candidate("b", "1:100")
        .facts("b", f -> f.defects("collation_mismatch"))
        .sees("a", new ObservedServer.Unresponsive("starting"))
        .given(v -> v.operationMillis(9_000));
    assertThat(decision()).isEqualTo("WAITING_FOR_BETTER_CHOICE");

    cluster.given(v -> v.operationMillis(10_000));
    assertThat(decision()).startsWith("b CHOSEN");
  }

  @Test
  void levelStandbysPayNothing() {
    failOver().candidate("b", "1:100");

    assertThat(decision()).isEqualTo("b CHOSEN, c EXCLUDED");
    assertThat(goalOfB()).isEqualTo(new Goal.Detached());
  }

  @Test
  void withoutTheSourceTheEvidenceIsMissingAgain() {
    failOver();
    fetchesAt("1:95", 0);

    cluster.silent("c", 60_000);
    assertThat(goalOfB()).isEqualTo(new Goal.Detached());
    cluster.candidate("b", "1:95");
    assertThat(decision()).isEqualTo("OLD_PRIMARY_NOT_FENCED");

    cluster.silent("c", 0);
    assertThat(goalOfB()).isEqualTo(FETCH);
  }

  @Test
  void aStalledCatchUpGoesOnIfNothingElseIsSafe() {
    failOver();
    fetchesAt("1:90", 60_000);

    assertThat(goalOfB()).isEqualTo(FETCH);
  }

  @Test
  void otherwiseTheSourceIsPromoted() {
    cluster.promotion("c", PromotionPriority.PREFER_NOT);
    failOver();
    fetchesAt("1:90", 9_999);
    assertThat(goalOfB()).isEqualTo(FETCH);

    fetchesAt("1:90", 10_000);
    assertThat(goalOfB()).isEqualTo(new Goal.Detached());
    assertThat(decision()).as("b is evidence only when it is detached").isEqualTo("CATCHING_UP");

    cluster.candidate("b", "1:90");
    assertThat(decision()).isEqualTo("c CHOSEN, b BEHIND");
  }

  @Test
  void walThatNoCommitNeedsIsDiscardedSoon() {
    cluster.neverAcknowledges("c").pendingRule(1, "b").activate();
    failOver();
    fetchesAt("1:90", 2_000);
    assertThat(goalOfB()).isEqualTo(new Goal.Detached());

    cluster.candidate("b", "1:90");
    assertThat(decision()).isEqualTo("b CHOSEN, c LEFT_AHEAD");
  }

  @Test
  void butNotIfCommitsWouldThenWaitForTheRewindOfTheSource() {
    cluster.pendingRule(1, "b").activate();
    failOver();
    fetchesAt("1:90", 9_999);

    assertThat(goalOfB()).isEqualTo(FETCH);
  }

  @Test
  void aLossThatThePolicyAllowsIsTheLastResort() {
    cluster.policy(withLoss(Policy.ASYNC, LossPolicy.ofLagLastSeen(50))).pendingRule(0, "");
    cluster.apply(
        new ReplicatedCommand.ActivateRule(
            cluster.state().revision(),
            Optional.of(new LoggedDurabilityRule.Floor.At(Texts.at("1:80")))));
    cluster
        .begin()
        .promised("a")
        .sees("a", new ObservedServer.Down(false))
        .candidate("b", "1:90")
        .candidate("c", "1:100");
    fetchesAt("1:90", 9_999);
    assertThat(goalOfB()).isEqualTo(FETCH);

    fetchesAt("1:90", 10_000);
    assertThat(goalOfB()).isEqualTo(new Goal.Detached());
  }

  @Test
  void aStandbyThatLetsNobodyInGetsTimeToFetch() {
    failOver();
    fetchesAt("1:90", 0);
    cluster.sees(
        "b",
        new ObservedServer.Unresponsive(
            "closed",
            Optional.of(ObservedServer.Upstream.forCatchUp(ClusterBuilder.address("c")))));

    assertThat(goalOfB()).isEqualTo(FETCH);
  }

  @Test
  void aDelayedStandbyIsNotPromotedForItsWal() {
    cluster.promotion("c", PromotionPriority.NEUTRAL);
    failOver().sees("c", aStandby().delayed().build());

    assertThat(goalOfB()).isEqualTo(FETCH);
  }

  @Test
  void theQuickestAgentDoesNotBeatTheTags() {
    cluster
        .promotion("c", PromotionPriority.PREFER_NOT)
        .withStandby("d")
        .promotion("d", PromotionPriority.PREFER_NOT)
        .pendingRule(1, "c d")
        .activate();
    cluster.begin().unheard("a").candidate("c", "1:100").candidate("d", "1:100");
    assertThat(decision()).isEqualTo("WAITING_FOR_BETTER_CHOICE");

    cluster.given(v -> v.operationMillis(2_000));
    assertThat(decision()).isEqualTo("c CHOSEN, d EQUAL");
  }

  private ClusterBuilder failOver() {
    return cluster.begin().unheard("a").candidate("b", "1:90").candidate("c", "1:100");
  }

  /** Lets b report this position twice, so many milliseconds apart. */
  private void fetchesAt(String position, long millis) {
    cluster.memory("b", m -> m.goal(FETCH));
    cluster.sees(
        "b",
        aStandby()
            .at(position)
            .streamingFrom(ObservedServer.Upstream.forCatchUp(ClusterBuilder.address("c")))
            .build());
    AgentReport report = cluster.view().findFreshReport(B).orElseThrow();
    MonoTime first = ViewBuilder.NOW.minusMillis(millis);
    cluster.given(v ->
        v.progress(
            "b",
            StreamProgress.unknown(first)
                .withReport(report, Lsn.ZERO, Policy.QUORUM, first)
                .withReport(report, Lsn.ZERO, Policy.QUORUM, ViewBuilder.NOW)));
  }

  private Goal goalOfB() {
    return NodeGoals.computeGoal(cluster.view(), B).orElseThrow();
  }

  private String decision() {
    return switch (Failover.decide(cluster.view())) {
      case Decision.Hold(var reason) -> reason.name();
      case Decision.Commit(var command) ->
          ((ReplicatedCommand.Choose) command)
              .choice().ranking().stream()
                  .map(r -> r.node() + " " + r.standing())
                  .collect(Collectors.joining(", "));
    };
  }
}
