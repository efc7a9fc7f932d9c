package dev.primacy.manager;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Reign;
import dev.primacy.core.decision.ClusterView;
import dev.primacy.core.decision.DisplayedNode;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.time.MonoTime;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import java.util.Locale;
import java.util.Optional;

/** Sets the metrics of the nodes of one cluster. */
final class NodeGauges {

  private static final double NANOS = 1e9;
  private static final double MILLIS = 1000;

  private NodeGauges() {}

  /** Sets which agents this manager hears. Every manager exports its own observations. */
  static void tellHeard(GaugeReadings page, ClusterView view, MonoTime now) {
    String cluster = view.state().id().name();
    for (NodeId node : view.state().nodes().ids()) {
      NodeObservations sight = view.sight(node);
      boolean heard = sight.fresh(now, view.times().silent()).isPresent();
      page.set(ManagerMetric.NODE_HEARD, heard, cluster, node.name());
      sight
          .report()
          .ifPresent(h ->
              page.set(
                  ManagerMetric.NODE_REPORT_AGE,
                  Math.max(0, now.since(h.at()).toNanos()) / NANOS,
                  cluster,
                  node.name()));
    }
  }

  /** Sets the state of each node as the leader judges it. */
  static void tell(GaugeReadings page, ClusterView view) {
    String cluster = view.state().id().name();
    Optional<Reign> reign = view.state().confirmed().map(_ -> view.state().reigns().getLast());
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
              reign.filter(r -> ClusterGauges.activeRule(r).names(id)).isPresent();
          page.set(ManagerMetric.NODE_SYNC_STANDBY, acknowledges, cluster, name);
          page.set(ManagerMetric.NODE_REBUILD, node.rebuild().isPresent(), cluster, name);
          shown.lag().ifPresent(lag -> tellLag(page, lag, cluster, name));
        });
  }

  private static void tellLag(
      GaugeReadings page, DisplayedNode.Lag lag, String cluster, String node) {
    tellLag(page, lag.write(), cluster, node, "write");
    tellLag(page, lag.flush(), cluster, node, "flush");
    tellLag(page, lag.replay(), cluster, node, "replay");
  }

  private static void tellLag(GaugeReadings page, DisplayedNode.Behind behind, String... labels) {
    page.set(ManagerMetric.NODE_LAG_BYTES, behind.bytes(), labels);
    behind
        .millis()
        .ifPresent(millis -> page.set(ManagerMetric.NODE_LAG_SECONDS, millis / MILLIS, labels));
  }
}
