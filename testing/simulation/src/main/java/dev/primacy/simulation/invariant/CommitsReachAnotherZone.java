package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.scenario.SimulatedFault;

/**
 * With {@code synchronous.other_zone} and no time in {@code synchronous.fallback}, a host in
 * another zone holds each synchronous commit when it is acknowledged.
 */
final class CommitsReachAnotherZone implements Invariant {
  private boolean wasSuspended;

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    wasSuspended |= !isPromised(after.policy());
  }

  @Override
  public void acknowledged(
      World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
    Scenario scenario = world.scenario();
    // The copy may have been destroyed a moment ago, or a stranger may have acknowledged it.
    if (!promised
        || wasSuspended
        || world.faultScheduler().hasDestroyed()
        || scenario.faults().contains(SimulatedFault.STREAM_AS_STANDBY)) {
      return;
    }
    // During a pause, an operator may let the primary commit alone.
    ClusterState state = world.raft().state();
    if (state.isPaused()
        || state.primaryEpochs().stream().anyMatch(state.pauses()::leavesInDoubt)) {
      return;
    }
    String own = scenario.zoneOf(host.id().name());
    if (world.agents().keySet().stream()
        .filter(node -> !scenario.zoneOf(node.name()).equals(own))
        .noneMatch(node -> world.host(node).wal().filter(record::isIn).isPresent())) {
      throw new InvariantViolation(
          getClass(),
          "%s acknowledges commit %d, which only %s holds".formatted(host, number, own));
    }
  }

  private static boolean isPromised(Policy policy) {
    return policy.otherZone()
        && !(policy.synchronousFallback() instanceof AsyncFallbackPolicy.After);
  }
}
