package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withBudget;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.Policy.Budget;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that failovers in a row are slowed down, and never wait for an operator. */
final class FailoverBudgetTest {

  private static final String HOLD = "TOO_MANY_FAILOVERS";
  private static final Observation EXIT =
      new Observation("agent", Observation.Seen.EXIT_REPORTED, 0);
  private static final Budget ONE = new Budget(1, Duration.ofMinutes(10));
  private static final Budget TWO = new Budget(2, Duration.ofMinutes(10));

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void replacesAPrimaryOnlyWithinTheBudget(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> replacesAPrimaryOnlyWithinTheBudget() {
    return Stream.of(
        arguments("the first crash is answered by a failover", crashed(trio(ONE)), "begin 2: a"),
        arguments("a lost host is waited for", gone(failedOver(ONE), 4999), HOLD),
        arguments("but only for the delay", gone(failedOver(ONE), 5000), "begin 3: b"),
        arguments("and not within the budget", gone(failedOver(TWO), 0), "begin 3: b"),
        arguments(
            "a hung disk is replaced after the delay too",
            failedOver(ONE).given(v -> v.judged(Verdict.STORAGE_HUNG).suspectedFor(5000)),
            "begin 3: b"),
        arguments(
            "a crashed server does not wake up",
            crashed(failedOver(ONE)).sees("b", new ObservedServer.Down(false)),
            "begin 3: b"),
        arguments(
            "an operator ends the delay",
            gone(failedOver(ONE).apply(new ReplicatedCommand.ResumeFailovers()), 0),
            "begin 3: b"));
  }

  @Test
  void theDelayDoublesUpToAMinute() {
    assertThat(Stream.of(4, 5, 6, 7, 8, 9, 69).map(n -> Budget.DEFAULT.delayAfter(n).toSeconds()))
        .containsExactly(0L, 5L, 10L, 20L, 40L, 60L, 60L);
  }

  @Test
  void aCrashBeforeTheFirstCommitCountsButDoesNotKeepTheNodeForEver() {
    ClusterBuilder cluster = crashed(begin(trio(ONE), EXIT)).given(v -> v.sampled("2:120"));

    assertThat(awaitedAfterEarlyCrash(cluster)).contains(node("b"));
    assertThat(awaitedAfterEarlyCrash(cluster)).isEmpty();
  }

  private static Optional<NodeId> awaitedAfterEarlyCrash(ClusterBuilder cluster) {
    cluster
        .candidate("a", "1:100")
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "c", 1)
        .sees("b", new ObservedServer.Down(false));
    cluster.apply(((Commit) Failover.decide(cluster.view())).command());
    return FailoverBackoff.findRestartingPrimary(
        cluster.view(), (Operation.ChoosingPrimary) cluster.state().operation());
  }

  @Test
  void aCleanStopIsNoCrashAndAFailedPromotionNoFurtherFailover() {
    Observation clean = new Observation("agent", Observation.Seen.CLEAN_STOP_REPORTED, 0);
    ClusterState state =
        begin(trio(ONE), EXIT, clean).choosePromotion("b", "1:100", "c", 1).begin().view().state();

    assertThat(state.failovers().count()).isOne();
    assertThat(state.failovers().crashes()).isZero();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void bringsBackTheSamePrimaryWhenTheBudgetIsSpent(
      String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> bringsBackTheSamePrimaryWhenTheBudgetIsSpent() {
    return Stream.of(
        arguments("the standby alone could go on, and must not", lostAgain(ONE), HOLD),
        arguments("its host is gone too", after(5000, lostAgain(ONE)), "choose c"),
        arguments(
            "it may still start",
            after(59_999, lostAgain(ONE).sees("b", new ObservedServer.Down(false))),
            HOLD),
        arguments(
            "it does not start",
            after(60_000, lostAgain(ONE).sees("b", new ObservedServer.Down(false))),
            "choose c"),
        arguments(
            "its data are gone", lostAgain(ONE).sees("b", new ObservedServer.Absent()), "choose c"),
        arguments(
            "the earlier failover followed no crash",
            lostAgain(takenOver(begin(trio(ONE)))),
            "choose c"),
        arguments("within the budget it does", lostAgain(TWO), "choose c"),
        arguments(
            "the old primary has started again: it is the one",
            withCandidates(lostAgain(ONE), "b", "2:120"),
            "choose b"),
        arguments(
            "within the budget the best of them is",
            withCandidates(lostAgain(TWO), "b", "2:120")
                .promotion("b", PromotionPriority.PREFER_NOT),
            "choose c"),
        arguments(
            "the budget goes before the promotion class",
            withCandidates(lostAgain(ONE), "b", "2:120")
                .promotion("b", PromotionPriority.PREFER_NOT),
            "choose b"),
        arguments(
            "it has lost what a standby holds: no acknowledged commit is given up for the budget",
            withCandidates(lostAgain(ONE), "b", "2:110"),
            "CATCHING_UP"),
        arguments(
            "an operator lets it go on in the middle of it",
            lostAgain(ONE).apply(new ReplicatedCommand.ResumeFailovers()),
            "choose c"));
  }

  /**
   * Within the budget the crashed primary stays stopped, because the standbys can manage without
   * it.
   */
  @Test
  void startsTheCrashedPrimaryThatAloneMayComeBack() {
    assertThat(goalOfTheCrashed(TWO)).contains(new Goal.Stopped());
    assertThat(goalOfTheCrashed(ONE)).contains(new Goal.Detached());
  }

  private static Optional<Goal> goalOfTheCrashed(Budget budget) {
    ClusterBuilder cluster = withCandidates(loseB(failedOver(budget)), "a", "2:120");
    return NodeGoals.computeGoal(
        cluster.sees("b", new ObservedServer.Down(false)).view(), node("b"));
  }

  @Test
  void countsFromZeroAgainOnceAPrimaryHasLasted() {
    ClusterBuilder served = failedOver(ONE).given(v -> v.judged(Verdict.HEALTHY));
    assertThat(said(served.given(v -> v.operationMillis(599_999)))).isEqualTo("PRIMARY_HEALTHY");
    assertThat(said(served.given(v -> v.operationMillis(600_000)))).isEqualTo("ResumeFailovers[]");
  }

  @Test
  void logsNothingWhereNoFailoverIsCounted() {
    ClusterBuilder quiet =
        trio(ONE).given(v -> v.judged(Verdict.HEALTHY)).given(v -> v.operationMillis(600_000));
    assertThat(said(quiet)).isEqualTo("PRIMARY_HEALTHY");
  }

  private static ClusterBuilder trio(Budget budget) {
    return aCluster(withBudget(Policy.QUORUM, budget))
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c");
  }

  private static ClusterBuilder crashed(ClusterBuilder cluster) {
    return cluster.given(v -> v.judged(Verdict.CRASHED, EXIT).suspectedFor(0));
  }

  private static ClusterBuilder gone(ClusterBuilder cluster, long millis) {
    return cluster
        .silent("b", 60_000)
        .given(v -> v.judged(Verdict.UNREACHABLE).suspectedFor(millis));
  }

  private static ClusterBuilder after(long millis, ClusterBuilder cluster) {
    return cluster.given(v -> v.operationMillis(millis));
  }

  private static ClusterBuilder begin(ClusterBuilder cluster, Observation... evidence) {
    ClusterState state = cluster.view().state();
    EpochCause cause =
        new EpochCause(state.primary().orElseThrow(), Verdict.CRASHED, List.of(evidence));
    return cluster.apply(new ReplicatedCommand.BeginEpoch(state.epoch().next(), cause));
  }

  /** Node b has taken over from a, which stays away. Node c follows b. */
  private static ClusterBuilder failedOver(Budget budget) {
    return takenOver(begin(trio(budget), EXIT));
  }

  private static ClusterBuilder takenOver(ClusterBuilder begun) {
    return begun
        .silent("a", 60_000)
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "c", 1)
        .confirm("1:100 2")
        .sees("b", aPrimary().at("2:120").lineage("1:100 2").marker(2).build())
        .sees("c", aStandby().at("2:120").lineage("1:100 2").build());
  }

  /** Node b is lost before a is rewound, and c is a failover candidate. */
  private static ClusterBuilder lostAgain(Budget budget) {
    return lostAgain(failedOver(budget));
  }

  private static ClusterBuilder lostAgain(ClusterBuilder cluster) {
    return loseB(cluster).silent("a", 0).candidate("a", "1:105");
  }

  private static ClusterBuilder loseB(ClusterBuilder cluster) {
    return withCandidates(begin(cluster.silent("b", 60_000), EXIT), "c", "2:120");
  }

  private static ClusterBuilder withCandidates(
      ClusterBuilder cluster, String node, String position) {
    return cluster.promised(node).sees(node, aStandby().at(position).lineage("1:100 2").build());
  }

  private static String said(ClusterBuilder cluster) {
    return switch (Failover.decide(cluster.view())) {
      case Hold(NoActionReason reason) -> reason.name();
      case Commit(ReplicatedCommand.BeginEpoch(var epoch, var cause)) ->
          "begin %s: %s".formatted(epoch, cause.node());
      case Commit(ReplicatedCommand.Choose(_, var choice)) -> "choose " + choice.candidate();
      case Commit(ReplicatedCommand other) -> String.valueOf(other);
    };
  }
}
