package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.ForcedFailover.Accepted;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.simulation.engine.SeededRandom;
import java.util.List;
import java.util.Optional;

/**
 * A simulated operator who gives random orders. The operator states that a primary is down only if
 * that is true, and accepts the reported loss, a smaller one, or none.
 */
final class SimulatedOperator {

  private final World world;
  private final SeededRandom random;

  SimulatedOperator(World world) {
    this.world = world;
    this.random = world.random();
  }

  void move() {
    ClusterState state = world.raft().state();
    List<NodeId> others =
        world.agents().keySet().stream()
            .filter(n -> state.primary().filter(n::equals).isEmpty())
            .toList();
    if (state.operation() instanceof Operation.Steady && !others.isEmpty()) {
      inject(
          new ReplicatedCommand.PrepareSwitchover(
              new Switchover(state.primary().orElseThrow(), random.oneOf(others), "an operator")));
    }
  }

  /** Tries to remove any node. The log refuses that if the node is needed. */
  void remove() {
    inject(new ReplicatedCommand.RemoveNode(random.oneOf(List.copyOf(world.agents().keySet()))));
  }

  /**
   * Orders a forced failover with the leader's figures, even while another operation is under way.
   */
  void force() {
    ClusterState state = world.raft().state();
    Optional<SimulatedManager> leader = world.raft().leader().filter(SimulatedManager::runs);
    if (leader.isEmpty() || leader.get().controller().state().primaryEpochs().isEmpty()) {
      return;
    }
    NodeId from = state.primaryEpochs().getLast().primary();
    NodeId to = random.oneOf(state.nodes().ids());
    ForcedFailoverPreflight plan =
        ForcedFailoverPreflight.of(leader.get().controller().view(leader.get().now()), to);
    ForcedFailover order =
        new ForcedFailover(
            state.epoch().next(), from, to, isDown(from), accepted(plan), "an operator");
    inject(
        new ReplicatedCommand.BeginForcedFailover(
            order, new EpochCause(from, Verdict.SUSPECTED, List.of())));
  }

  private boolean isDown(NodeId node) {
    SimulatedAgent agent = world.agent(node);
    return !agent.isAlive() && !agent.host().isRunning();
  }

  private Optional<Accepted> accepted(ForcedFailoverPreflight plan) {
    if (random.chance(0.2)) {
      return Optional.empty();
    }
    long told = plan.lacks().orElse(random.between(0, 20_000));
    long bytes = random.chance(0.7) ? told : random.between(0, told);
    return Optional.of(new Accepted(bytes, plan.lacks().flatMap(_ -> plan.seen())));
  }

  private void inject(ReplicatedCommand command) {
    world
        .raft()
        .inject(new InCluster(SimulatedRaftLog.CLUSTER, world.raft().state().revision(), command));
  }
}
