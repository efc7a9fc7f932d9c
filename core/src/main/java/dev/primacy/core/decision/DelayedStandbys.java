package dev.primacy.core.decision;

import dev.primacy.core.candidate.CandidateRanking;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.FailoverForecast;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a standby must replay in spite of its {@code recovery_min_apply_delay}. PostgreSQL
 * connects to a new upstream, and knows the end of its WAL after a start, only when it has replayed
 * all that it has.
 *
 * <p>The standby then loses the older state of the data that its delay was meant to keep, so this
 * is the last resort. The tag {@code acknowledge: false} rules it out, unless the standby itself
 * must become primary (decision 0042).
 */
final class DelayedStandbys {
  private DelayedStandbys() {}

  /**
   * Whether commits have waited long, and this delayed standby could acknowledge them if it
   * streamed.
   */
  static boolean isNeededForCommits(ClusterView view, NodeId id) {
    return view.isDelayed(id)
        && NodeProvisioning.mayEndWait(view, id)
        && !isStreaming(view, id)
        && (haveCommitsWaitedLong(view) || isNeededForHigherW(view, id));
  }

  private static boolean haveCommitsWaitedLong(ClusterView view) {
    return view.syncReplication()
        .unacknowledged()
        .filter(wal ->
            wal.epoch().equals(view.state().epoch())
                && view.now().since(wal.since()).compareTo(view.times().progressTimeout()) >= 0)
        .isPresent();
  }

  /**
   * Whether W is being raised, and the new rule needs this standby. A primary terminates its
   * walsenders to raise W. If this standby did not reconnect, a fallback would lower W again, and
   * the same would happen after each delay.
   */
  private static boolean isNeededForHigherW(ClusterView view, NodeId id) {
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    DurabilityRule newest = last.newestRule().rule();
    return view.syncReplication().shortSince().isPresent()
        && newest.includes(id)
        && last.rules().stream()
            .anyMatch(logged -> Math.max(1, logged.rule().required()) < newest.required());
  }

  private static boolean isStreaming(ClusterView view, NodeId id) {
    Timeline timeline = view.state().primaryEpochs().getLast().timeline();
    return view.runningStandby(id)
        .filter(s -> s.receiving() && s.end().timeline().equals(timeline))
        .isPresent();
  }

  /** Whether a failover that cannot go on needs to know where this delayed standby's WAL ends. */
  static boolean isNeededAsCandidate(ClusterView view, NodeId id) {
    if (view.runningStandby(id)
        .filter(s -> s.delayed() && s.isDetached() && !s.settled())
        .isEmpty()) {
      return false;
    }
    List<PrimaryEpoch> epochs = view.state().primaryEpochs();
    boolean isNamed =
        epochs.stream().flatMap(e -> e.rules().stream()).anyMatch(r -> r.rule().includes(id));
    // A former primary has already applied all its WAL, so its delay protects nothing.
    return epochs.stream().anyMatch(e -> e.primary().equals(id))
        || ((isNamed || view.canAcknowledge(id) || isLastResort(view, id))
            && view.hasOperationLasted(view.times().progressTimeout()));
  }

  /** Whether the failover would promote this standby, which ends its delay anyway. */
  private static boolean isLastResort(ClusterView view, NodeId id) {
    List<FailoverCandidate> potential = FailoverCandidate.listPotential(view);
    return new FailoverForecast(view, potential).isComplete()
        && new CandidateRanking(view, potential, Optional.empty())
            .findBest()
            .filter(best -> best.node().equals(id))
            .isPresent();
  }
}
