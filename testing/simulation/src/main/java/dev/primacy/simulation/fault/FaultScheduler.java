package dev.primacy.simulation.fault;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.simulation.cluster.Faults;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.List;

/** Decides when a simulated fault occurs, which one, and on which node. */
public final class FaultScheduler implements Faults {

  private final World world;
  private final SeededRandom random;
  private final FaultInjector injector;
  private boolean injectsFaults;

  public FaultScheduler(World world) {
    this.world = world;
    this.random = world.random();
    this.injector = new FaultInjector(world);
  }

  @Override
  public void startFaults() {
    injectsFaults = true;
    next();
  }

  /** Ends all faults, except permanent losses. */
  @Override
  public void calm() {
    injectsFaults = false;
    injector.repairAll();
  }

  /** Whether data or an agent's memory was lost. */
  @Override
  public boolean hasDestroyed() {
    return injector.hasDestroyed();
  }

  /** Whether another program has streamed under the name of this grant. */
  @Override
  public boolean wasNameTaken(SyncStandbyGrant grant) {
    return injector.wasNameTaken(grant);
  }

  /** Called after each change of the log. Sometimes injects a fault right after it. */
  @Override
  public void appended() {
    if (isTargeted()) {
      world.clock().after(random.between(1, 30_000), () -> strike(victim()));
    }
  }

  /**
   * Called when an agent writes its state file or performs an effect. Sometimes injects a fault
   * during it.
   */
  @Override
  public void working(NodeId node) {
    if (isTargeted()) {
      long steps = world.scenario().pace().step() + world.scenario().fsync();
      world.clock().after(random.between(1, steps * 4), () -> strike(node));
    }
  }

  private boolean isTargeted() {
    return injectsFaults && random.chance(world.scenario().targetedFaultChance());
  }

  private void next() {
    world
        .clock()
        .after(
            random.between(1, world.scenario().meanFaultInterval() * 2),
            () -> {
              if (injectsFaults) {
                strike(victim());
                next();
              }
            });
  }

  private void strike(NodeId node) {
    if (!injectsFaults || world.scenario().faults().isEmpty() || !world.agent(node).isPowered()) {
      return;
    }
    SimulatedFault fault = random.oneOf(world.scenario().faults());
    world.tally().fault();
    world.trace().say(() -> "!! %s %s".formatted(fault, node));
    injector.inject(fault, world.agent(node));
  }

  /** Chooses the primary half of the time, because faults have the greatest effect there. */
  private NodeId victim() {
    List<NodeId> all = List.copyOf(world.agents().keySet());
    ClusterState state = world.raft().state();
    return random.chance(0.5) && !state.primaryEpochs().isEmpty()
        ? state.primaryEpochs().getLast().primary()
        : random.oneOf(all);
  }
}
