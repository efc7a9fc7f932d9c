package dev.primacy.simulation.cluster;

import dev.primacy.core.observation.ProbeResult;
import dev.primacy.simulation.postgres.SimulatedHost;

/** Determines how a simulated PostgreSQL server answers a new connection. */
public final class SimulatedConnectionResults {

  private SimulatedConnectionResults() {}

  public static ProbeResult.Answer of(World world, SimulatedAgent agent, String from) {
    SimulatedHost host = agent.host();
    String node = agent.node().name();
    if (!agent.isPowered()
        || !world.network().isOpenBothWays(from, node)
        || !world.network().isPortOpen(node)) {
      return ProbeResult.Answer.TIMED_OUT;
    }
    if (agent.isHostFrozen()) {
      return ProbeResult.Answer.MUTE;
    }
    if (host.isStopping() && !host.isFrozen()) {
      return ProbeResult.Answer.REFUSED;
    }
    if (host.answers()) {
      return switch (host.portState()) {
        case OPEN -> ProbeResult.Answer.ANSWERED;
        case FULL -> ProbeResult.Answer.REJECTED;
        case MUTE -> ProbeResult.Answer.MUTE;
      };
    }
    return host.refuses() ? ProbeResult.Answer.REFUSED : ProbeResult.Answer.MUTE;
  }
}
