package dev.primacy.simulation.invariant;

import dev.primacy.core.report.AgentReport;
import dev.primacy.core.wal.Position;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulationHistory;

/** A drained primary has acknowledged no commit beyond the WAL end that its agent reports. */
final class DrainsAreFinal implements Invariant {

  @Override
  public void reported(SimulatedAgent agent, AgentReport report) {
    report.facts().stop().drainedWalEnd().ifPresent(end -> check(agent.world().history(), end));
  }

  private void check(SimulationHistory history, Position end) {
    for (SimulationHistory.Unasked commit : history.unasked(end.timeline())) {
      Position at = history.positionOf(Math.toIntExact(commit.number()));
      if (end.isBefore(at)) {
        throw new InvariantViolation(
            getClass(), "the commit at %s follows the drain at %s".formatted(at, end));
      }
    }
  }
}
