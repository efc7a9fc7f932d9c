package dev.primacy.core.topology;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.ClusterTopology.Member;
import dev.primacy.core.topology.ClusterTopology.Phase;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Builds the topology that a manager publishes for a cluster. The primary comes from the log alone.
 * The manager's own observations can only exclude nodes from reads, or add a lag.
 */
public final class TopologyBuilder {

  private static final int TIMELINE_ENDS = 8;

  private TopologyBuilder() {}

  public static ClusterTopology build(ClusterView view) {
    ClusterState state = view.state();
    Optional<PrimaryEpoch> confirmed = state.lastConfirmedEpoch();
    List<Member> members = new ArrayList<>();
    state.nodes().forEach(e -> members.add(buildMember(view, confirmed, e.getKey(), e.getValue())));
    return new ClusterTopology(
        state.id(),
        confirmed.map(PrimaryEpoch::epoch).orElseGet(() -> findEpochWithoutPrimary(state)),
        state.epoch(),
        state.revision(),
        state.isObserved() && isCertain(state) ? Phase.STEADY : Phase.of(state.operation()),
        confirmed.map(primaryEpoch -> buildPrimary(state, primaryEpoch)),
        members);
  }

  /**
   * Returns the epoch to publish while the site has no primary. Subscribers would ignore a topology
   * below the epoch of the site's last primary (I10).
   */
  private static Epoch findEpochWithoutPrimary(ClusterState state) {
    if (state.systemId().isEmpty()) {
      return Epoch.NONE;
    }
    return state.primaryEpochs().isEmpty()
        ? state.epoch()
        : state.primaryEpochs().getFirst().epoch();
  }

  private static ClusterTopology.Primary buildPrimary(
      ClusterState state, PrimaryEpoch primaryEpoch) {
    String address =
        state.nodes().find(primaryEpoch.primary()).map(n -> n.settings().address()).orElse("");
    List<Position> ends = primaryEpoch.lineage().branches();
    return new ClusterTopology.Primary(
        primaryEpoch.primary(),
        address,
        isCertain(state),
        ends.subList(Math.max(0, ends.size() - TIMELINE_ENDS), ends.size()));
  }

  /** Whether the primary stays: it has not been ordered to stop, and no failover has begun. */
  private static boolean isCertain(ClusterState state) {
    if (state.isObserved()) {
      // After a release, the last confirmed primary stays certain, so subscribers see no change.
      return state
          .lastConfirmedEpoch()
          .filter(last -> last.epoch().equals(state.epoch()))
          .filter(last -> state.releasedPrimary().equals(Optional.of(last.primary())))
          .isPresent();
    }

    return state.operation() instanceof Steady || state.operation() instanceof PreparingSwitchover;
  }

  private static Member buildMember(
      ClusterView view, Optional<PrimaryEpoch> confirmed, NodeId id, Node node) {
    DisplayedNode shown = DisplayedNode.of(view, id);
    boolean isPrimary =
        confirmed.filter(primaryEpoch -> primaryEpoch.primary().equals(id)).isPresent();
    boolean readable =
        isPrimary
            ? isCertain(view.state())
            : confirmed
                .filter(primaryEpoch -> mayServeReads(view, primaryEpoch, id, node, shown))
                .isPresent();
    if (view.state().isStandbyCluster() || view.state().isReleasedStandbyCluster()) {
      readable =
          node.settings().reads()
              && !view.state().isOutOfService(id)
              && shown.state().mayReceiveWal();
    }
    return new Member(
        id,
        node.settings().address(),
        DisplayedNode.confirmedRole(view.state(), id),
        readable,
        shown.lag().map(lag -> OptionalLong.of(lag.replay())).orElse(OptionalLong.empty()),
        node.settings().zone());
  }

  /**
   * Whether a standby may serve reads. Its WAL must belong to the confirmed primary's history, and
   * it must be receiving WAL.
   *
   * <p>While the primary is being replaced, no standby receives any. Then the standbys serve what
   * they have, so that reads continue.
   */
  private static boolean mayServeReads(
      ClusterView view, PrimaryEpoch confirmed, NodeId id, Node node, DisplayedNode shown) {
    return node.settings().reads()
        && !view.state().pauses().isNodePaused(id)
        && !view.state().isReplaced()
        && node.observed().isEmpty()
        && node.rebuild().isEmpty()
        && view.findFreshReport(id)
            .filter(report -> !view.hasOtherSystemId(report))
            .filter(report ->
                report.server() instanceof ObservedServer.Standby standby
                    && confirmed.lineage().contains(standby.end())
                    && (shown.state().mayReceiveWal() || !isCertain(view.state())))
            .isPresent();
  }
}
