package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulationHistory;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.BitSet;
import java.util.List;

/**
 * I24: a rebuild removes an acknowledged commit only within a limit, or with consent. The commits
 * are those that the node's WAL really holds, and that its primary's really lacks.
 */
final class RebuildsAreJustified implements Invariant {
  private boolean hasAcceptedLoss;

  @Override
  public void recovered(ClusterState state) {
    hasAcceptedLoss |=
        state.rebuilds().history().stream()
            .anyMatch(r -> r.justification() == RebuildJustification.RECOVER);
  }

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    hasAcceptedLoss |=
        (command instanceof ReplicatedCommand.PromoteSite promotion && !promotion.handedOver())
            || (command instanceof ReplicatedCommand.BeginForcedFailover forced
                && forced.request().accepted().isPresent());
    if (command instanceof ReplicatedCommand.OrderRebuild order) {
      BitSet lost = findLostCommits(world, before, order.node());
      if (!lost.isEmpty() && !isAllowed(world, before, order.justification(), lost)) {
        throw new InvariantViolation(
            getClass(), "%s gives up the acknowledged commits %s".formatted(order, lost));
      }
    }
  }

  private boolean isAllowed(
      World world, ClusterState state, RebuildJustification justification, BitSet lost) {
    return switch (justification) {
      case NO_DATA, PRIMARY_HAS_ALL, NEVER_ACKNOWLEDGED -> false;
      case FAILOVER_LIMIT ->
          !state.isStandbyCluster() && !lost.intersects(world.history().acknowledged());
      case SOURCE_LIMIT ->
          (long) lost.cardinality() * SimulatedWalRecord.BYTES <= state.source().maxDataLoss();
      case LOSS_ACCEPTED -> !state.isStandbyCluster() && hasAcceptedLoss;
      case SITE_FOLLOW -> !state.following().orElseThrow().acceptedForks().isEmpty();
      default -> true; // an operator has named the node
    };
  }

  private static BitSet findLostCommits(World world, ClusterState state, NodeId node) {
    List<SimulatedHost> primaries =
        (state.isStandbyCluster()
                ? world.otherSite().orElseThrow().hosts().stream()
                : state.primary().map(world::host).stream())
            .filter(SimulatedHost::isPrimary)
            .toList();
    BitSet lost = new BitSet();
    if (!primaries.isEmpty()) {
      lost.or(world.history().everAcknowledged());
      world.otherSite().ifPresent(other -> lost.or(other.history().everAcknowledged()));
      lost.and(SimulationHistory.commits(world.host(node).wal().orElse(null)));
      primaries.forEach(host -> lost.andNot(SimulationHistory.commits(host.wal().orElse(null))));
    }
    return lost;
  }
}
