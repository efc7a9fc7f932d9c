package dev.primacy.metrics;

import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Collects the gauges' values for one request of the metrics page. A gauge without a value is left
 * out, so a node that left the cluster leaves no series behind.
 */
public final class GaugeReadings {

  private final Map<Metric, List<Row<?>>> rows;

  GaugeReadings(Map<Metric, List<Row<?>>> rows) {
    this.rows = rows;
  }

  /** Adds a value to the page, once for each combination of labels. */
  public void set(Metric metric, double value, String... labels) {
    List<Row<?>> all = rows.get(metric);
    if (all == null) {
      throw new IllegalArgumentException(metric + " is no gauge of this process");
    }
    all.add(Row.of(buildTags(metric, labels), value));
  }

  public void set(Metric metric, long value, String... labels) {
    set(metric, (double) value, labels);
  }

  public void set(Metric metric, boolean value, String... labels) {
    set(metric, value ? 1.0 : 0.0, labels);
  }

  static Tags buildTags(Metric metric, String... labels) {
    List<String> names = metric.labels();
    if (names.size() != labels.length) {
      throw new IllegalArgumentException(metric + " is labelled by " + names);
    }
    List<String> pairs = new ArrayList<>();
    for (int i = 0; i < labels.length; i++) {
      pairs.add(names.get(i));
      pairs.add(labels[i]);
    }
    return Tags.of(pairs.toArray(String[]::new));
  }
}
