package dev.primacy.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.cluster.Ranked;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.node.ReplayPace;
import dev.primacy.core.safeguard.Safeguards;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class WriteGapTest {
  private static final long MB = 1 << 20;
  private static final long END = 1000 * MB;
  private static final ReplayPace SLOW =
      new ReplayPace(OptionalLong.of(2 * MB), Duration.ZERO, false);
  private static final ReplayPace DELAYED =
      new ReplayPace(OptionalLong.empty(), Duration.ofSeconds(40), false);

  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  private final Duration usual = gap().time();

  private void standby(String name, long megabytes, ReplayPace pace) {
    if (!name.equals("b")) {
      cluster.withStandby(name);
    }
    cluster.sees(
        name,
        StandbyBuilder.aStandby().at("1:" + END).replayed(END - megabytes * MB).pace(pace).build());
  }

  private WriteGap gap() {
    return FailoverReadiness.of(cluster.view()).orElseThrow().gap().orElseThrow();
  }

  private String said() {
    WriteGap gap = gap();
    return "to %s, %s for %s"
        .formatted(
            gap.candidate(),
            gap.unknown() ? "unknown" : gap.time().minus(usual).toSeconds() + " s",
            gap.slowest().map(NodeId::name).orElse("nobody"));
  }

  @Test
  void theBacklogOfABusyStandbyAddsNothing() {
    standby("c", 5, ReplayPace.UNMEASURED);
    assertThat(said()).isEqualTo("to b, 0 s for nobody");
  }

  @Test
  void writesWaitForTheQuickestStandbyThatIsLeft() {
    standby("c", 180, SLOW);
    assertThat(said()).isEqualTo("to b, 90 s for c");
    standby("d", 20, SLOW);
    assertThat(said()).isEqualTo("to b, 10 s for d");
  }

  @Test
  void allNodesReplayAtTheSameTime() {
    standby("b", 180, SLOW);
    standby("c", 100, SLOW);
    assertThat(said()).isEqualTo("to c, 90 s for b");
  }

  @Test
  void aDelayHoldsUpAFollowerButNoPromotion() {
    standby("c", 1, DELAYED);
    assertThat(said()).isEqualTo("to b, 40 s for c");
    cluster.promotion("c", PromotionPriority.PREFER);
    assertThat(said()).isEqualTo("to c, 0 s for nobody");
  }

  @Test
  void muchWalWithoutAMeasuredSpeedTakesAnUnknownTime() {
    standby("c", 180, new ReplayPace(OptionalLong.empty(), Duration.ZERO, true));
    assertThat(said()).isEqualTo("to b, unknown for c");
  }

  @Test
  void theSecondOfTwoNodesWaitsOnlyForItself() {
    standby("b", 180, SLOW);
    assertThat(said()).isEqualTo("to b, 90 s for b");
    assertThat(gap().required()).isZero();
  }

  @Test
  void afterASwitchoverTheOldPrimaryAcknowledgesIfItMay() {
    standby("c", 1, DELAYED);
    assertThat(WriteGap.ofSwitchover(cluster.view(), new NodeId("b")).orElseThrow().time())
        .hasSeconds(1);
    cluster.neverAcknowledges("a");
    assertThat(WriteGap.ofSwitchover(cluster.view(), new NodeId("b")).orElseThrow().time())
        .hasSeconds(41);
  }

  @Test
  void theRankingNamesReplay() {
    standby("b", 180, SLOW);
    standby("c", 0, SLOW);
    var candidates = FailoverCandidate.conceivable(cluster.view());
    assertThat(
            CandidateRanking.of(cluster.state(), candidates, Optional.empty(), Safeguards.ALL)
                .ranking())
        .extracting(Ranked::standing)
        .containsExactly(Ranked.Standing.CHOSEN, Ranked.Standing.MORE_TO_REPLAY);
  }
}
