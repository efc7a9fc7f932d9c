package dev.primacy.manager.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ReplayPace;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.WriteGap;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.manager.diagnostics.WriteGapDiagnostics;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class WriteGapEstimateTest {
  private static final long MB = 1 << 20;
  private static final long END = 1000 * MB;
  private static final ReplayPace SLOW = ReplayPace.newBuilder().setBytesPerSecond(2 * MB).build();
  private static final ReplayPace DELAYED = ReplayPace.newBuilder().setDelayMillis(40_000).build();

  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  private final Map<NodeId, ServerDetails> details = new HashMap<>();
  private final long usual = gap().getMillis();

  private void standby(String name, long megabytes, ReplayPace pace) {
    if (!name.equals("b")) {
      cluster.withStandby(name);
    }
    cluster.sees(
        name, StandbyBuilder.aStandby().at("1:" + END).replayed(END - megabytes * MB).build());
    details.put(new NodeId(name), ServerDetails.newBuilder().setReplayPace(pace).build());
  }

  private WriteGap gap() {
    return ClusterStatusMapper.write(cluster.view(), Optional.empty(), details).getWriteGap();
  }

  private long millisOfSwitchover() {
    return new WriteGapEstimate(cluster.view(), details)
        .estimateSwitchover(new NodeId("b"))
        .orElseThrow()
        .getMillis();
  }

  private String said() {
    WriteGap gap = gap();
    return "to %s, %s for %s"
        .formatted(
            gap.getCandidate(),
            gap.getUnknown() ? "unknown" : (gap.getMillis() - usual) / 1000 + " s",
            gap.getSlowest().isEmpty() ? "nobody" : gap.getSlowest());
  }

  @Test
  void namesThePartThatIsConfigured() {
    assertThat(gap().getMillis()).isEqualTo(2200);
    assertThat(gap().getConfiguredMillis()).isEqualTo(1200);
  }

  @Test
  void theBacklogOfABusyStandbyAddsNothing() {
    standby("c", 5, ReplayPace.getDefaultInstance());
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
  void aDelayHoldsUpAFollowerUntilItIsSuspendedButNoPromotion() {
    standby("c", 1, DELAYED);
    assertThat(said()).isEqualTo("to b, 10 s for c");
    cluster.promotion("c", PromotionPriority.PREFER);
    assertThat(said()).isEqualTo("to c, 0 s for nobody");
  }

  @Test
  void muchWalWithoutAMeasuredSpeedTakesAnUnknownTime() {
    standby("c", 180, ReplayPace.newBuilder().setPaused(true).build());
    assertThat(said()).isEqualTo("to b, unknown for c");
  }

  @Test
  void theSecondOfTwoNodesWaitsOnlyForItself() {
    standby("b", 180, SLOW);
    assertThat(said()).isEqualTo("to b, 90 s for b");
    assertThat(gap().getRequired()).isZero();
  }

  @Test
  void aDrainedPrimaryAcknowledgesNothingSoon() {
    standby("b", 0, ReplayPace.getDefaultInstance());
    standby("c", 6, SLOW);

    assertThat(millisOfSwitchover()).isEqualTo(4_000);
  }

  @Test
  void aCleanStopIsAnnounced() {
    WriteGap gap =
        new WriteGapEstimate(cluster.view(), details)
            .estimateSwitchover(new NodeId("b"))
            .orElseThrow();

    assertThat(WriteGapDiagnostics.formatDuration(gap))
        .isEqualTo("about 1 s plus a shutdown checkpoint");
  }

  @Test
  void afterASwitchoverTheOldPrimaryAcknowledgesIfItMay() {
    standby("b", 0, ReplayPace.getDefaultInstance());
    standby("c", 20, DELAYED);
    assertThat(millisOfSwitchover()).isEqualTo(1_000);
    cluster.neverAcknowledges("a");
    assertThat(millisOfSwitchover()).isEqualTo(11_000);
  }
}
