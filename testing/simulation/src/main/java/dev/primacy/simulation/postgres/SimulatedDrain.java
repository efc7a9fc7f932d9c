package dev.primacy.simulation.postgres;

import dev.primacy.simulation.postgres.SimulatedEffectAttempt.Outcome;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import java.util.List;

/**
 * The drain of a simulated primary, one round at a time. If its agent dies, the smart shutdown
 * stays until the next agent makes it a fast one.
 */
final class SimulatedDrain implements SimulatedEffectAttempt.Part {

  private final SimulatedInstance primary;
  private final SimulatedServer server;
  private final String target;
  private int rounds;

  SimulatedDrain(SimulatedInstance primary, SimulatedServer server, String target) {
    this.primary = primary;
    this.server = server;
    this.target = target;
    this.rounds = primary.pace().polls() / 2;
  }

  @Override
  public Outcome run() {
    SimulatedHost host = primary.host();
    List<SimulatedReplicationConnection> links =
        primary.links().stream().filter(l -> l.name().equals(target)).toList();
    if (primary.isEnded() || primary.isOrphaned() || links.isEmpty() || --rounds <= 0) {
      server.shutdown().requestFastShutdown();
      return Outcome.DONE;
    }
    if (primary.isFrozen() || host.survivesSignals()) {
      return Outcome.WAIT;
    }
    if (host.safeguards().isOn(SimulatedSafeguard.DRAIN_ENDS_SESSIONS) && !primary.endSessions()) {
      return Outcome.WAIT;
    }
    SimulatedDataDirectory disk = primary.disk();
    if (disk.flushed != disk.written
        || links.stream().allMatch(l -> l.flushed() < disk.flushed.end())) {
      return Outcome.WAIT;
    }
    server.drained(disk.flushed.position());
    host.noteDrain();
    host.trace().say(() -> "%s is drained at %s".formatted(host, disk.flushed.position()));
    // The processes need a while to exit.
    primary.later(
        host.random().mostly(primary.pace().step(), primary.pace().start()), host::killServer);
    return Outcome.DONE;
  }
}
