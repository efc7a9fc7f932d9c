package dev.primacy.manager.metrics;

import dev.primacy.core.Releases;
import dev.primacy.metrics.AgentMetric;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metric;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ReleasedMetricsTest {

  @Test
  void everyMetricKeepsItsNameTypeAndLabels() throws IOException {
    Releases.requireKept(
        "metrics.txt",
        Stream.<Metric>concat(Stream.of(ManagerMetric.values()), Stream.of(AgentMetric.values()))
            .map(metric -> metric.seriesName() + " " + metric.kind() + " " + metric.labels())
            .toList());
  }
}
