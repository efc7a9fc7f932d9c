package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import java.util.ArrayList;
import java.util.List;

/**
 * I6 for {@code failover.max_lag_last_seen}: the chosen node lacks at most that much of the WAL
 * that the primary had reported to the leader, except for its last reports.
 */
final class LagStaysInBounds implements Invariant {

  private record Seen(SimulatedManager by, long incarnation, long agent, long madeAt, Lsn end) {}

  private final List<Seen> seen = new ArrayList<>();
  // The reports may have arrived under any earlier policy.
  private long exceptedNanos;

  @Override
  public void received(World world, SimulatedManager manager, AgentReport report) {
    ClusterState state = world.raft().state();
    // A report that arrives after BEGIN may be too late for the choice.
    if (report.server() instanceof ObservedServer.Primary primary
        && state
            .primaryEpoch()
            .filter(e ->
                e.primary().equals(report.node())
                    && e.timeline().equals(primary.walEnd().timeline()))
            .isPresent()) {
      exceptedNanos = Math.max(exceptedNanos, 2 * state.policy().times().maxReportAge().toNanos());
      seen.add(
          new Seen(
              manager,
              manager.incarnation(),
              report.incarnation().agent(),
              report.asked().nanos(),
              primary.flushed()));
    }
  }

  @Override
  public void recovered(ClusterState state) {
    seen.clear();
  }

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (command instanceof ReplicatedCommand.Choose choose
        && choose.choice().completeness().stream()
            .anyMatch(Completeness.FloorHeld.class::isInstance)) {
      before
          .policy()
          .lossInForce()
          .maxLagLastSeen()
          .ifPresent(
              limit -> check(world, before.primaryEpochs().getLast(), choose.choice(), limit));
    }
    if (after.primaryEpoch().isPresent()
        && !after
            .primaryEpoch()
            .map(PrimaryEpoch::epoch)
            .equals(before.primaryEpoch().map(PrimaryEpoch::epoch))) {
      seen.clear();
    }
  }

  private void check(World world, PrimaryEpoch lost, PrimaryChoice choice, long limit) {
    List<Seen> byLeader =
        seen.stream()
            .filter(s ->
                s.by().isIncarnation(s.incarnation())
                    && world.raft().leader().filter(s.by()::equals).isPresent())
            .toList();
    Lsn kept =
        lost.writtenLineage().findLastSharedPosition(choice.lineage(), choice.position()).lsn();
    for (Seen each : byLeader) {
      Seen last = byLeader.getLast();
      long lag = each.end().bytesSince(kept);
      if (each.agent() == last.agent()
          && last.madeAt() - each.madeAt() > exceptedNanos
          && lag > limit) {
        throw new InvariantViolation(
            getClass(),
            "%s lags by %d bytes; allowed are %d".formatted(choice.candidate(), lag, limit));
      }
    }
  }
}
