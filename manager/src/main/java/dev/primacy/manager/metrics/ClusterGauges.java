package dev.primacy.manager.metrics;

import static dev.primacy.metrics.ManagerMetric.CLUSTER_BACKUP_AGE;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_BACKUP_VERIFIED_AGE;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_BEGUN_EPOCH;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_COMMIT_WAIT;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_DEGRADED;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_EPOCH;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_EXPECTED_WRITE_GAP;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_FAILOVERS_LEFT;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_FAILOVER_DELAY;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_LAST_CONFIRMED;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_PAUSED;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_PHASE;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_POLICY_REQUIRED;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_PRIMARY_UP;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_RULE_REQUIRED;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_SYNC_STANDBYS;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_SYNC_STANDBYS_STREAMING;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_VERDICT;
import static dev.primacy.metrics.ManagerMetric.CLUSTER_WAITING;
import static dev.primacy.metrics.ManagerMetric.PAUSE_END;
import static dev.primacy.metrics.ManagerMetric.PAUSE_START;

import dev.primacy.api.v1.BackupStatus;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.StalledCommits;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.manager.status.SiteStatusMapper;
import dev.primacy.manager.status.VerificationResults;
import dev.primacy.manager.status.WriteGapEstimate;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.PauseMapper;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Sets the metrics of one cluster. Only the leading manager exports them. */
final class ClusterGauges {

  private static final double MILLIS = 1000;

  private ClusterGauges() {}

  static void addGauges(GaugeReadings page, Snapshot snapshot, Map<NodeId, ServerDetails> details) {
    ClusterView view = snapshot.view();
    ClusterState state = view.state();
    String cluster = state.id().name();
    Epoch confirmed = state.lastConfirmedEpoch().map(PrimaryEpoch::epoch).orElse(Epoch.NONE);
    Verdict verdict = DisplayedNode.verdictOnPrimary(view);
    page.set(CLUSTER_EPOCH, confirmed.number(), cluster);
    page.set(CLUSTER_BEGUN_EPOCH, state.epoch().number(), cluster);
    ClusterTopology.Phase phase = ClusterTopology.Phase.of(state.operation());
    page.set(CLUSTER_PHASE, true, cluster, ApiEnums.toMetricLabel(phase));
    page.set(CLUSTER_VERDICT, true, cluster, ApiEnums.toMetricLabel(verdict));
    if (state.isObserved()) {
      addObserved(page, view);
      return;
    }
    if (state.isStandbyCluster()) {
      addStandbyCluster(page, view, details);
      return;
    }
    Optional<StalledCommits> commitWait = StalledCommits.of(view);
    page.set(
        CLUSTER_PRIMARY_UP,
        view.isPrimaryUp()
            && commitWait.isEmpty()
            && state
                .primary()
                .filter(node -> view.fitness().clientProbeOf(node).hasFailed())
                .isEmpty(),
        cluster);
    if (view.runningPrimary().isPresent()) {
      page.set(
          CLUSTER_COMMIT_WAIT,
          commitWait.map(w -> w.lasting().toMillis() / MILLIS).orElse(0.0),
          cluster);
    }
    snapshot
        .waiting()
        .ifPresent(
            reason -> page.set(CLUSTER_WAITING, true, cluster, ApiEnums.toMetricLabel(reason)));
    FailoverReadiness.of(view)
        .flatMap(FailoverReadiness::takeover)
        .flatMap(new WriteGapEstimate(view, details)::estimate)
        .ifPresent(gap -> {
          double seconds = gap.getUnknown() ? Double.POSITIVE_INFINITY : gap.getMillis() / MILLIS;
          page.set(CLUSTER_EXPECTED_WRITE_GAP, seconds, cluster);
          page.set(CLUSTER_FAILOVER_DELAY, gap.getConfiguredMillis() / MILLIS, cluster);
        });
    page.set(CLUSTER_FAILOVERS_LEFT, Math.max(0, state.failoversLeft()), cluster);
    page.set(CLUSTER_POLICY_REQUIRED, state.policy().synchronousStandbys(), cluster);
    if (state.lastConfirmedEpoch().isPresent()) {
      addDurability(page, view, state.primaryEpochs().getLast());
    }
    addLastConfirmed(page, state);
    addPauses(page, state);
    VerificationResults.buildStatus(view, details)
        .ifPresent(backup -> addBackup(page, backup, cluster));
  }

  /**
   * Nobody probes an observed server. So it may be a working primary although its agent cannot see
   * that.
   */
  private static void addObserved(GaugeReadings page, ClusterView view) {
    List<NodeId> nodes = view.state().nodes().ids();
    boolean isUp = !view.listNodesRunningAsPrimary().isEmpty();
    if (isUp
        || (!nodes.isEmpty()
            && nodes.stream()
                .allMatch(id ->
                    view.findFreshReport(id)
                        .filter(r -> !(r.server() instanceof ObservedServer.Unresponsive))
                        .isPresent()))) {
      page.set(CLUSTER_PRIMARY_UP, isUp, view.state().id().name());
    }
  }

  private static void addStandbyCluster(
      GaugeReadings page, ClusterView view, Map<NodeId, ServerDetails> details) {
    String cluster = view.state().id().name();
    SiteStatusMapper site = new SiteStatusMapper(view, details);
    SourceLag loss = site.computePromotionLoss();
    if (loss.hasBytes()) {
      page.set(ManagerMetric.SITE_LOSS_BYTES, loss.getBytes(), cluster);
    }
    page.set(
        ManagerMetric.SITE_LOSS_SECONDS,
        loss.hasMillis() ? loss.getMillis() / MILLIS : Double.POSITIVE_INFINITY,
        cluster);
    for (NodeId id : view.state().nodes().ids()) {
      site.findReplayLag(id)
          .ifPresent(
              bytes -> page.set(ManagerMetric.NODE_LAG_BYTES, bytes, cluster, id.name(), "replay"));
    }
    addLastConfirmed(page, view.state());
    addPauses(page, view.state());
  }

  private static void addBackup(GaugeReadings page, BackupStatus backup, String cluster) {
    if (backup.hasBackupAgeMillis()) {
      page.set(CLUSTER_BACKUP_AGE, backup.getBackupAgeMillis() / MILLIS, cluster);
    }
    if (backup.hasSuccessAgeMillis()) {
      page.set(CLUSTER_BACKUP_VERIFIED_AGE, backup.getSuccessAgeMillis() / MILLIS, cluster);
    }
  }

  private static void addPauses(GaugeReadings page, ClusterState state) {
    String cluster = state.id().name();
    page.set(CLUSTER_PAUSED, state.isPaused(), cluster);
    for (Pause pause : PauseMapper.write(state.pauses())) {
      page.set(PAUSE_START, pause.getSinceMillis() / MILLIS, cluster, pause.getNode());
      if (pause.hasUntilMillis()) {
        page.set(PAUSE_END, pause.getUntilMillis() / MILLIS, cluster, pause.getNode());
      }
    }
  }

  private static void addDurability(
      GaugeReadings page, ClusterView view, PrimaryEpoch primaryEpoch) {
    String cluster = view.state().id().name();
    // Any of these rules may be in effect, so only the weakest can be relied on.
    int required = primaryEpoch.rules().stream().mapToInt(r -> r.rule().required()).min().orElse(0);
    page.set(CLUSTER_RULE_REQUIRED, required, cluster);
    page.set(CLUSTER_DEGRADED, required < view.state().policy().synchronousStandbys(), cluster);
    DurabilityRule active = findActiveRule(primaryEpoch);
    page.set(CLUSTER_SYNC_STANDBYS, active.syncStandbys().size(), cluster);
    view.runningPrimary()
        .ifPresent(primary ->
            page.set(
                CLUSTER_SYNC_STANDBYS_STREAMING,
                active.syncStandbys().stream()
                    .flatMap(a -> primary.findWalsender(a.applicationName()).stream())
                    .filter(w -> w.streaming())
                    .count(),
                cluster));
  }

  static DurabilityRule findActiveRule(PrimaryEpoch primaryEpoch) {
    return primaryEpoch.rules().stream()
        .filter(r -> r.stage() == LoggedDurabilityRule.Stage.ACTIVE)
        .reduce((_, later) -> later)
        .map(LoggedDurabilityRule::rule)
        .orElse(DurabilityRule.NONE_REQUIRED);
  }

  private static void addLastConfirmed(GaugeReadings page, ClusterState state) {
    SortedMap<String, Long> last = new TreeMap<>();
    for (OperationRecord record : state.history()) {
      if (record.outcome() == OperationRecord.Outcome.CONFIRMED) {
        last.put(toKindLabel(record), record.confirmedAtMillis());
      }
    }
    last.forEach(
        (kind, at) -> page.set(CLUSTER_LAST_CONFIRMED, at / MILLIS, state.id().name(), kind));
  }

  private static String toKindLabel(OperationRecord record) {
    if (record.planned().filter(Switchover::isToOtherSite).isPresent()
        || record.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER)) {
      return "site_switchover";
    }
    if (record.hasProblem(OperationProblem.Kind.SITE_PROMOTED)
        || record.hasProblem(OperationProblem.Kind.SITE_REPLACED)) {
      return "site_promotion";
    }
    // A switchover because of a fault counts as a failover, so that it raises the same alerts.
    if (record.isRequestedSwitchover()) {
      return "switchover";
    }
    boolean stayed =
        record.choice().filter(c -> c.origin() == PrimaryEpoch.Origin.REINSTATED).isPresent();
    return stayed ? "reinstatement" : "failover";
  }
}
