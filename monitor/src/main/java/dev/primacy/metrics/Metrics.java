package dev.primacy.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Holds the metrics that one process exports to Prometheus. Any thread may update counters and
 * histograms. Gauges are read when the metrics page is requested.
 */
public final class Metrics {

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Map<Metric, MultiGauge> gauges = new LinkedHashMap<>();
  // The registry would find a histogram again, but it builds a key of all tags for each search.
  private final Map<Series, Timer> histograms = new ConcurrentHashMap<>();
  private volatile Consumer<GaugeReadings> source = page -> {};

  private record Series(Metric metric, List<String> labels) {}

  private Metrics(Metric[] catalogue, Tags common) {
    registry.throwExceptionOnRegistrationFailure();
    registry.config().commonTags(common);
    for (Metric metric : catalogue) {
      if (metric.kind() == Metric.Kind.GAUGE) {
        gauges.put(
            metric,
            MultiGauge.builder(metric.seriesName())
                .description(metric.helpText())
                .register(registry));
      }
    }
  }

  public static Metrics ofManager(String manager) {
    return new Metrics(ManagerMetric.values(), Tags.of("manager", manager));
  }

  public static Metrics ofAgent(String cluster, String node) {
    return new Metrics(AgentMetric.values(), Tags.of("cluster", cluster, "node", node));
  }

  /**
   * Sets the source of the gauges. It is called for each request of the page, on the request's
   * thread.
   */
  public void setGaugeSource(Consumer<GaugeReadings> gaugeSource) {
    source = gaugeSource;
  }

  public void increment(Metric metric, String... labels) {
    getOrCreateCounter(metric, labels).increment();
  }

  /** Exports a counter of seconds from now on, and returns the function that adds to it. */
  public Consumer<Duration> registerSecondsCounter(Metric metric, String... labels) {
    Counter counter = getOrCreateCounter(metric, labels);
    return time -> counter.increment(time.toNanos() / 1e9);
  }

  private Counter getOrCreateCounter(Metric metric, String... labels) {
    return Counter.builder(toCounterName(metric))
        .description(metric.helpText())
        .tags(GaugeReadings.buildTags(metric, labels))
        .register(registry);
  }

  /** Ends the series of a counter. */
  public void removeCounter(Metric metric, String... labels) {
    registry
        .find(toCounterName(metric))
        .tags(GaugeReadings.buildTags(metric, labels))
        .meters()
        .forEach(registry::remove);
  }

  private static String toCounterName(Metric metric) {
    String series = metric.seriesName();
    return series.substring(0, series.length() - "_total".length());
  }

  public void recordDuration(Metric metric, Duration took, String... labels) {
    getOrCreateHistogram(metric, labels).record(took);
  }

  /**
   * Exports a histogram from now on, even before its first value. This also does the slow
   * first-time setup early, for cases in which the first measured call must be fast.
   */
  public void registerHistogram(Metric metric, String... labels) {
    var _ = getOrCreateHistogram(metric, labels);
  }

  private Timer getOrCreateHistogram(Metric metric, String... labels) {
    return histograms.computeIfAbsent(
        new Series(metric, List.of(labels)),
        _ ->
            Timer.builder(metric.seriesName())
                .description(metric.helpText())
                .tags(GaugeReadings.buildTags(metric, labels))
                .serviceLevelObjectives(chooseBuckets(metric.kind()))
                .register(registry));
  }

  private static Duration[] chooseBuckets(Metric.Kind kind) {
    int[] millis =
        switch (kind) {
          case GAUGE, COUNTER -> throw new IllegalArgumentException(kind + " has no buckets");
          case LATENCY -> new int[] {1, 2, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10_000};
          case PHASE ->
              new int[] {50, 100, 200, 300, 400, 500, 750, 1000, 2000, 3000, 5000, 10_000};
          case WORK -> new int[] {10, 50, 100, 250, 500, 1000, 2000, 5000, 10_000, 60_000, 600_000};
        };
    return IntStream.of(millis).mapToObj(Duration::ofMillis).toArray(Duration[]::new);
  }

  /** Returns all metrics in the text format of Prometheus, version 0.0.4. */
  public synchronized String renderPage() {
    Map<Metric, List<Row<?>>> rows = new LinkedHashMap<>();
    gauges.keySet().forEach(metric -> rows.put(metric, new ArrayList<>()));
    source.accept(new GaugeReadings(rows));
    gauges.forEach((metric, gauge) -> gauge.register(rows.getOrDefault(metric, List.of()), true));
    return registry.scrape();
  }
}
