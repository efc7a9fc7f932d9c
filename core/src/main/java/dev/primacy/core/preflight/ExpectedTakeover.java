package dev.primacy.core.preflight;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Which nodes would take over if the primary changed now.
 *
 * @param untilFenced how long it would take to notice the failure and to fence the old primary
 * @param configured the part of that time that follows from {@code failover.delay}
 * @param followers the standbys that could acknowledge the candidate's first commit
 * @param required how many of them would have to
 */
public record ExpectedTakeover(
    Duration untilFenced,
    Duration configured,
    NodeId candidate,
    List<NodeId> followers,
    int required) {

  /** How long a switchover's first commit may wait for another standby's replay. */
  private static final int MAX_REPLAY_SECONDS = 5;

  // A replay backlog of this many times caughtUpBytes is always tolerated, because a standby that
  // was idle has shown no replay speed yet.
  private static final int USUAL_BACKLOG_FACTOR = 16;

  static ExpectedTakeover ofFailover(
      ClusterView view, FailoverCandidate chosen, List<FailoverCandidate> candidates) {
    List<NodeId> followers = PrimaryChoiceResult.chooseFollowers(view, chosen, candidates);
    Stream<NodeId> delayed =
        candidates.stream()
            .map(FailoverCandidate::node)
            .filter(id -> view.isDelayed(id) && view.canAcknowledgeFor(chosen.node(), id));
    Duration noticed =
        view.times().failoverDelay().plus(FailoverBackoff.computeForSilence(view.state()));
    Optional<LeaseTerms> longest =
        view.state().findLongestLease(view.state().primaryEpochs().getLast().primary());
    Duration lease =
        longest.isPresent() && view.state().primaryEpochs().getLast().mayBeAsync()
            ? longest.get().length()
            : Duration.ZERO;
    return new ExpectedTakeover(
        Collections.max(List.of(lease, noticed.plus(LeaseTerms.computeExtension(lease)))),
        Collections.max(List.of(lease, view.state().policy().times().failoverDelay())),
        chosen.node(),
        Stream.concat(followers.stream(), delayed).toList(),
        PrimaryChoiceResult.countRequiredStandbys(view.state(), false, followers.size()));
  }

  /** Like {@link #ofSwitchover}, but without an old primary that must first replay its WAL. */
  public static ExpectedTakeover ofFirstCommitAfterSwitchover(ClusterView view, NodeId target) {
    ExpectedTakeover all = ofSwitchover(view, target);
    return needsOldPrimary(view, target)
        ? all
        : new ExpectedTakeover(
            all.untilFenced(),
            all.configured(),
            target,
            all.followers().stream().filter(id -> view.runningStandby(id).isPresent()).toList(),
            all.required());
  }

  /**
   * Whether too few standbys could follow the target within seconds. The old primary then stops
   * cleanly, because after a drain it would need long to start again.
   */
  public static boolean needsOldPrimary(ClusterView view, NodeId target) {
    int ready =
        (int)
            view.state().nodes().ids().stream()
                .filter(id -> canFollowSoon(view, target, id))
                .count();
    return ready < PrimaryChoiceResult.countRequiredStandbys(view.state(), true, ready);
  }

  /**
   * Whether the node could stream from the target within seconds. A standby connects to a new
   * primary only after it has replayed all its WAL.
   */
  private static boolean canFollowSoon(ClusterView view, NodeId target, NodeId node) {
    Lsn end = view.runningStandby(target).map(s -> s.end().lsn()).orElse(Lsn.ZERO);
    long usual = USUAL_BACKLOG_FACTOR * view.times().caughtUpBytes();
    long inTime = view.progress(node).replayRate().bytesPerSecond() * MAX_REPLAY_SECONDS;
    return view.canAcknowledgeFor(target, node)
        && view.state().nodes().grantOf(node).isPresent()
        && !view.isStopPlanned(node)
        && view.runningStandby(node)
            .filter(standby -> !standby.delayed())
            .filter(standby -> end.bytesSince(standby.replayed()) <= Math.max(usual, inTime))
            .isPresent();
  }

  /**
   * Whether too few standbys would be left for a failover away from the target, until the old
   * primary streams from it.
   */
  public static boolean leavesNoSpare(ClusterView view, NodeId target) {
    long standbys =
        ofSwitchover(view, target).followers().stream()
            .filter(id -> view.runningStandby(id).isPresent())
            .count();
    int left = Math.toIntExact(standbys) - 1; // one of them would be promoted
    return left < 0 || left < PrimaryChoiceResult.countRequiredStandbys(view.state(), false, left);
  }

  /**
   * Returns the takeover that a switchover would bring. The old primary counts as a standby
   * afterwards.
   */
  public static ExpectedTakeover ofSwitchover(ClusterView view, NodeId target) {
    List<NodeId> followers =
        view.state().nodes().ids().stream()
            .filter(id -> !id.equals(target) && view.canAcknowledge(id))
            .filter(id -> !view.isDelayed(id) && !view.state().pauses().isNodePaused(id))
            .filter(id ->
                view.runningStandby(id).isPresent()
                    || view.state().primary().equals(Optional.of(id)))
            .toList();
    return new ExpectedTakeover(
        Duration.ZERO,
        Duration.ZERO,
        target,
        new ZonePromise(view.state())
            .chooseFirstStandbys(
                target,
                followers,
                id ->
                    view.state().primary().equals(Optional.of(id))
                        || FailoverReadiness.keepsUp(view, id)),
        PrimaryChoiceResult.countRequiredStandbys(view.state(), true, followers.size()));
  }
}
