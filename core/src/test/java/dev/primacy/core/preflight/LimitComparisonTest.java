package dev.primacy.core.preflight;

import dev.primacy.core.view.ClusterView;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.given.ClusterBuilder;
import org.junit.jupiter.api.Test;

/** Which standbys have less of something than their primary. */
final class LimitComparisonTest {

  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");

  @Test
  void namesWhatIsLowerThanOnThePrimary() {
    ClusterView view = with(80, 50);
    assertThat(LimitComparison.of(view, new NodeId("b")))
        .containsExactly(new LimitComparison.TooLow("max_connections", 50, 80, new NodeId("a")));
    assertThat(LimitComparison.of(view, new NodeId("a"))).isEmpty();
  }

  @Test
  void moreThanThePrimaryIsFine() {
    assertThat(LimitComparison.of(with(50, 80), new NodeId("b"))).isEmpty();
  }

  @Test
  void whatIsNotKnownYetIsNotCompared() {
    assertThat(LimitComparison.of(cluster.view(), new NodeId("b"))).isEmpty();
  }

  private ClusterView with(long primary, long standby) {
    return cluster
        .facts("a", f -> f.maxConnections(primary))
        .facts("b", f -> f.maxConnections(standby))
        .view();
  }
}
