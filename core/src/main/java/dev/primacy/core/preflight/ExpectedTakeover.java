package dev.primacy.core.preflight;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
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

  static ExpectedTakeover ofFailover(
      ClusterView view, FailoverCandidate chosen, List<FailoverCandidate> candidates) {
    List<NodeId> followers = PrimaryChoiceResult.chooseFollowers(view, chosen, candidates);
    Stream<NodeId> delayed =
        candidates.stream()
            .map(FailoverCandidate::node)
            .filter(id -> view.isDelayed(id) && view.canAcknowledgeFor(chosen.node(), id));
    Duration noticed =
        view.times().failoverDelay().plus(FailoverBackoff.computeForSilence(view.state()));
    Duration lease =
        view.state()
            .findLongestLease(view.state().primaryEpochs().getLast().primary())
            .filter(_ -> view.state().primaryEpochs().getLast().mayBeAsync())
            .map(LeaseTerms::length)
            .orElse(Duration.ZERO);
    return new ExpectedTakeover(
        Collections.max(List.of(lease, noticed.plus(LeaseTerms.computeExtension(lease)))),
        Collections.max(List.of(lease, view.state().policy().times().failoverDelay())),
        chosen.node(),
        Stream.concat(followers.stream(), delayed).toList(),
        PrimaryChoiceResult.countRequiredStandbys(view.state(), false, followers.size()));
  }

  /** After a switchover, the old primary is a standby too. */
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
