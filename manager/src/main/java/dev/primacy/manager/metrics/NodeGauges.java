package dev.primacy.manager.metrics;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReportGaps;
import dev.primacy.manager.status.NodeStatusMapper;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Sets the metrics of the nodes of one cluster. */
final class NodeGauges {

  private static final double NANOS = 1e9;
  private static final double MILLIS = 1000;

  private NodeGauges() {}

  /** Sets which agents this manager hears. Every manager exports its own observations. */
  static void addLastHeard(GaugeReadings page, ClusterView view, ReportGaps gaps, MonoTime now) {
    String cluster = view.state().id().name();
    for (NodeId node : view.state().nodes().ids()) {
      NodeObservations observations = view.observations(node);
      boolean heard = observations.findFreshReport(now, view.times().failoverDelay()).isPresent();
      page.set(ManagerMetric.NODE_AGENT_UP, heard, cluster, node.name());
      observations
          .report()
          .ifPresent(h ->
              page.set(
                  ManagerMetric.NODE_REPORT_AGE,
                  Math.max(0, now.since(h.at()).toNanos()) / NANOS,
                  cluster,
                  node.name()));
      gaps.findLongest(view.state().id(), node, now)
          .map(gap -> gap.toMillis() / MILLIS)
          .ifPresent(
              gap -> page.set(ManagerMetric.NODE_LONGEST_SILENCE, gap, cluster, node.name()));
    }
  }

  /** Sets the state of each node as the leader judges it. */
  static void addGauges(GaugeReadings page, ClusterView view, Map<NodeId, ServerDetails> details) {
    String cluster = view.state().id().name();
    Optional<PrimaryEpoch> primaryEpoch =
        view.state().lastConfirmedEpoch().isPresent() && !view.state().isObserved()
            ? Optional.of(view.state().primaryEpochs().getLast())
            : Optional.empty();
    view.state()
        .nodes()
        .byId()
        .forEach((id, node) -> {
          String name = id.name();
          DisplayedNode shown = DisplayedNode.of(view, id);
          page.set(
              ManagerMetric.NODE_STATE,
              true,
              cluster,
              name,
              shown.role().name().toLowerCase(Locale.ROOT),
              shown.state().name().toLowerCase(Locale.ROOT));
          boolean acknowledges =
              primaryEpoch.filter(r -> ClusterGauges.findActiveRule(r).includes(id)).isPresent();
          page.set(ManagerMetric.NODE_SYNC_STANDBY, acknowledges, cluster, name);
          addSpeed(page, view.fitness().speedOf(id), cluster, name);
          page.set(ManagerMetric.NODE_REBUILD, node.rebuild().isPresent(), cluster, name);

          shown
              .lag()
              .ifPresent(lag ->
                  addLag(
                      page, lag, NodeStatusMapper.findLagTimes(view, lag, details), cluster, name));
        });
  }

  private static void addSpeed(GaugeReadings page, NodeSpeed speed, String cluster, String node) {
    speed
        .commit()
        .ifPresent(
            time -> page.set(ManagerMetric.NODE_COMMIT, time.toNanos() / NANOS, cluster, node));
    for (Measurement volume : speed.list(Measurement.Part.VOLUME)) {
      page.set(
          ManagerMetric.NODE_VOLUME_WRITE,
          volume.time().toNanos() / NANOS,
          cluster,
          node,
          volume.name());
    }
    for (Measurement link : speed.list(Measurement.Part.LINK)) {
      page.set(
          ManagerMetric.NODE_LINK_TIME, link.time().toNanos() / NANOS, cluster, node, link.name());
      page.set(
          ManagerMetric.NODE_LINK_LOSS, link.lossPercent() / 100.0, cluster, node, link.name());
    }
  }

  private static void addLag(
      GaugeReadings page, DisplayedNode.Lag lag, LagTimes times, String cluster, String node) {
    page.set(ManagerMetric.NODE_LAG_BYTES, lag.write(), cluster, node, "write");
    if (times.hasWriteMillis()) {
      page.set(
          ManagerMetric.NODE_LAG_SECONDS, times.getWriteMillis() / MILLIS, cluster, node, "write");
    }
    page.set(ManagerMetric.NODE_LAG_BYTES, lag.flush(), cluster, node, "flush");
    if (times.hasFlushMillis()) {
      page.set(
          ManagerMetric.NODE_LAG_SECONDS, times.getFlushMillis() / MILLIS, cluster, node, "flush");
    }
    page.set(ManagerMetric.NODE_LAG_BYTES, lag.replay(), cluster, node, "replay");
    if (times.hasReplayMillis()) {
      page.set(
          ManagerMetric.NODE_LAG_SECONDS,
          times.getReplayMillis() / MILLIS,
          cluster,
          node,
          "replay");
    }
  }
}
