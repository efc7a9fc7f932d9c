package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.FencingEvidence;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks I9 in a simulated run: once a primary's lease has expired by the managers' clock, that
 * primary acknowledges no more commits.
 *
 * <p>Agents that were dead or frozen meanwhile are exempt, since they cannot stop their server in
 * time. A policy without a watchdog accepts that.
 */
final class LeasesEndInTime implements Invariant {

  private record Over(NodeId primary, long timeline, long at, long begun) {}

  private final List<Over> over = new ArrayList<>();

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (!(command instanceof ReplicatedCommand.Choose choose)) {
      return;
    }
    for (FencingEvidence fence : choose.choice().fences()) {
      if (fence instanceof FencingEvidence.LeaseExpired) {
        before.reigns().stream()
            .filter(r -> r.epoch().equals(fence.epoch()))
            .forEach(r -> {
              long now = world.clock().micros();
              over.add(
                  new Over(r.primary(), r.timeline().number(), now, now - lasts(after.policy())));
            });
      }
    }
  }

  private static long lasts(Policy policy) {
    return policy.lease().map(l -> l.length().plus(l.margin()).toNanos() / 1000).orElse(0L);
  }

  @Override
  public void acknowledged(
      World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
    for (Over lease : over) {
      if (lease.primary.equals(host.id())
          && lease.timeline == record.timeline().number()
          && world.agent(host.id()).isWellSince(lease.begun)) {
        throw new InvariantViolation(
            getClass(),
            "%s acknowledges commit %d on timeline %d, though its lease was over at %d"
                .formatted(host, number, lease.timeline, lease.at));
      }
    }
  }
}
