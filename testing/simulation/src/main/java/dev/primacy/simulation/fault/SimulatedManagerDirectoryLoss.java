package dev.primacy.simulation.fault;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.RECOVERY_FENCES_OLD_MANAGERS;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.RECOVERY_WAITS_FOR_MISSING_NODES;

import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Order;
import dev.primacy.core.recovery.ClusterRecoverySource;
import dev.primacy.core.recovery.RecoveryPlan;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedServer;
import java.util.List;
import java.util.Optional;

/**
 * Simulates the loss of all managers' directories. An operator starts new managers and lets them
 * recover the cluster from the records that agents keep, as often as necessary. The operator gives
 * up missing nodes only if nothing is lost by it.
 */
final class SimulatedManagerDirectoryLoss {

  private static final long LONGEST_ROUND = 400_000;

  private final World world;
  private final Safeguards safeguards;
  private RecoveryGeneration generation = RecoveryGeneration.FIRST;

  SimulatedManagerDirectoryLoss(World world) {
    this.world = world;
    this.safeguards = world.scenario().safeguards();
  }

  void begin() {
    if (world.raft().state().systemId().isPresent()) {
      startAgain();
    }
  }

  private void startAgain() {
    if (world.raft().isLost()) {
      return;
    }
    world.raft().lose();
    world.managers().forEach(SimulatedManager::crash);
    later(this::requestPromise);
  }

  private void later(Runnable step) {
    world.clock().after(world.random().between(1, LONGEST_ROUND), step);
  }

  private void requestPromise() {
    if (!world.raft().isLost()) {
      return;
    }
    List<ClusterRecoverySource> heard = recoverySources();
    generation = RecoveryPlan.nextGeneration(heard, world.random().between(0, 1000));
    // Otherwise an order of the old managers could take effect after the records were collected.
    if (safeguards.isOn(RECOVERY_FENCES_OLD_MANAGERS)) {
      for (ClusterRecoverySource each : heard) {
        world
            .clock()
            .after(
                world.network().latency(),
                () ->
                    world.agent(each.node()).receiveAgain(Order.forGenerationPromise(generation)));
      }
    }
    later(this::takeOver);
  }

  private void takeOver() {
    if (!world.raft().isLost()) {
      return; // an operator has created the cluster again
    }
    Optional<RecoveryPlan> plan =
        RecoveryPlan.of(recoverySources().stream().filter(this::hasPromised).toList());
    List<NodeId> gone = plan.map(this::listDiscarded).orElse(List.of());
    // A missing node may be the primary of an epoch that no other node knows: see RecoveryPlan.
    if (plan.isPresent() && safeguards.isOff(RECOVERY_WAITS_FOR_MISSING_NODES)) {
      world.recover(new RecoverCluster(plan.get().record(), generation, List.of()));
    } else if (plan.filter(p -> p.isPossible(gone)).isPresent()) {
      world.recover(plan.get().buildLogEntry(gone, generation));
      later(this::lookAgain);
    } else {
      later(this::requestPromise);
    }
  }

  /**
   * Repeats the recovery if necessary. An agent that was away may have promised in an interrupted
   * round, and refuses these managers then. {@code status} shows that, and the operator recovers
   * the cluster once more.
   */
  private void lookAgain() {
    List<SimulatedAgent> lost =
        world.agents().values().stream()
            .filter(a -> generation.isBefore(a.stateFile().accepted().generation()))
            .toList();
    if (lost.stream().anyMatch(a -> a.isHealthySince(world.clock().micros()))) {
      startAgain(); // also if the recovered record is from before the end of the bootstrap
    } else if (!lost.isEmpty()) {
      later(this::lookAgain);
    }
  }

  private boolean hasPromised(ClusterRecoverySource recoverySource) {
    return safeguards.isOff(RECOVERY_FENCES_OLD_MANAGERS)
        || recoverySource.report().memory().accepted().generation().equals(generation);
  }

  /**
   * Returns the missing nodes that can be given up. That is harmless if the answering agents hold
   * the newest record that any agent has stored, because no missing node can know more then.
   */
  private List<NodeId> listDiscarded(RecoveryPlan plan) {
    boolean harmless = world.records().isNewest(plan.record()) && world.random().chance(0.3);
    return harmless ? plan.missing() : List.of();
  }

  private List<ClusterRecoverySource> recoverySources() {
    long now = world.clock().micros();
    return world.agents().values().stream()
        .filter(agent -> agent.isHealthySince(now) && agent.stateFile().record().isPresent())
        .map(this::recoverySource)
        .toList();
  }

  private ClusterRecoverySource recoverySource(SimulatedAgent agent) {
    SimulatedServer server = new SimulatedServer(agent.host());
    server.setGoal(agent.stateFile().goal());
    LocalFacts facts = server.observe();
    AgentReport report =
        new AgentReport(
            agent.node(),
            world.settingsOf(agent.node()),
            new Incarnation(1, facts.incarnation()),
            agent.stateFile(),
            facts,
            new MonoTime(0));
    return new ClusterRecoverySource(report, world.records().read(agent.stateFile().record()), 0);
  }
}
