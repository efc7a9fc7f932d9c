package dev.primacy.manager;

import dev.primacy.core.events.ClusterEvents;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.events.ObservedOutages;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.diagnostics.NoActionText;
import dev.primacy.os.WallClock;
import dev.primacy.wire.ApiEnums;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Writes the events of all clusters to this manager's log. Only the control thread uses it, but any
 * thread may read the outages.
 */
final class ClusterEventLog {

  private static final Logger LOGGER = LoggerFactory.getLogger(ClusterEventLog.class);

  private final Map<ClusterId, ClusterEvents> clusters = new HashMap<>();
  private final Map<ClusterId, ObservedOutages> outages = new ConcurrentHashMap<>();

  void onSnapshot(ControlLoop.Snapshot snapshot) {
    ClusterView view = snapshot.view();
    ClusterEvents events =
        clusters.computeIfAbsent(
            view.state().id(),
            id ->
                new ClusterEvents(
                    reason ->
                        NoActionText.describe(ApiEnums.NO_ACTION_REASON.write(reason), id.name()),
                    line -> log(id, line),
                    view.now()));
    events.logChanges(view, snapshot.waiting(), WallClock.millis());
    outages.put(view.state().id(), events.getOutages());
  }

  ObservedOutages getOutages(ClusterId cluster) {
    return outages.getOrDefault(cluster, ObservedOutages.NONE);
  }

  void onClusterRemoved(ClusterId cluster) {
    clusters.remove(cluster);
    outages.remove(cluster);
    log(cluster, new LogLine(false, "the cluster was deleted"));
  }

  private static void log(ClusterId cluster, LogLine line) {
    LOGGER
        .atLevel(line.isWarning() ? Level.WARN : Level.INFO)
        .addKeyValue("cluster", cluster)
        .log(line.text());
  }
}
