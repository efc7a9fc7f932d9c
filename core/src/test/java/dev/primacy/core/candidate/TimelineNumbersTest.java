package dev.primacy.core.candidate;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import org.junit.jupiter.api.Test;

final class TimelineNumbersTest {
  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void epochsWithoutAPromotionTakeNoNumber() {
    cluster
        .begin()
        .begin()
        .choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:120", "b c", 1)
        .confirm("1")
        .begin();
    assertThat(next()).isEqualTo(2);
  }

  @Test
  void aPromotionThatNeverBeganGivesItsNumberBack() {
    afterChoiceOfB().promised("b");
    assertThat(next()).isEqualTo(2);
  }

  @Test
  void anAttemptKeepsIt() {
    afterChoiceOfB().promised("b").memory("b", m -> m.attempted(2));
    assertThat(next()).isEqualTo(3);
  }

  @Test
  void anAgentThatHasNotPromisedMayStillPromote() {
    afterChoiceOfB().memory("b", m -> m.accepted(2, 1, 1));
    assertThat(next()).isEqualTo(3);
  }

  @Test
  void aRestartedAgentMayHaveForgottenItsAttempt() {
    cluster.choosesEarlierProcess();
    afterChoiceOfB().promised("b");
    assertThat(next()).isEqualTo(3);
  }

  @Test
  void aNumberTakenByHandStaysTakenAfterTheRewind() {
    cluster.withNode("d", aStandby().at("2*:110").lineage("1:100 2*").build());
    assertThat(next()).isEqualTo(3);

    cluster
        .apply(
            new RebuildPreflight(cluster.view(), Texts.node("d"))
                .buildOrder(RebuildReason.DIVERGED, RebuildJustification.REINIT))
        .sees("d", aStandby().at("1:100").build());
    assertThat(next()).isEqualTo(3);
  }

  @Test
  void aRecoveryOfTheManagersSkipsNumbersOnlyForDiscardedNodes() {
    cluster.recovered("");
    assertThat(next()).isEqualTo(2);
    cluster.recovered("c");
    assertThat(next()).isEqualTo(12);
  }

  @Test
  void aSkippedTimelineIsStillKnownIfItsConfirmedSuccessorIsAbandoned() {
    afterChoiceOfB()
        .choosePromotion("c", "1:100", "b", 1)
        .confirm("1:100 3")
        .begin()
        .choosePromotion("a", "1:100", "b", 1);
    assertThat(
            TimelineNumbers.listSkippedBy(
                cluster.state(), cluster.state().primaryEpochs().getLast()))
        .extracting(skipped -> skipped.timeline().number())
        .containsExactly(2, 3);
  }

  private ClusterBuilder afterChoiceOfB() {
    return cluster.begin().choosePromotion("b", "1:100", "c", 1).begin();
  }

  private int next() {
    return TimelineNumbers.chooseNext(cluster.view());
  }
}
