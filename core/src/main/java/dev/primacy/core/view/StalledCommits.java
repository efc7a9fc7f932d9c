package dev.primacy.core.view;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Walsender;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Describes why commits hang on a running primary: too few standbys acknowledge them.
 *
 * @param lasting how long a commit has been waiting
 * @param required how many standbys must acknowledge it
 * @param missing the standbys of the durability rule that have not acknowledged it
 * @param untilAsyncFallback time left until Primacy lets commits continue with fewer standbys;
 *     empty if the policy forbids that, or if enough standbys are connected and only fail to flush
 */
public record StalledCommits(
    Duration lasting, int required, List<Missing> missing, Optional<Duration> untilAsyncFallback) {

  /** Shorter waits are not reported: replacing a standby in the rule may take this long. */
  static final Duration REPORT_THRESHOLD = Duration.ofSeconds(2);

  /** Why a standby acknowledges nothing, as the primary sees it. */
  public enum Absence {
    /** It has no connection, or has fallen silent on it, as when its disk stalls. */
    NOT_CONNECTED,
    /** It is connected and replies, but no WAL arrives, as when large packets get lost. */
    NOT_RECEIVING,
    /** It still fetches older WAL. */
    CATCHING_UP,
    /** It is connected, but does not report that the WAL has reached its disk. */
    NOT_FLUSHING,
    /** It has the WAL on its disk, but {@code remote_apply} also waits for its replay. */
    NOT_REPLAYING
  }

  /** A standby whose acknowledgement a commit waits for. */
  public record Missing(NodeId node, Absence absence) {}

  public StalledCommits {
    missing = List.copyOf(missing);
  }

  /** Returns empty while commits succeed, or if no running primary reports to this manager. */
  public static Optional<StalledCommits> of(ClusterView view) {
    if (!view.isPrimaryReportCurrent()) {
      return Optional.empty();
    }
    return view.runningPrimary()
        .flatMap(primary ->
            view.syncReplication()
                .unacknowledged()
                .filter(wal -> view.now().since(wal.since()).compareTo(REPORT_THRESHOLD) >= 0)
                .map(wal -> of(view, primary, wal)));
  }

  private static StalledCommits of(
      ClusterView view, ObservedServer.Primary primary, UnacknowledgedWal wal) {
    DurabilityRule rule =
        UnacknowledgedWal.findRuleInEffect(view.state().primaryEpoch().orElseThrow(), primary);
    List<Missing> missing =
        rule.syncStandbys().stream()
            .flatMap(a -> explainMissingStandby(view, a, primary, wal).stream())
            .toList();
    return new StalledCommits(
        view.now().since(wal.since()),
        rule.required(),
        missing,
        computeTimeUntilAsyncFallback(view));
  }

  private static Optional<Missing> explainMissingStandby(
      ClusterView view, SyncStandbyGrant a, ObservedServer.Primary primary, UnacknowledgedWal wal) {
    Optional<Walsender> walsender = primary.findWalsender(a.applicationName());
    if (walsender.isEmpty()) {
      return Optional.of(new Missing(a.node(), Absence.NOT_CONNECTED));
    }
    if (walsender.get().written().isBefore(wal.end()) && view.receivesNoWal(a.node())) {
      return Optional.of(new Missing(a.node(), Absence.NOT_RECEIVING));
    }
    if (!walsender.get().streaming()) {
      return Optional.of(new Missing(a.node(), Absence.CATCHING_UP));
    }
    if (walsender.get().flushed().isBefore(wal.end())) {
      return Optional.of(new Missing(a.node(), Absence.NOT_FLUSHING));
    }
    return view.state().policy().remoteApply() && walsender.get().replayed().isBefore(wal.end())
        ? Optional.of(new Missing(a.node(), Absence.NOT_REPLAYING))
        : Optional.empty();
  }

  private static Optional<Duration> computeTimeUntilAsyncFallback(ClusterView view) {
    ClusterState state = view.state();
    return view.syncReplication()
        .shortSince()
        .flatMap(
            since -> state.asyncFallbackDelay().map(limit -> limit.minus(view.now().since(since))))
        .map(left -> left.isNegative() ? Duration.ZERO : left);
  }
}
