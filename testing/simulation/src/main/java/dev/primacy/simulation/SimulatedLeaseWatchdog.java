package dev.primacy.simulation;

import static dev.primacy.core.safeguard.Safeguard.STOP_AT_LEASE_EXPIRY;

import dev.primacy.core.node.Lease;
import dev.primacy.simulation.engine.SimulatedProcess;
import java.util.Optional;

/**
 * The simulated agent's lease watchdog, which runs beside the agent's control thread. It saves the
 * lease for the next process. When the lease expires, it stops the server, even if the control
 * thread is blocked.
 */
final class SimulatedLeaseWatchdog {

  private static final long AGAIN = 500_000;

  private final World world;
  private final SimulatedAgent agent;
  private final SimulatedAgentClock clock;
  private final SimulatedProcess process;
  private Optional<Lease> held = Optional.empty();

  SimulatedLeaseWatchdog(
      World world, SimulatedAgent agent, SimulatedAgentClock clock, SimulatedProcess process) {
    this.world = world;
    this.agent = agent;
    this.clock = clock;
    this.process = process;
  }

  /** Uses {@code lease} from now on. */
  void keep(Optional<Lease> lease) {
    held = lease;
    process.later(
        world.dice().mostly(world.scenario().fsync(), world.scenario().fsync() * 10),
        () -> {
          if (lease.equals(held)) {
            agent.leaseFile(lease);
          }
        });
    lease.ifPresent(l -> process.later(clock.microsUntil(l.end()), this::endServerIfOver));
  }

  boolean isOver() {
    return held.filter(lease -> lease.isOver(clock.now())).isPresent();
  }

  boolean isMissing() {
    return held.isEmpty();
  }

  private void endServerIfOver() {
    if (isOver() && world.scenario().safeguards().isOn(STOP_AT_LEASE_EXPIRY)) {
      world.trace().say(() -> "the lease of " + agent.node() + " is over");
      agent.host().quit();
      process.later(AGAIN, this::endServerIfOver);
    }
  }
}
