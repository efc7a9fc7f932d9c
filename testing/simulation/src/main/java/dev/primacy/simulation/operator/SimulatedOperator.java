package dev.primacy.simulation.operator;

import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_REMOTE_APPLY;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.NodeProvisioning;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.ForcedFailover.Accepted;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.preflight.ReinitPreflight;
import dev.primacy.core.preflight.ReleasePreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.view.ClusterView;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.SimulatedRaftLog;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A simulated operator who gives random orders. The operator states that a primary is down only if
 * that is true, and accepts the reported loss, a smaller one, or none.
 */
public final class SimulatedOperator {

  private final World world;
  private final SeededRandom random;

  public SimulatedOperator(World world) {
    this.world = world;
    this.random = world.random();
  }

  public void move() {
    ClusterState state = world.raft().state();
    List<NodeId> others =
        world.agents().keySet().stream()
            .filter(n -> state.primary().filter(n::equals).isEmpty())
            .toList();
    if (state.operation() instanceof Operation.Steady && !others.isEmpty()) {
      moveTo(random.oneOf(others));
    }
  }

  /** Requests a switchover to any node. For the primary itself, that is a restart. */
  public void moveOrRestart() {
    ClusterState state = world.raft().state();
    if (state.operation() instanceof Operation.Steady) {
      moveTo(random.oneOf(List.copyOf(world.agents().keySet())));
    }
  }

  public void moveTo(NodeId target) {
    inject(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(world.raft().state().primary().orElseThrow(), target, "an operator")));
  }

  /** Gives up the data of nodes that have joined with their own, or that wait for consent. */
  public void reinitWaitingNodes() {
    ClusterState state = world.raft().state();
    state.nodes().ids().stream()
        .filter(node ->
            (state.primary().isPresent() || state.isStandbyCluster()) && state.isObserved(node))
        .forEach(node ->
            inject(
                new ReplicatedCommand.OrderRebuild(
                    node, RebuildReason.REQUESTED, RebuildJustification.REINIT)));
    if (state.primary().isPresent()) {
      request(view ->
          view.state().nodes().ids().stream()
              .filter(node ->
                  view.state().revision() == state.revision()
                      && new RebuildPreflight(view, node).needsConsent())
              .filter(node -> ReinitPreflight.findObstacle(view, node).isEmpty())
              .findFirst()
              .map(node -> NodeProvisioning.buildReinitOrder(view, node)));
    }
  }

  /** Requests a release, if the leader's checks allow it. */
  public void release(boolean force) {
    request(view -> new ReleasePreflight(view).buildCommand(force));
  }

  /** Requests an adoption, if the leader's checks allow it and it has not begun yet. */
  public void adopt(List<NodeId> discarded) {
    request(view ->
        Optional.of(new AdoptionPreflight(view, discarded))
            .filter(check -> !check.isUnderWay())
            .flatMap(check -> check.buildCommand("an operator")));
  }

  private void request(Function<ClusterView, Optional<ReplicatedCommand>> handler) {
    world.leaderView().flatMap(handler).ifPresent(this::inject);
  }

  /** Tries to remove any node. The log refuses that if the node is needed. */
  public void remove() {
    remove(random.oneOf(List.copyOf(world.agents().keySet())));
  }

  public void remove(NodeId node) {
    inject(new ReplicatedCommand.RemoveNode(node));
  }

  /**
   * Orders a forced failover with the leader's figures, even while another operation is under way.
   */
  public void force() {
    ClusterState state = world.raft().state();
    Optional<SimulatedManager> leader = world.raft().leader().filter(SimulatedManager::runs);
    if (leader.isEmpty()
        || state.isStandbyCluster()
        || leader.get().controller().state().primaryEpochs().isEmpty()) {
      return;
    }
    NodeId from = state.primaryEpochs().getLast().primary();
    NodeId to = random.oneOf(state.nodes().ids());
    ForcedFailoverPreflight plan =
        ForcedFailoverPreflight.of(leader.get().controller().buildView(leader.get().now()), to);
    ForcedFailover order =
        new ForcedFailover(
            state.epoch().next(), from, to, isDown(from), accepted(plan), "an operator");
    inject(
        new ReplicatedCommand.BeginForcedFailover(
            order, new EpochCause(from, Verdict.SUSPECTED, List.of())));
  }

  /**
   * Changes all settings at once. It skips the preflight check, on which safety must not depend.
   */
  public void changePolicy() {
    Policy first = world.scenario().policy();
    Policy.Times times = first.times();
    int required = random.below(world.scenario().nodes());
    configure(
        new Policy(
            required,
            random.oneOf(
                List.of(
                    new AsyncFallbackPolicy.Never(),
                    new AsyncFallbackPolicy.BySize(),
                    new AsyncFallbackPolicy.After(Duration.ofMillis(random.between(20, 800))))),
            ScenarioDraft.someLossPolicy(random),
            withLongerSilence(times, random.between(1, 4)),
            random.chance(0.5) ? someLease() : world.raft().state().policy().lease(),
            first.budget(),
            first.isolationLimit().filter(_ -> random.chance(0.5)),
            KeyValues.DEFAULTS
                .with(SYNCHRONOUS_REMOTE_APPLY, random.chance(0.5))
                .with(
                    SYNCHRONOUS_OTHER_ZONE,
                    first.otherZone() && required > 0 && random.chance(0.7))));
  }

  /** Multiplies {@code failoverDelay}, but not beyond {@code progressTimeout}. */
  private static Policy.Times withLongerSilence(Policy.Times times, long factor) {
    Duration longer = times.failoverDelay().multipliedBy(factor);
    Duration limited =
        longer.compareTo(times.progressTimeout()) < 0 ? longer : times.progressTimeout();
    return limited.compareTo(times.failoverDelay()) > 0
        ? new Policy.Times(
            limited,
            times.responseTimeout(),
            times.syncStandbyTimeout(),
            times.progressTimeout(),
            times.caughtUpBytes())
        : times;
  }

  public void changeLease() {
    Policy now = world.raft().state().policy();
    configure(
        new Policy(
            now.synchronousStandbys(),
            now.synchronousFallback(),
            now.loss(),
            now.times(),
            someLease(),
            now.budget(),
            now.isolationLimit(),
            KeyValues.of(now)));
  }

  public void changeFallback(Duration limit) {
    Policy now = world.raft().state().policy();
    configure(
        new Policy(
            now.synchronousStandbys(),
            new AsyncFallbackPolicy.After(limit),
            now.loss(),
            now.times(),
            now.lease(),
            now.budget(),
            now.isolationLimit(),
            KeyValues.of(now)));
  }

  private Optional<LeaseTerms> someLease() {
    long heartbeatMillis = world.scenario().heartbeat() / 1000;
    return random.chance(0.3)
        ? Optional.empty()
        : Optional.of(ScenarioDraft.leaseOf(heartbeatMillis * random.oneOf(List.of(6, 10, 30))));
  }

  public void configure(Policy policy) {
    inject(
        new ReplicatedCommand.ChangeConfiguration(
            policy, world.raft().state().configuration().postgres()));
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

  public void inject(ReplicatedCommand command) {
    world
        .raft()
        .inject(new InCluster(SimulatedRaftLog.CLUSTER, world.raft().state().revision(), command));
  }
}
