package dev.primacy.manager.metrics;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.manager.control.ReportGaps;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.wire.ApiEnums;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sets a manager's metrics each time the metrics page is requested.
 *
 * <p>Every manager exports its own state and which agents it hears. Only the leader exports the
 * clusters: a manager that is cut off would continue to report a primary that was replaced.
 */
public record ManagerGauges(
    Supplier<LogStatus> log,
    Supplier<SortedMap<ClusterId, Snapshot>> snapshots,
    Function<ClusterId, Map<NodeId, ServerDetails>> details,
    ReportGaps gaps,
    Supplier<MonoTime> now)
    implements Consumer<GaugeReadings> {

  private static final double MILLIS = 1000;

  @Override
  public void accept(GaugeReadings page) {
    LogStatus status = log.get();
    addGauges(page, status);
    boolean leads = status.alive() && status.role() == LogStatus.Role.LEADER;
    for (Snapshot snapshot : snapshots.get().values()) {
      NodeGauges.addLastHeard(page, snapshot.view(), gaps, now.get());
      if (snapshot.fault().isPresent()) {
        page.set(ManagerMetric.CONTROLLER_FAILED, true, snapshot.view().state().id().name());
      }
      if (leads) {
        Map<NodeId, ServerDetails> found = details.apply(snapshot.view().state().id());
        ClusterGauges.addGauges(page, snapshot, found);
        NodeGauges.addGauges(page, snapshot.view(), found);
      }
    }
  }

  private static void addGauges(GaugeReadings page, LogStatus status) {
    page.set(ManagerMetric.ROLE, true, ApiEnums.toMetricLabel(status.role()));
    page.set(ManagerMetric.RAFT_TERM, status.term());
    page.set(ManagerMetric.RAFT_COMMITTED, status.committed());
    page.set(ManagerMetric.RAFT_APPLIED, status.applied());
    for (LogStatus.Member member : status.members()) {
      member
          .silentMillis()
          .ifPresent(silent ->
              page.set(ManagerMetric.RAFT_MEMBER_SILENT, silent / MILLIS, member.id().name()));
    }
  }
}
