package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.wal.Lsn;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedSlots;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Once every other server has a slot that keeps a node's WAL, none of them removes what that node
 * still needs, whichever becomes primary. The promise ends when any node gets other data, or a slot
 * exceeds its limit.
 */
final class SlotsKeepNeededWal implements Invariant {

  private final SortedSet<NodeId> promised = new TreeSet<>();
  private List<SimulatedSlots> directories = List.of();
  private long losses;
  private boolean nodesWereForgotten;

  @Override
  public void changed(long basis, ClusterState before, ClusterState after) {
    nodesWereForgotten |= after.nodes().size() < before.nodes().size();
  }

  @Override
  public void recovered(ClusterState state) {
    nodesWereForgotten = true; // an older record may lack some
  }

  @Override
  public void reported(SimulatedAgent agent, AgentReport report) {
    World world = agent.world();
    if (nodesWereForgotten || !world.scenario().needsSlots()) {
      return;
    }
    List<SimulatedSlots> all = world.hosts().stream().flatMap(h -> h.slots().stream()).toList();
    long lost = all.stream().mapToLong(SimulatedSlots::losses).sum();
    if (!all.equals(directories) || lost != losses) {
      promised.clear();
      directories = all;
      losses = lost;
    }
    if (all.size() == world.scenario().nodes()) {
      world.hosts().forEach(node -> check(world, node));
    }
  }

  private void check(World world, SimulatedHost node) {
    long end = node.wal().orElseThrow().end();
    boolean isKept = !promised.contains(node.id());
    for (SimulatedHost other : world.hosts()) {
      SimulatedSlots slots = other.slots().orElseThrow();
      if (other == node) {
        continue;
      }
      if (slots.oldestWal() > end && promised.contains(node.id())) {
        throw new InvariantViolation(
            getClass(),
            "%s needs the WAL from %s on, but %s has removed it up to %s"
                .formatted(node, new Lsn(end), other, new Lsn(slots.oldestWal())));
      }
      isKept =
          isKept
              && slots.oldestWal() <= end
              && slots.findPosition("primacy_" + node).filter(at -> at.value() <= end).isPresent();
    }
    if (isKept) {
      promised.add(node.id());
    }
  }
}
