package dev.primacy.core.candidate;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.Policies.withLoss;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.Failover;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.Completeness.FloorHeld;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests failovers of an asynchronous cluster whose standbys may lag by 50 bytes. */
final class LagLastSeenTest {

  private static final Policy POLICY =
      withLoss(withLease(Policy.ASYNC, LeaseTerms.DEFAULT), LossPolicy.ofLagLastSeen(50));

  private final ClusterBuilder cluster =
      aCluster(POLICY)
          .withPrimary("a")
          .withNode("b", StandbyBuilder.aStandby().build())
          .withNode("c", StandbyBuilder.aStandby().build());

  @Test
  void whatThePrimaryMayHaveWrittenUnseenIsReportedButNotLimited() {
    loseHost("a")
        .candidate("b", "1:100")
        .candidate("c", "1:140")
        .given(v -> v.sampled("1:150").unseen(5_000_000));
    assertThat(loss().orElseThrow().distanceBytes()).as("of the best candidate").isEqualTo(10);
    assertThat(loss().orElseThrow().unseenBytes()).hasValue(5_000_000);
    ClusterView view = cluster.view();
    assertThat(ForcedFailoverPreflight.of(view, Texts.node("c")).findAllowedLoss(view))
        .isEqualTo(loss());
  }

  @Test
  void theStrictLimitStillAppliesIfBothAreSet() {
    cluster.policy(
        withLoss(
            POLICY, new LossPolicy(Optional.of(99L), Optional.of(50L), LossPolicy.Fence.LEASE)));
    loseHost("a").candidate("b", "1:100").given(v -> v.sampled("1:100").unseen(100));
    assertThat(loss()).isEmpty();
  }

  @Test
  void walThatWasStillOnItsWayIsNoLag() {
    loseHost("a").candidate("b", "1:100").given(v -> v.sampled("1:1150").inFlight(999));
    assertThat(loss()).isEmpty();
    cluster.given(v -> v.inFlight(1000));
    assertThat(loss().map(FloorHeld::distanceBytes)).contains(1050L);
  }

  @Test
  void aLeaderWithoutASampleGoesByTheHighWaterMarks() {
    cluster.sees("a", PrimaryBuilder.aPrimary().at("1:200").build());
    loseHost("a").candidate("b", "1:149").given(v -> v.longUnseen());
    assertThat(loss()).isEmpty();
    cluster.candidate("b", "1:150");
    assertThat(loss().orElseThrow().unseenBytes()).isEmpty();
  }

  @Test
  void aRuleThatThePrimaryNeverConfirmedHoldsNothingUp() {
    cluster.pendingRule(0, "");
    loseHost("a").candidate("b", "1:100").given(v -> v.sampled("1:100"));
    assertThat(loss()).isPresent();
  }

  @Test
  void aSecondFailoverNeedsOnlyWhatTheFirstOneKept() {
    loseHost("a").candidate("b", "1:110").choosePromotion("b", "1:110", "", 0).confirm("1:110 2");
    loseHost("b").candidate("c", "1:109").given(v -> v.sampled("2:120"));
    assertThat(loss()).isEmpty();
    cluster.candidate("c", "1:110");
    assertThat(loss().map(FloorHeld::distanceBytes)).contains(10L);
  }

  @Test
  void aNodeWithMoreThanTheFirstFailoverKeptWillDoForTheSecond() {
    loseHost("a").candidate("b", "1:110").choosePromotion("b", "1:110", "", 0).confirm("1:110 2");
    loseHost("b").candidate("c", "1:130").given(v -> v.sampled("2:120"));
    assertThat(loss().map(FloorHeld::distanceBytes)).contains(10L);
  }

  @ParameterizedTest
  @CsvSource({"1:109, 2:120,", "1:110, 2:150, 40", "1:130, 2:150, 40", "1:130, 2:151,"})
  void theStrictLimitCountsFromThePromotionToo(String held, String sampled, Long lost) {
    cluster.policy(withLoss(POLICY, LossPolicy.ofDataLoss(50)));
    loseHost("a").candidate("b", "1:110").choosePromotion("b", "1:110", "", 0).confirm("1:110 2");
    loseHost("b").candidate("c", held).given(v -> v.sampled(sampled).unseen(10));
    assertThat(loss().map(FloorHeld::distanceBytes)).isEqualTo(Optional.ofNullable(lost));
  }

  @Test
  void aCrashedPrimaryIsWaitedForIfItAloneHoldsWal() {
    cluster.begin().promised("a").sees("a", new ObservedServer.Down(false));
    cluster.candidate("b", "1:100").candidate("c", "1:100").given(v -> v.sampled("1:110"));
    assertThat(Failover.decide(cluster.view()))
        .isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_OLD_PRIMARY));
    assertThat(goalOfOldPrimary()).isEqualTo(new Goal.Detached());
    cluster.candidate("c", "1:110");
    assertThat(Failover.decide(cluster.view())).isInstanceOf(Decision.Commit.class);
  }

  @ParameterizedTest
  @CsvSource({
    "CHECK_FAILED, false, true",
    "CHECK_FAILED, true, true",
    "EFFECT_FAILED, true, true",
    "EFFECT_FAILED, false, false"
  })
  void onlyAFailedStartEndsTheWaitForACrashedPrimary(
      Trouble.Kind kind, boolean isStarting, boolean waits) {
    ObservedServer server =
        isStarting
            ? new ObservedServer.Unresponsive("starting up")
            : new ObservedServer.Down(false);
    cluster.begin().promised("a").memory("a", m -> m.goal(new Goal.Detached()));
    cluster.sees("a", server).facts("a", f -> f.trouble(kind, "an error"));
    cluster.candidate("b", "1:100").candidate("c", "1:100").given(v -> v.sampled("1:110"));
    assertThat(goalOfOldPrimary()).isEqualTo(waits ? new Goal.Detached() : new Goal.Stopped());
    if (waits) {
      assertThat(Failover.decide(cluster.view())).isInstanceOf(Decision.Hold.class);
    }
  }

  @Test
  void aStandbyThatMayHoldMoreWalIsWaitedForInSpiteOfATrouble() {
    loseHost("a")
        .candidate("b", "1:100")
        .sees("c", StandbyBuilder.aStandby().stillReceiving().build())
        .facts("c", f -> f.trouble(Trouble.Kind.LOGIN_REFUSED, "wrong password"))
        .given(v -> v.sampled("1:100").unseen(10));
    assertThat(Failover.decide(cluster.view()))
        .isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_BETTER_CHOICE));
  }

  @Test
  void aLongCrashRecoveryTimesOutIfTheLossIsWithinTheLimit() {
    cluster
        .begin()
        .promised("a")
        .memory("a", m -> m.goal(new Goal.Detached()))
        .sees("a", new ObservedServer.Unresponsive("starting up"));
    cluster
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .given(v -> v.sampled("1:150").operationMillis(9_999));
    assertThat(goalOfOldPrimary()).isEqualTo(new Goal.Detached());
    cluster.given(v -> v.sampled("1:151").operationMillis(10_000));
    assertThat(goalOfOldPrimary()).isEqualTo(new Goal.Detached());
    cluster.given(v -> v.sampled("1:150"));
    assertThat(goalOfOldPrimary()).isEqualTo(new Goal.Stopped());

    cluster.sees("a", new ObservedServer.Down(true));
    assertThat(goalOfOldPrimary()).isEqualTo(new Goal.Stopped());
    cluster.sees("a", new ObservedServer.Down(false));
    assertThat(goalOfOldPrimary()).isEqualTo(new Goal.Stopped());
    assertThat(Failover.decide(cluster.view())).isInstanceOf(Decision.Commit.class);
  }

  private Goal goalOfOldPrimary() {
    return NodeGoals.computeGoal(cluster.view(), Texts.node("a")).orElseThrow();
  }

  private ClusterBuilder loseHost(String primary) {
    return cluster.begin().silent(primary, 60_000).given(v -> v.leaseEndsIn(primary, 0));
  }

  /** Returns the loss of the failover; empty if there is no failover. */
  private Optional<FloorHeld> loss() {
    ClusterView view = cluster.view();
    ChoosingPrimary begun = (ChoosingPrimary) view.state().operation();
    return PrimaryChoiceResult.of(view, begun, FailoverCandidate.of(view, begun))
        .choice()
        .map(choice -> (FloorHeld) choice.completeness().getLast());
  }
}
