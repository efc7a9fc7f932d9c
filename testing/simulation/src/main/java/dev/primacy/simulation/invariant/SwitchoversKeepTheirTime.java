package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.ExpectedTakeover;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.List;
import java.util.OptionalLong;

/**
 * A switchover that meets no new fault takes no longer than announced, with a fixed margin. The
 * command announces a second if the nodes that it expects to acknowledge the first commit have
 * nothing to replay. Only runs without other random faults are checked.
 */
final class SwitchoversKeepTheirTime implements Invariant {

  private static final long ANNOUNCED_MICROS = 1_000_000;
  private static final long MARGIN_MICROS = 1_000_000;

  private OptionalLong stoppedAt = OptionalLong.empty();

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    long now = world.clock().micros();
    if (command instanceof ReplicatedCommand.StopPrimary
        && before.operation() instanceof Operation.PreparingSwitchover switchover
        && world.scenario().faults().equals(List.of(SimulatedFault.SWITCHOVER))
        && announcesASecond(world, switchover.request().to())) {
      stoppedAt = OptionalLong.of(now);
    } else if (command instanceof ReplicatedCommand.Confirm && stoppedAt.isPresent()) {
      long took = now - stoppedAt.getAsLong();
      stoppedAt = OptionalLong.empty();
      if (took > ANNOUNCED_MICROS + MARGIN_MICROS) {
        throw new InvariantViolation(getClass(), "writes stopped for %d ms".formatted(took / 1000));
      }
    }
  }

  private static boolean announcesASecond(World world, NodeId target) {
    return world
        .raft()
        .leader()
        .map(leader -> leader.controller().buildView(leader.now()))
        .map(view -> ExpectedTakeover.ofFirstCommitAfterSwitchover(view, target))
        .filter(takeover ->
            takeover.followers().stream().filter(id -> !world.host(id).isReplayHeld()).count()
                >= takeover.required())
        .isPresent();
  }
}
