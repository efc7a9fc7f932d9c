package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks whether a release leaves one primary with running replication. Afterwards, nobody repairs
 * anything.
 */
public record ReleasePreflight(ClusterView view) {
  /**
   * What speaks against the release, apart from single nodes. Force overrides all but the first
   * three.
   */
  public enum Obstacle {
    ALREADY_OBSERVED,
    /** The cluster has never had a primary. */
    NOTHING_TO_RELEASE,
    /** Two servers could take writes afterwards, and only the operator knows which one should. */
    SEVERAL_PRIMARIES,
    OTHER_OPERATION,
    NO_PRIMARY,

    /** The primary has not loaded the newest durability rule. That usually takes a moment. */
    RULE_CHANGING,
    /** A node of a standby cluster runs as a primary, perhaps beside that of the source. */
    PRIMARY_IN_STANDBY_CLUSTER
  }

  /** What would stay wrong on one node. */
  public enum Finding {
    /** Its agent keeps its old goal until it hears of the release, and may stop a server. */
    AGENT_SILENT,
    /** Its agent finds no data, or has lost its state file, and so cannot release the server. */
    DATA_UNKNOWN,
    /**
     * It is a replaced primary whose agent is silent, and its {@code standby.signal} was removed
     * for the pause.
     */
    OLD_PRIMARY_SILENT,
    /** It is left without an upstream, because it may hold WAL that the primary lacks. */
    CANNOT_FOLLOW,
    /** The rebuild would be aborted. */
    REBUILDING,
    NOT_STREAMING
  }

  public Optional<Obstacle> findObstacle() {
    ClusterState state = view.state();
    if (state.isObserved()) {
      return state.operation() instanceof Operation.Adopting
          ? Optional.empty()
          : Optional.of(Obstacle.ALREADY_OBSERVED);
    }
    if (!state.isManaged()) {
      return Optional.of(Obstacle.NOTHING_TO_RELEASE);
    }
    if (!listRivalPrimaries().isEmpty()) {
      return Optional.of(Obstacle.SEVERAL_PRIMARIES);
    }
    if (state.isStandbyCluster()) {
      return listRunningPrimaries().isEmpty()
          ? Optional.empty()
          : Optional.of(Obstacle.PRIMARY_IN_STANDBY_CLUSTER);
    }
    if (!(state.operation() instanceof Operation.Steady) || listRunningPrimaries().size() > 1) {
      return Optional.of(Obstacle.OTHER_OPERATION);
    }

    if (findPrimary().filter(listRunningPrimaries()::contains).isEmpty()) {
      return Optional.of(Obstacle.NO_PRIMARY);
    }
    String wanted = state.primaryEpochs().getLast().newestRule().rule().formatStandbyNames();
    return state.isPaused()
            || view.runningPrimary().filter(p -> p.standbyNames().equals(wanted)).isPresent()
        ? Optional.empty()
        : Optional.of(Obstacle.RULE_CHANGING);
  }

  public Optional<Finding> checkNode(NodeId id) {
    ClusterState state = view.state();
    if (state.isObserved(id)) {
      return Optional.empty();
    }
    if (view.observations(id).findFreshReport(view.now(), view.times().failoverDelay()).isEmpty()) {
      boolean isReplaced =
          state.isPaused()
              && state.primary().equals(Optional.of(id))
              && !findPrimary().equals(Optional.of(id));
      return Optional.of(isReplaced ? Finding.OLD_PRIMARY_SILENT : Finding.AGENT_SILENT);
    }
    if (state.nodes().find(id).flatMap(Node::rebuild).isPresent()) {
      return Optional.of(Finding.REBUILDING);
    }
    if (view.findFreshReport(id).filter(ReleasePreflight::knowsItsData).isEmpty()) {
      return Optional.of(Finding.DATA_UNKNOWN);
    }
    if (findPrimary().filter(other -> !other.equals(id) && !canFollow(id, other)).isPresent()
        && !isStreaming(id)) {
      return Optional.of(Finding.CANNOT_FOLLOW);
    }
    return findPrimary().equals(Optional.of(id)) || isStreaming(id)
        ? Optional.empty()
        : Optional.of(Finding.NOT_STREAMING);
  }

  private static boolean knowsItsData(AgentReport report) {
    return !(report.memory().goal() instanceof Goal.Enrol)
        && report.facts().systemId().isPresent()
        && report.memory().owns(report.facts().token().orElse(0));
  }

  /**
   * Whether the standby streams, and will keep streaming. A stream that does not use the present
   * grant does not count, because the agent is about to detach that standby.
   */
  private boolean isStreaming(NodeId id) {
    ClusterState state = view.state();
    if (state.isStandbyCluster()) {
      return view.runningStandby(id).filter(ObservedServer.Standby::getsWal).isPresent();
    }
    Optional<String> granted = state.nodes().grantOf(id).map(SyncStandbyGrant::applicationName);
    return view.runningStandby(id)
        .filter(ObservedServer.Standby::receiving)
        .flatMap(ObservedServer.Standby::upstream)
        .filter(upstream ->
            state.isPaused()
                || state.isOutOfService(id)
                || granted.equals(Optional.of(upstream.applicationName())))
        .isPresent();
  }

  /**
   * Returns the node that may start as a primary afterwards. Where roles may have been changed by
   * hand, it is the one that runs as such.
   */
  public Optional<NodeId> findPrimary() {
    ClusterState state = view.state();
    List<NodeId> byHand =
        listRunningPrimaries().stream()
            .filter(id -> view.findFreshReport(id).filter(r -> r.memory().isPassive()).isPresent())
            .toList();
    if ((state.isPaused() || state.isObserved())
        && listRunningPrimaries().size() == 1
        && byHand.size() == 1) {
      return Optional.of(byHand.getFirst());
    }
    if (state.isObserved() && listRunningPrimaries().isEmpty()) {
      // The released primary may still run while only its agent is silent, so subscribers keep it.
      return state.releasedPrimary();
    }
    if (state.isStandbyCluster()
        || (state.isPaused() && listRunningPrimaries().isEmpty() && mayBeReplacedByHand())) {
      return Optional.empty();
    }
    // A chosen node counts only once it runs as a primary. If it was never promoted, it would write
    // on the old primary's timeline.
    return state
        .primary()
        .filter(id ->
            !(state.operation() instanceof Operation.Promoting)
                || listRunningPrimaries().contains(id));
  }

  /**
   * Whether another node has been promoted, or may have been while the last primary was stopped.
   */
  private boolean mayBeReplacedByHand() {
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    boolean isStopped = view.findFreshReport(last.primary()).isPresent();
    return view.state().nodes().ids().stream()
        .filter(id -> !id.equals(last.primary()) && !view.state().isObserved(id))
        .anyMatch(id ->
            (isStopped && view.findFreshReport(id).isEmpty())
                || listTimelinesOf(id).anyMatch(last.timeline()::isBelow));
  }

  private Stream<Timeline> listTimelinesOf(NodeId id) {
    return Stream.concat(
        view.findFreshReport(id).flatMap(r -> r.facts().wal().storedTimeline()).stream(),
        view.observations(id).furthestPosition().map(Position::timeline).stream());
  }

  /**
   * Returns the nodes that would go on as primaries beside another primary. An old primary that has
   * only missed a failover is not listed, because it is stopped instead. Nor is a node with
   * discarded data, because no clients are directed to it.
   */
  public List<NodeId> listRivalPrimaries() {
    List<NodeId> serving =
        listRunningPrimaries().stream()
            .filter(id -> view.findFreshReport(id).filter(view::hasDiscardedData).isEmpty())
            .toList();
    if (findPrimary().isEmpty()) {
      return serving.size() > 1 ? serving : List.of();
    }
    return serving.stream()
        .filter(id -> !findPrimary().equals(Optional.of(id)))
        .filter(id ->
            view.findFreshReport(id)
                .filter(r -> r.memory().goal().mayLeavePrimaryRunning())
                .isEmpty())
        .toList();
  }

  /**
   * Whether the node's WAL is known to end on that primary's history. Otherwise it could
   * acknowledge commits that it does not hold.
   */
  public boolean canFollow(NodeId id, NodeId primary) {
    Optional<Lineage> history =
        view.observations(primary)
            .report()
            .flatMap(h ->
                h.report().server() instanceof ObservedServer.Primary p
                    ? Optional.of(p.lineage())
                    : Optional.empty())
            .or(() ->
                view.state()
                    .lastConfirmedEpoch()
                    .filter(e -> e.primary().equals(primary))
                    .map(PrimaryEpoch::lineage));
    return view.findFreshReport(id)
        .filter(r -> !view.hasVoidData(r))
        .flatMap(this::findWalEnd)
        .flatMap(end -> history.filter(h -> h.contains(end)))
        .isPresent();
  }

  private Optional<Position> findWalEnd(AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Standby s ->
          s.settled() || !s.isDetached() ? Optional.of(s.end()) : Optional.empty();
      // A primary that has crashed may have written more than it last reported.
      case ObservedServer.Down down ->
          down.end()
              .or(() ->
                  report.memory().goal().mayLeavePrimaryRunning()
                      ? Optional.empty()
                      : view.observations(report.node()).furthestPosition());
      case ObservedServer.Primary _,
          ObservedServer.Unresponsive _,
          ObservedServer.Absent _,
          ObservedServer.Unusable _ ->
          Optional.empty();
    };
  }

  private List<NodeId> listRunningPrimaries() {
    return view.listNodesRunningAsPrimary().stream()
        .filter(id -> view.state().isObserved() || !view.state().isObserved(id))
        .toList();
  }

  public boolean passes() {
    return findObstacle().isEmpty()
        && view.state().nodes().ids().stream().allMatch(id -> checkNode(id).isEmpty());
  }

  /** Returns the command; empty if a check fails that {@code force} does not override. */
  public Optional<ReplicatedCommand> buildCommand(boolean force) {
    return passes() || (force && view.state().isManaged() && listRivalPrimaries().isEmpty())
        ? Optional.of(new ReplicatedCommand.Release(findPrimary()))
        : Optional.empty();
  }
}
