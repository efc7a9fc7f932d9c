package dev.primacy.manager;

import dev.primacy.core.events.ClusterEvents;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.diagnostics.NoActionText;
import dev.primacy.wire.ApiEnums;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Writes the events of all clusters to this manager's log. Only the control thread uses it. */
final class ClusterEventLog {

  private static final Logger LOGGER = LoggerFactory.getLogger(ClusterEventLog.class);

  private final Map<ClusterId, ClusterEvents> clusters = new HashMap<>();

  void onSnapshot(ControlLoop.Snapshot snapshot) {
    ClusterView view = snapshot.view();
    clusters
        .computeIfAbsent(
            view.state().id(),
            id ->
                new ClusterEvents(
                    reason ->
                        NoActionText.describe(ApiEnums.NO_ACTION_REASON.write(reason), id.name()),
                    line -> log(id, line),
                    view.now()))
        .logChanges(view, snapshot.waiting());
  }

  void onClusterRemoved(ClusterId cluster) {
    clusters.remove(cluster);
    log(cluster, new LogLine(false, "the cluster was deleted"));
  }

  private static void log(ClusterId cluster, LogLine line) {
    LOGGER
        .atLevel(line.isWarning() ? Level.WARN : Level.INFO)
        .addKeyValue("cluster", cluster)
        .log(line.text());
  }
}
