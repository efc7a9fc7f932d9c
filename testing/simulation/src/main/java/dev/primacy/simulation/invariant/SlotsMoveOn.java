package dev.primacy.simulation.invariant;

import dev.primacy.core.wal.Lsn;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;

/**
 * In a cluster that has come to rest with all its hosts, each server has a slot for each other
 * node. No slot stands still, because it would fill a disk.
 */
final class SlotsMoveOn implements Invariant {

  private static final int ROUNDS = 300;
  private static final long ROUND_MICROS = 100_000;

  @Override
  public void ended(World world) {
    if (!world.scenario().needsSlots() || world.present().size() < world.scenario().nodes()) {
      return;
    }
    Lsn mark = world.host(world.raft().state().primary().orElseThrow()).wal().orElseThrow().lsn();
    for (SimulatedHost host : world.hosts()) {
      for (int round = 0; !hasMovedOn(world, host, mark); round++) {
        if (round == ROUNDS) {
          throw new InvariantViolation(
              getClass(),
              "%s has %s, long after %s"
                  .formatted(host, host.slots().map(s -> s.list(mark)), mark));
        }
        new SimulatedOperator(world).reinitWaitingNodes(); // such a node follows no primary
        world.runUntil(ROUND_MICROS, () -> false);
      }
    }
  }

  private static boolean hasMovedOn(World world, SimulatedHost host, Lsn mark) {
    return host.slots()
        .filter(slots ->
            slots.list(mark).stream().allMatch(slot -> slot.keptBytes() == 0)
                && world.hosts().stream()
                    .allMatch(
                        node -> node == host || slots.findPosition("primacy_" + node).isPresent()))
        .isPresent();
  }
}
