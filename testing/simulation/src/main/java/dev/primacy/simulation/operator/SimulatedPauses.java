package dev.primacy.simulation.operator;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedRaftLog;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.postgres.SimulatedHost;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** An operator who pauses and resumes at random moments, and lets a paused primary commit alone. */
public final class SimulatedPauses {
  private static final Pauses.Pause PAUSE =
      new Pauses.Pause("an operator", "", 0, OptionalLong.empty());

  private final World world;
  private final SeededRandom random;
  private boolean ending;

  public SimulatedPauses(World world) {
    this.world = world;
    this.random = new SeededRandom(~world.scenario().seed());
  }

  public void start() {
    world
        .clock()
        .after(
            random.between(1, world.scenario().safety() / 6),
            () -> {
              act();
              start();
            });
  }

  /** Only resumes from now on. A recovered record may bring a pause back. */
  public void end() {
    ending = true;
    act();
  }

  private void act() {
    ClusterState state = world.raft().state();
    NodeId node = random.oneOf(List.copyOf(world.agents().keySet()));
    if (ending) {
      // No check comes first, as if the operator gave up every node.
      inject(new ReplicatedCommand.ResumeCluster(Optional.empty()));
      state
          .pauses()
          .nodes()
          .keySet()
          .forEach(id -> inject(new ReplicatedCommand.ResumeNode(id, false)));
    } else if (state.isPaused()) {
      state
          .primary()
          .map(world::agent)
          .filter(agent -> hasConfirmed(agent, state) && random.chance(0.5))
          .ifPresentOrElse(
              agent -> letCommitAlone(agent.host(), state),
              () -> inject(new ReplicatedCommand.ResumeCluster(Optional.empty())));
    } else if (state.pauses().isNodePaused(node)) {
      inject(new ReplicatedCommand.ResumeNode(node, false));
    } else if (random.chance(0.6)) {
      inject(
          new ReplicatedCommand.BeginPause(
              Optional.of(node).filter(_ -> random.chance(0.4)), PAUSE));
    }
  }

  /**
   * Spares a server that was promoted by hand: only the check of a real resume protects its
   * commits.
   */
  private static void letCommitAlone(SimulatedHost host, ClusterState state) {
    if (host.wal()
        .filter(last -> last.timeline().equals(state.primaryEpochs().getLast().timeline()))
        .isPresent()) {
      host.byHand().clearStandbyNames();
    }
  }

  private static boolean hasConfirmed(SimulatedAgent agent, ClusterState state) {
    return agent.stateFile().isPaused() && agent.stateFile().accepted().index() == state.revision();
  }

  private void inject(ReplicatedCommand command) {
    world
        .raft()
        .inject(new InCluster(SimulatedRaftLog.CLUSTER, world.raft().state().revision(), command));
  }

  /** A paused agent does nothing, and a node that is out of service is never chosen. */
  public static final class PausesHold implements Invariant {
    @Override
    public void performs(World world, SimulatedAgent agent, LocalEffect effect, LocalFacts before) {
      if (agent.memory().isPaused()) {
        throw new InvariantViolation(getClass(), agent.node() + " does " + effect);
      }
    }

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Choose c
          && (before.isPaused() || before.isOutOfService(c.choice().candidate()))) {
        throw new InvariantViolation(getClass(), "in spite of a pause: " + c);
      }
    }
  }
}
