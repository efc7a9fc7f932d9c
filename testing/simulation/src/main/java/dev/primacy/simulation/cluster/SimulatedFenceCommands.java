package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput.SwitchOff;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The managers' fence commands. One may fail with or without switching its host off, and a
 * cancelled one may still have its effect. A host is switched on again after a while.
 */
public final class SimulatedFenceCommands {

  private static final long TIMEOUT = 200_000;

  private final World world;
  private double successChance = 0.6;
  private boolean leavesHostsOff;
  private final Set<NodeId> failed = new TreeSet<>();

  SimulatedFenceCommands(World world) {
    this.world = world;
  }

  public void alwaysFail(boolean on) {
    successChance = on ? 0 : 1;
  }

  /** From now on each command works, and nobody switches its host on again. */
  public void switchOffForGood() {
    successChance = 1;
    leavesHostsOff = true;
  }

  /** Whether the node has a command that has never failed. */
  public boolean worksFor(NodeId node) {
    return world.scenario().fenceCommands() && !failed.contains(node);
  }

  void tell(Consumer<ControllerInput> manager) {
    if (world.scenario().fenceCommands()) {
      SortedMap<NodeId, Duration> timeouts = new TreeMap<>();
      world.agents().keySet().forEach(node -> timeouts.put(node, Duration.ofNanos(TIMEOUT * 1000)));
      manager.accept(new ControllerInput.FenceCommandsKnown(timeouts));
    }
  }

  void run(SwitchOff request, Consumer<ControllerInput> result) {
    ClusterState state = world.raft().state();
    boolean mayRun =
        state.epoch().equals(request.epoch())
            && state.operation() instanceof Operation.ChoosingPrimary
            && !state.isPaused();
    boolean confirms = mayRun && world.random().chance(successChance);
    if (!confirms) {
      failed.add(request.node());
    }
    boolean acts = confirms || (mayRun && world.random().chance(successChance / 2));
    world
        .clock()
        .after(
            world.random().between(1, TIMEOUT),
            () -> {
              if (acts) {
                switchOff(world.agent(request.node()));
              }
              result.accept(
                  new ControllerInput.SwitchOffEnded(
                      request, confirms ? Optional.empty() : Optional.of("no answer")));
            });
  }

  private void switchOff(SimulatedAgent agent) {
    if (agent.isPowered()) {
      world.trace().say(() -> "a fence command switches " + agent.node() + " off");
      agent.power(false);
      if (leavesHostsOff) {
        return;
      }
      world
          .clock()
          .after(
              world.random().between(1, world.scenario().longestFault()),
              () -> {
                if (!agent.isPowered()) {
                  agent.power(true);
                }
              });
    }
  }
}
