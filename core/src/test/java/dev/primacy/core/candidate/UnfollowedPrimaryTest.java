package dev.primacy.core.candidate;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.Choose;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.decision.Failover;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a new primary that runs, and to which no standby connects. */
final class UnfollowedPrimaryTest {

  private static final Decision WAITS = new Hold(NoActionReason.NEW_PRIMARY_NOT_FOLLOWED);

  /** Node b was promoted, and nobody acknowledges its first commit. */
  private static ClusterBuilder promoted() {
    return aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .begin()
        .candidate("a", "1:100")
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "a c", 1)
        .sees("b", aPrimary().at("2:110").lineage("1:100 2").build())
        .given(v -> v.shortFor(10_000));
  }

  private static ClusterBuilder behindAFirewall() {
    return promoted()
        .given(v -> v.asked("b", "a", Answer.TIMED_OUT))
        .given(v -> v.asked("b", "c", Answer.REFUSED))
        .given(v -> v.asked("a", "c", Answer.ANSWERED))
        .given(v -> v.asked("c", "b", Answer.ANSWERED));
  }

  private static Decision decision(ClusterBuilder cluster) {
    return Failover.decide(cluster.view());
  }

  @Test
  void isReplacedIfOthersCanBeReached() {
    assertThat(decision(behindAFirewall()))
        .isInstanceOfSatisfying(
            Commit.class,
            commit -> {
              EpochCause cause = ((BeginEpoch) commit.command()).cause();
              assertThat(cause.node()).isEqualTo(Texts.node("b"));
              assertThat(cause.verdict()).isEqualTo(Verdict.NOT_FOLLOWED);
              assertThat(cause.evidence())
                  .extracting(Observation::observer)
                  .containsExactly("agent a", "agent c");
            });
  }

  @Test
  void isReplacedIfTheOthersRefuseItsCertificate() {
    assertThat(decision(behindAFirewall().given(v -> v.asked("b", "c", Answer.UNVERIFIED))))
        .isInstanceOf(Commit.class);
    assertThat(Answer.UNVERIFIED.isFromServer())
        .as("a sign of life of a confirmed primary")
        .isTrue();
  }

  @Test
  void hasTenSecondsToFindAStandby() {
    assertThat(decision(behindAFirewall().given(v -> v.shortFor(9_999)))).isEqualTo(WAITS);
    assertThat(decision(behindAFirewall().given(v -> v.shortFor(1_999))))
        .isEqualTo(new Hold(NoActionReason.WAITING_FOR_FIRST_COMMIT));
  }

  @Test
  void staysIfAnyNodeReachesItOrNoneReachesAnother() {
    assertThat(decision(behindAFirewall().given(v -> v.asked("b", "c", Answer.REJECTED))))
        .isEqualTo(new Hold(NoActionReason.WAITING_FOR_FIRST_COMMIT));
    assertThat(
            decision(
                behindAFirewall()
                    .given(v -> v.asked("a", "c", Answer.TIMED_OUT))
                    .given(v -> v.asked("c", "b", Answer.TIMED_OUT))))
        .isEqualTo(WAITS);
  }

  /** It may have acknowledged commits through c, as far as the managers can prove. */
  @Test
  void staysIfTheOthersCannotProveThatTheyHoldEveryCommit() {
    assertThat(decision(behindAFirewall().silent("c", 60_000))).isEqualTo(WAITS);
  }

  @Test
  void stopsAndIsNotChosenAgainAlthoughItHoldsTheMost() {
    ClusterBuilder cluster =
        behindAFirewall()
            .apply(
                new BeginEpoch(
                    new Epoch(3),
                    new EpochCause(Texts.node("b"), Verdict.NOT_FOLLOWED, List.of())));
    assertThat(NodeGoals.computeGoal(cluster.view(), Texts.node("b"))).contains(new Goal.Stopped());
    cluster
        .candidate("a", "1:100")
        .candidate("c", "1:100")
        .promised("b")
        .sees("b", aStandby().at("2:110").lineage("1:100 2").build());
    assertThat(decision(cluster))
        .isInstanceOfSatisfying(
            Commit.class,
            commit ->
                assertThat(((Choose) commit.command()).choice().candidate())
                    .isEqualTo(Texts.node("a")));
  }

  @Test
  void isReplacedOnlyOnce() {
    ClusterBuilder cluster =
        behindAFirewall()
            .begin()
            .candidate("a", "1:100")
            .candidate("c", "1:100")
            .sees("b", new ObservedServer.Down(false))
            .choosePromotion("c", "1:100", "a", 1)
            .sees("c", aPrimary().at("3:110").lineage("1:100 3").build())
            .given(v -> v.asked("c", "b", Answer.TIMED_OUT));
    assertThat(decision(cluster)).isEqualTo(WAITS);
  }
}
