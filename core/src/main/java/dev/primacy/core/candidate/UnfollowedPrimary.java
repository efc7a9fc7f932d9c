package dev.primacy.core.candidate;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.PeerConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A new primary to which no other node can connect, for example because of a firewall or of its
 * certificate. No standby can acknowledge its first commit, so it would never be confirmed.
 *
 * <p>The managers replace it if the fault lies with this node alone: the others cannot connect to
 * it, but can connect to another node. Nothing is lost, because it has acknowledged nothing. The
 * choice of the next primary needs the same evidence as always. If the next one is not followed
 * either, the managers wait for an operator. More attempts would leave WAL of its own on each node,
 * and each would have to be copied again.
 */
public final class UnfollowedPrimary {

  private UnfollowedPrimary() {}

  /**
   * Whether the new primary has waited for its standbys for longer than they need to connect. Then
   * the agents should try which nodes they can connect to.
   */
  public static boolean isSuspected(ClusterView view) {
    return isWaitingFor(view, view.times().responseTimeout());
  }

  /** Whether it waits for its standbys, and every node that tried to connect to it has failed. */
  public static boolean isUnreachable(ClusterView view) {
    NodeId primary = view.state().primaryEpochs().getLast().primary();
    PeerConnections connections = PeerConnections.of(view);
    return isSuspected(view)
        && !connections.isReached(primary)
        && !connections.listNodesThatCannotReach(primary).isEmpty();
  }

  /**
   * Returns a standby that could commit as primary, if tags or zones leave the new primary too few
   * standbys. A primary that a forced failover has chosen is never replaced this way. The
   * replacement is itself recorded as a forced failover, so it happens only once.
   */
  public static Optional<NodeId> findNodeWithStandbys(ClusterView view) {
    ClusterState state = view.state();
    if (!isWaitingFor(view, view.times().busyTimeout())
        || state.asyncFallbackDelay().isPresent()
        || state.history().getLast().forced().isPresent()) {
      return Optional.empty();
    }
    NodeId primary = state.primaryEpochs().getLast().primary();
    List<NodeId> heard =
        state.nodes().ids().stream()
            .filter(
                n -> !view.observations(n).isSilentFor(view.now(), view.times().progressTimeout()))
            .toList();
    return heard.stream()
        .filter(n -> !view.hasStandbysAmong(heard, primary) && view.hasStandbysAmong(heard, n))
        .filter(n -> state.nodes().grantOf(n).isPresent() && state.nodes().mayBePromoted(n))
        .filter(n -> view.runningStandby(n).isPresent() && !state.isOutOfService(n))
        .filter(
            n -> !view.isDelayed(n) && !view.lacksFsync(n) && !view.fitness().isFitter(primary, n))
        .findFirst();
  }

  private static boolean isWaitingFor(ClusterView view, Duration limit) {
    return view.state().operation() instanceof Promoting
        && view.runningPrimary().filter(p -> isWithoutFirstCommit(view, p)).isPresent()
        && view.syncReplication()
            .shortSince()
            .filter(since -> view.now().since(since).compareTo(limit) >= 0)
            .isPresent();
  }

  private static boolean isWithoutFirstCommit(ClusterView view, ObservedServer.Primary primary) {
    return primary.marker().isBefore(view.state().epoch());
  }

  /**
   * Returns evidence that the new primary must be replaced. The list is empty if no replacement is
   * needed, or if a replacement would not help.
   */
  public static List<Observation> collectEvidence(ClusterView view) {
    List<PrimaryEpoch> primaryEpochs = view.state().primaryEpochs();
    NodeId primary = primaryEpochs.getLast().primary();
    PeerConnections connections = PeerConnections.of(view);
    // The first of these primary epochs is the last confirmed one.
    boolean isFirstAttempt =
        primaryEpochs.stream()
            .skip(1)
            .allMatch(primaryEpoch -> primaryEpoch.primary().equals(primary));
    boolean othersAreReached =
        view.state().nodes().ids().stream()
            .anyMatch(node -> !node.equals(primary) && connections.isReached(node));
    boolean isDue =
        isFirstAttempt
            && othersAreReached
            && isUnreachable(view)
            && isWaitingFor(
                view,
                connections.isSlow(primary)
                    ? view.times().busyTimeout()
                    : view.times().progressTimeout());
    return isDue ? connections.collectEvidenceAgainst(primary) : List.of();
  }

  /**
   * Whether the node was replaced because no standby could connect to it, and the failover still
   * tries to choose among the other nodes. The node holds the most WAL, so it would otherwise be
   * chosen again.
   */
  public static boolean isPassedOver(ClusterView view, ChoosingPrimary begun, NodeId node) {
    return begun.cause().verdict() == Verdict.NOT_FOLLOWED
        && begun.cause().node().equals(node)
        && !view.hasOperationLasted(view.times().busyTimeout());
  }
}
