package dev.primacy.simulation.cluster;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.simulation.engine.SeededRandom;

/**
 * The simulated monotonic clock of one agent's host. It has a random start value and runs slightly
 * fast or slow.
 */
final class SimulatedAgentClock {

  private static final double MOST_DRIFT = 0.02;

  private final World world;
  private final long offset;
  private final double rate;

  SimulatedAgentClock(World world, NodeId node) {
    this.world = world;
    SeededRandom random = new SeededRandom(world.scenario().seed() * 31 + node.name().hashCode());
    offset = random.between(-(1L << 40), 1L << 40);
    rate = 1 + MOST_DRIFT * (random.between(-1000, 1000) / 1000.0);
  }

  MonoTime now() {
    return new MonoTime(offset + Math.round(world.clock().micros() * 1000 * rate));
  }

  /** Returns the microseconds of simulated time until this clock shows {@code time}. */
  long microsUntil(MonoTime time) {
    long left = time.since(now()).toNanos();
    return left <= 0 ? 0 : (long) Math.ceil(left / rate / 1000);
  }
}
