package dev.primacy.core.availability;

import static dev.primacy.core.availability.Availability.AVAILABLE;
import static dev.primacy.core.availability.Availability.NOT_EXPECTED;
import static dev.primacy.core.availability.Availability.UNAVAILABLE;
import static dev.primacy.core.availability.Availability.UNOBSERVED;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.evidence.Observation.Seen;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.UnacknowledgedWal;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What one view says about commits.
 *
 * @param at the latest time for which this is known. While a commit waits, that is its beginning
 */
public record AvailabilitySample(Availability kind, MonoTime at) {

  /** A commit that waits for less than this is only slow. */
  private static final Duration OUTAGE_THRESHOLD = Duration.ofSeconds(1);

  private static final Set<Seen> NO_ANSWER =
      EnumSet.of(Seen.REFUSED, Seen.RESET, Seen.TIMED_OUT, Seen.MUTE, Seen.UNRESPONSIVE_REPORTED);

  /** Returns empty if only a later view can tell. */
  public static Optional<AvailabilitySample> of(ClusterView view) {
    ClusterState state = view.state();
    List<AgentReport> reports = view.listFreshReports().toList();
    if (reports.stream().anyMatch(r -> r.memory().accepted().index() > state.revision())
        && !state.isObserved()) {
      return Optional.empty(); // this manager's record is old, and may name another primary
    }
    if (state.isReplaced() || !(state.hasHadPrimary() || state.isObserved())) {
      return atPresent(NOT_EXPECTED, view);
    }
    if (view.isPrimaryBroken()) {
      return atPresent(UNAVAILABLE, view);
    }
    if (reports.isEmpty()) {
      return Optional.empty(); // the fault may lie with the managers' network
    }
    if (state.isObserved()) {
      return judgeUnmanagedPrimary(view).or(() -> judgeObservedWithoutPrimary(view, reports));
    }
    return judgeReport(view)
        .or(() -> state.isPaused() ? judgeUnmanagedPrimary(view) : Optional.empty())
        .or(() -> judgeVerdict(view))
        .map(sample -> sample.limitByStalledVolume(view));
  }

  /**
   * Ends this sample where a volume of the primary began to stall. The test commit needs only the
   * WAL's volume, so only a later verdict tells whether another volume hung.
   */
  private AvailabilitySample limitByStalledVolume(ClusterView view) {
    return kind == UNAVAILABLE
        ? this
        : new AvailabilitySample(kind, at.orEarlier(view.findStartOfPrimaryVolumeStall()));
  }

  private static Optional<AvailabilitySample> judgeReport(ClusterView view) {
    return view.state()
        .primary()
        .flatMap(node -> findRecentReport(view, node))
        .flatMap(
            heard -> view.runningPrimary().map(primary -> judgeCommits(view, primary, heard.at())));
  }

  private static AvailabilitySample judgeCommits(
      ClusterView view, ObservedServer.Primary primary, MonoTime heardAt) {
    ClusterState state = view.state();
    MonoTime forDisk = heardAt.minusMillis(primary.commitWaitMillis());
    MonoTime forStandbys =
        view.syncReplication()
            .unacknowledged()
            .filter(wal -> wal.epoch().equals(state.epoch()))
            .filter(_ -> !(state.isPaused() && primary.standbyNames().isEmpty()))
            .map(UnacknowledgedWal::since)
            .orElse(heardAt);
    // A standby reports the replay of other records than commits only once a second.
    Duration standbyLimit =
        state.policy().remoteApply() ? OUTAGE_THRESHOLD.plusSeconds(1) : OUTAGE_THRESHOLD;
    boolean awaitsFirstCommit =
        state.operation() instanceof Operation.Promoting
            && primary.marker().isBefore(state.epoch());
    return awaitsFirstCommit
            || heardAt.since(forDisk).compareTo(OUTAGE_THRESHOLD) >= 0
            || heardAt.since(forStandbys).compareTo(standbyLimit) >= 0
        ? new AvailabilitySample(UNAVAILABLE, heardAt)
        : new AvailabilitySample(AVAILABLE, forDisk.orEarlier(forStandbys));
  }

  /** Judges a primary that somebody else has chosen. Its commits are not tested. */
  private static Optional<AvailabilitySample> judgeUnmanagedPrimary(ClusterView view) {
    return view.listNodesRunningAsPrimary().stream()
        .flatMap(node -> findRecentReport(view, node).stream())
        .map(heard ->
            new AvailabilitySample(
                lacksStandbys(heard.report().server()) ? UNAVAILABLE : AVAILABLE, heard.at()))
        .min(Comparator.comparing(AvailabilitySample::kind));
  }

  private static boolean lacksStandbys(ObservedServer server) {
    return server instanceof ObservedServer.Primary primary
        && !primary.standbyNames().isEmpty()
        && primary.walsenders().stream().noneMatch(ObservedServer.Walsender::streaming);
  }

  /**
   * Judges an observed cluster in which no agent reports a primary. Observed servers are not
   * probed, and the primary may have no agent. So an outage is certain only if all nodes report,
   * and each is down or a standby that gets no WAL.
   */
  private static Optional<AvailabilitySample> judgeObservedWithoutPrimary(
      ClusterView view, List<AgentReport> reports) {
    boolean isCertain =
        reports.size() == view.state().nodes().size()
            && reports.stream()
                .map(AgentReport::server)
                .allMatch(server ->
                    server instanceof ObservedServer.Standby standby
                        ? !standby.getsWal()
                        : !ClusterView.isRunning(server));
    return isCertain ? atPresent(UNAVAILABLE, view) : Optional.empty();
  }

  /** Judges a cluster in which the primary's agent reports no running primary. */
  private static Optional<AvailabilitySample> judgeVerdict(ClusterView view) {
    VerdictWithEvidence judgement = view.judgement();
    if (view.isPrimaryUp()) {
      // An answer to a probe does not show that commits work.
      return judgement
          .findLastSignOfLife(view.now())
          .map(at -> new AvailabilitySample(UNOBSERVED, at));
    }
    boolean isDown =
        view.state().primary().isEmpty()
            || view.state().operation() instanceof Operation.Promoting
            || judgement.isExitReported()
            || view.hasVerdict(Verdict.STOPPING)
            || judgement.evidence().stream().filter(one -> NO_ANSWER.contains(one.seen())).count()
                > 1;
    return isDown ? atPresent(UNAVAILABLE, view) : Optional.empty();
  }

  private static Optional<NodeObservations.Heard> findRecentReport(ClusterView view, NodeId node) {
    return view.observations(node)
        .report()
        .filter(heard -> view.now().since(heard.at()).compareTo(view.times().suspectAfter()) <= 0);
  }

  private static Optional<AvailabilitySample> atPresent(Availability kind, ClusterView view) {
    return Optional.of(new AvailabilitySample(kind, view.now()));
  }
}
