package dev.primacy.simulation.cluster;

import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Simulated clients that write without end, each commit with a unique number. They use every server
 * that accepts writes: the primary, or a former one.
 */
public final class SimulatedClients {

  private static final double BULK = 0.1;

  private final World world;
  private long numbers;
  private long acknowledged;
  private long newestAcknowledged;

  SimulatedClients(World world, long lastNumber) {
    this.numbers = lastNumber;
    this.world = world;
  }

  void start() {
    world.clock().after(world.random().between(1, world.scenario().commitEvery() * 2), this::write);
  }

  private void write() {
    List<SimulatedHost> open =
        world.hosts().stream()
            .filter(SimulatedHost::takesWrites)
            .filter(h -> !world.agent(h.id()).isHostFrozen())
            .toList();
    if (!open.isEmpty()) {
      long number = ++numbers;
      world.history().written(number, world.clock().micros());
      SimulatedHost host = world.random().oneOf(open);
      if (world.random().chance(BULK)) {
        host.load(SimulatedWalRecord.BYTES * (int) world.random().between(2, 200));
      }
      host.commit(
          number,
          () -> {
            acknowledged++;
            newestAcknowledged = Math.max(newestAcknowledged, number);
          });
    }
    start();
  }

  /** Returns a condition that holds once a commit is acknowledged that begins after this call. */
  public BooleanSupplier nextCommit() {
    long sent = numbers;
    return () -> newestAcknowledged > sent;
  }

  public long acknowledged() {
    return acknowledged;
  }
}
