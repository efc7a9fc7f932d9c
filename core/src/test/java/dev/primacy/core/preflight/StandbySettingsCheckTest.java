package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import org.junit.jupiter.api.Test;

/** Which standbys have less of something than their primary. */
final class StandbySettingsCheckTest {

  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");

  @Test
  void namesWhatIsLowerThanOnThePrimary() {
    ClusterView view = with(80, 50);
    assertThat(StandbySettingsCheck.findTooLowSettings(view, new NodeId("b")))
        .containsExactly(
            new StandbySettingsCheck.TooLow("max_connections", 50, 80, new NodeId("a")));
    assertThat(StandbySettingsCheck.findTooLowSettings(view, new NodeId("a"))).isEmpty();
  }

  @Test
  void moreThanThePrimaryIsFine() {
    assertThat(StandbySettingsCheck.findTooLowSettings(with(50, 80), new NodeId("b"))).isEmpty();
  }

  @Test
  void whatIsNotKnownYetIsNotCompared() {
    assertThat(StandbySettingsCheck.findTooLowSettings(cluster.view(), new NodeId("b"))).isEmpty();
  }

  private ClusterView with(long primary, long standby) {
    return cluster
        .facts("a", f -> f.maxConnections(primary))
        .facts("b", f -> f.maxConnections(standby))
        .view();
  }
}
