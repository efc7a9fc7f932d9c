package dev.primacy.manager.metrics;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.view.ClusterView;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import org.junit.jupiter.api.Test;

final class AvailabilityCountersTest {

  private static final String UNAVAILABLE = "primacy_cluster_unavailable_seconds_total";

  private final ClusterView view = aCluster().withPrimary("a").view();
  private final Metrics metrics = Metrics.ofManager("m1");
  private final AvailabilityCounters counters = new AvailabilityCounters(metrics);

  @Test
  void aFollowerExportsZeroUntilTheClusterIsDeleted() {
    counters.observe(view, false);
    assertThat(Page.read(metrics.renderPage()).only(UNAVAILABLE)).isZero();

    counters.onClusterRemoved(view.state().id());
    assertThat(Page.read(metrics.renderPage()).of(UNAVAILABLE)).isEmpty();
  }
}
