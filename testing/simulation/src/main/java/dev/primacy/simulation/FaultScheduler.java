package dev.primacy.simulation;

import dev.primacy.simulation.scenario.SimulatedFault;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.simulation.engine.Dice;
import java.util.List;

/** Decides when a simulated fault occurs, which one, and on which node. */
final class FaultScheduler {

  private final World world;
  private final Dice dice;
  private final FaultInjector injector;
  private boolean stormy;

  FaultScheduler(World world) {
    this.world = world;
    this.dice = world.dice();
    this.injector = new FaultInjector(world);
  }

  void storm() {
    stormy = true;
    next();
  }

  /** Ends all faults, except permanent losses. */
  void calm() {
    stormy = false;
    injector.cureAll();
  }

  /**
   * Whether data or an agent's memory was lost. The cluster may then rightly wait for an operator.
   */
  boolean hasDestroyed() {
    return injector.hasDestroyed();
  }

  /** Whether another program has streamed under the name of this grant. */
  boolean wasUsurped(SyncStandbyGrant grant) {
    return injector.wasUsurped(grant);
  }

  /** Called after each change of the log. Sometimes injects a fault right after it. */
  void appended() {
    if (isAmbush()) {
      world.clock().after(dice.between(1, 30_000), () -> strike(victim()));
    }
  }

  /**
   * Called when an agent writes its state file or performs an effect. Sometimes injects a fault
   * during it.
   */
  void working(NodeId node) {
    if (isAmbush()) {
      long steps = world.scenario().pace().step() + world.scenario().fsync();
      world.clock().after(dice.between(1, steps * 4), () -> strike(node));
    }
  }

  private boolean isAmbush() {
    return stormy && dice.chance(world.scenario().ambush());
  }

  private void next() {
    world
        .clock()
        .after(
            dice.between(1, world.scenario().calamity() * 2),
            () -> {
              if (stormy) {
                strike(victim());
                next();
              }
            });
  }

  private void strike(NodeId node) {
    if (!stormy || world.scenario().faults().isEmpty() || !world.agent(node).isPowered()) {
      return;
    }
    SimulatedFault fault = dice.oneOf(world.scenario().faults());
    world.tally().fault();
    world.trace().say(() -> "!! %s %s".formatted(fault, node));
    injector.inject(fault, world.agent(node));
  }

  /** Chooses the primary half of the time, because faults have the greatest effect there. */
  private NodeId victim() {
    List<NodeId> all = List.copyOf(world.agents().keySet());
    ClusterState state = world.raft().state();
    return dice.chance(0.5) && !state.reigns().isEmpty()
        ? state.reigns().getLast().primary()
        : dice.oneOf(all);
  }
}
