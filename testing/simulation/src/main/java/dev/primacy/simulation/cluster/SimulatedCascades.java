package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.simulation.engine.SeededRandom;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Gives nodes the tag {@code upstream}, also wrong ones, and sometimes another at an agent's start.
 * Checks that no node is told to cascade while a rule names it.
 */
final class SimulatedCascades implements Invariant {
  private final World world;
  private final SeededRandom random;
  private final SortedMap<NodeId, Optional<NodeId>> tags = new TreeMap<>();
  private final SortedMap<Long, ClusterState> byRevision = new TreeMap<>();

  SimulatedCascades(World world) {
    this.world = world;
    this.random = new SeededRandom(world.scenario().seed() ^ 0x1F83D9ABFB41BD6BL);
  }

  Optional<NodeId> tagAtStart(NodeId node) {
    if (!tags.containsKey(node) || random.chance(0.2)) {
      int number = random.chance(0.5) ? 2 : 1 + random.below(world.scenario().nodes() + 1);
      tags.put(
          node,
          Optional.of(new NodeId("n" + number))
              .filter(_ -> random.chance(node.name().equals("n2") ? 0.2 : 0.7)));
    }
    return tags.getOrDefault(node, Optional.empty());
  }

  @Override
  public void changed(long basis, ClusterState before, ClusterState after) {
    byRevision.put(after.revision(), after);
  }

  @Override
  public void ordered(NodeId node, Order order) {
    ClusterState state = byRevision.get(order.stamp().index());
    if (state != null
        && order.goal() instanceof Goal.BeStandby goal
        && goal.primary().isPresent()
        && state.primaryEpochs().getLast().rules().stream()
            .anyMatch(r -> r.rule().includes(node))) {
      throw new InvariantViolation(getClass(), node + " is in a rule, and is told to " + goal);
    }
  }
}
