package dev.primacy.manager.metrics;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.OperationRecord.Outcome;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.wire.ApiEnums;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Counts operations when they end, and measures their phases. Every manager does this from the log,
 * because a leader that fails loses its counts.
 *
 * <p>Not thread-safe: only the control thread uses it.
 */
public final class OperationCounts {

  /** The operations of a cluster that had ended when it was last looked at. */
  private record Counted(long revision, SortedSet<Long> ended) {}

  private final Metrics metrics;
  private final long sinceMillis;
  private final SortedMap<ClusterId, Counted> counted = new TreeMap<>();

  /**
   * @param sinceMillis the wall-clock time at which this process started, in milliseconds. After a
   *     start the log repeats operations that an earlier process has counted
   */
  public OperationCounts(Metrics metrics, long sinceMillis) {
    this.metrics = metrics;
    this.sinceMillis = sinceMillis;
  }

  /** Takes the newest state of a cluster. */
  public void update(ClusterState state) {
    Counted before = counted.get(state.id());
    if (before != null && before.revision() == state.revision()) {
      return;
    }
    SortedSet<Long> ended = new TreeSet<>();
    for (OperationRecord record : state.history()) {
      if (record.outcome() != Outcome.UNDER_WAY) {
        ended.add(record.id());
        if ((before == null || !before.ended().contains(record.id())) && isOfToday(record)) {
          count(state.id().name(), record);
        }
      }
    }
    counted.put(state.id(), new Counted(state.revision(), ended));
  }

  private boolean isOfToday(OperationRecord record) {
    return Math.max(record.begunAtMillis(), record.confirmedAtMillis()) >= sinceMillis;
  }

  private void count(String cluster, OperationRecord record) {
    EpochCause cause = record.cause();
    String verdict = ApiEnums.toMetricLabel(cause.verdict());
    String fence = record.choice().map(c -> toFenceLabel(c, cause)).orElse("none");
    metrics.increment(
        ManagerMetric.OPERATIONS,
        cluster,
        verdict,
        fence,
        ApiEnums.toMetricLabel(record.outcome()));
    List<PhaseTime> marks = record.phaseTimes();
    if (record.outcome() != Outcome.CONFIRMED || marks.isEmpty()) {
      return;
    }
    metrics.recordDuration(
        ManagerMetric.OPERATION, Duration.ofMillis(marks.getLast().millis()), cluster, verdict);
    for (int i = 1; i < marks.size(); i++) {
      metrics.recordDuration(
          ManagerMetric.OPERATION_PHASE,
          Duration.ofMillis(marks.get(i).millis() - marks.get(i - 1).millis()),
          cluster,
          ApiEnums.toMetricLabel(marks.get(i).phase()));
    }
  }

  private static String toFenceLabel(PrimaryChoice choice, EpochCause cause) {
    return choice.fences().stream()
        .filter(fence -> fence.primary().equals(cause.node()))
        .reduce((_, later) -> later)
        .map(OperationCounts::toLabel)
        .orElse("none");
  }

  private static String toLabel(FencingEvidence fence) {
    return switch (fence) {
      case FencingEvidence.QuorumDetached _ -> "quorum_detached";
      case FencingEvidence.AgentConfirmed _ -> "agent_confirmed";
      case FencingEvidence.SelfChosen _ -> "self_chosen";
      case FencingEvidence.OperatorOverride _ -> "operator_override";
      case FencingEvidence.LeaseExpired lease -> lease.watchdog() ? "watchdog" : "lease_expired";
      case FencingEvidence.HostOff _ -> "host_off";
      case FencingEvidence.Earlier _ -> "earlier";
    };
  }
}
