package dev.primacy.simulation.invariant;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.report.AgentReport;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedDurations;
import dev.primacy.simulation.postgres.SimulatedHost;
import java.util.SortedMap;
import java.util.TreeMap;

/** A shutdown ends in bounded time while an agent manages the server, and signals reach it. */
final class ShutdownsEnd implements Invariant {

  // Twice the time that the guide allows without progress, in microseconds.
  private static final long LIMIT = 20_000_000 / SimulatedDurations.RECONCILIATION_SPEED;

  private record Watched(long start, long micros, long lastAt) {}

  private final SortedMap<NodeId, Watched> stopping = new TreeMap<>();

  @Override
  public void reported(SimulatedAgent agent, AgentReport report) {
    World world = agent.world();
    SimulatedHost host = agent.host();
    Watched before = stopping.remove(agent.node());
    if (!host.isStopping()
        || host.isFrozen()
        || AgentMode.of(agent.memory().goal()) != AgentMode.MANAGED) {
      return;
    }
    long now = world.clock().micros();
    // An agent that waits for its disk does nothing meanwhile.
    long micros =
        before != null && before.start() == host.starts() && agent.isHealthySince(before.lastAt())
            ? before.micros() + Math.min(now - before.lastAt(), world.scenario().heartbeat())
            : 0;
    if (micros > LIMIT) {
      throw new InvariantViolation(getClass(), host + " is still stopping");
    }
    stopping.put(agent.node(), new Watched(host.starts(), micros, now));
  }
}
