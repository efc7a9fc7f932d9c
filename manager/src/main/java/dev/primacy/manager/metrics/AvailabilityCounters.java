package dev.primacy.manager.metrics;

import dev.primacy.core.availability.Availability;
import dev.primacy.core.availability.AvailabilityMeter;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Exports the availability of each cluster. Only the control thread uses it. */
public final class AvailabilityCounters {

  private static final Map<Availability, ManagerMetric> COUNTERS =
      Map.of(
          Availability.AVAILABLE, ManagerMetric.CLUSTER_AVAILABLE,
          Availability.UNAVAILABLE, ManagerMetric.CLUSTER_UNAVAILABLE,
          Availability.NOT_EXPECTED, ManagerMetric.CLUSTER_STANDBY);

  private final Metrics metrics;
  private final Map<ClusterId, AvailabilityMeter> meters = new HashMap<>();

  public AvailabilityCounters(Metrics metrics) {
    this.metrics = metrics;
  }

  /** Takes the newest view of a cluster. */
  public void observe(ClusterView view, boolean isLeader) {
    meters.computeIfAbsent(view.state().id(), _ -> createMeter(view)).observe(view, isLeader);
  }

  /** A follower exports zeros, because Prometheus sees no increase in a series' first value. */
  private AvailabilityMeter createMeter(ClusterView view) {
    Map<Availability, Consumer<Duration>> counters = new EnumMap<>(Availability.class);
    COUNTERS.forEach((kind, metric) ->
        counters.put(kind, metrics.registerSecondsCounter(metric, view.state().id().name())));
    return new AvailabilityMeter(
        (kind, time) -> Objects.requireNonNull(counters.get(kind)).accept(time), view.now());
  }

  /** Ends the series of a deleted cluster. */
  public void onClusterRemoved(ClusterId cluster) {
    meters.remove(cluster);
    COUNTERS.values().forEach(metric -> metrics.removeCounter(metric, cluster.name()));
  }
}
