package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.fault.FaultInjector;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * A simulated cluster in which only the scripted faults occur, for schedules that are too long for
 * random scenarios. All invariants are checked; without a safeguard, only that of its canary.
 */
public final class Stage {

  private static final long MILLI = 1000;
  private static final long WAIT_TIMEOUT = 20_000 * MILLI;

  private final World world;
  private final SortedMap<NodeId, AgentMemory> stateFiles = new TreeMap<>();

  /**
   * Starts a cluster and waits until all standbys have a grant.
   *
   * @param required number of standbys that must confirm each commit; it is never lowered
   */
  Stage(Safeguards safeguards, int nodes, int required) {
    // Slow agents leave time to intervene between two of their steps.
    this(
        ScenarioDraft.tight(1)
            .nodes(nodes)
            .required(required)
            .actsInMillis(5)
            .safeguards(safeguards)
            .build(),
        200);
  }

  public Stage(Scenario scenario, int tracedLines) {
    world = Simulation.createWorld(scenario, tracedLines);
    Canary.ALL.stream()
        .filter(canary -> scenario.safeguards().isOff(canary.safeguard()))
        .forEach(canary -> world.checkOnly(canary.invariant()));
    world.start();
    until("all have grants", this::isHealthy);
  }

  public boolean isHealthy() {
    int nodes = world.scenario().nodes();
    int required = world.scenario().policy().synchronousStandbys();
    ClusterState state = world.raft().state();
    return state.operation() instanceof Operation.Steady
        && state.nodes().size() == nodes
        && primaryEpoch().rules().size() == 1
        && primaryEpoch().newestRule().rule().required() == required
        && primaryEpoch().newestRule().rule().syncStandbys().size()
            == (required == 0
                ? 0
                : new ZonePromise(state)
                    .filterAllowed(primary(), standbys()).stream()
                        .filter(node -> logged(node).settings().acknowledge())
                        .count())
        && standbys().stream().allMatch(node -> logged(node).grant().isPresent());
  }

  // --- roles ---

  public NodeId primary() {
    return primaryEpoch().primary();
  }

  PrimaryEpoch primaryEpoch() {
    return world.raft().state().primaryEpochs().getLast();
  }

  public ClusterState state() {
    return world.raft().state();
  }

  List<NodeId> standbys() {
    return world.agents().keySet().stream().filter(n -> !n.equals(primary())).toList();
  }

  public List<NodeId> nodes() {
    return List.copyOf(world.agents().keySet());
  }

  SimulatedAgent agent(NodeId node) {
    return world.agent(node);
  }

  public Node logged(NodeId node) {
    return state().nodes().find(node).orElseThrow();
  }

  boolean isDownAndAtWork(NodeId node) {
    return agent(node).isAtWork() && !agent(node).host().isRunning();
  }

  // --- events ---

  public void orderSwitchover() {
    new SimulatedOperator(world).move();
  }

  World world() {
    return world;
  }

  /** Repeats the request until the cluster is released. */
  void release(boolean force) {
    repeat(
        "it is released",
        () -> new SimulatedOperator(world).release(force),
        () -> state().isObserved());
  }

  /** Repeats the request until the cluster is adopted. */
  void adopt(List<NodeId> discarded) {
    repeat(
        "it is adopted",
        () -> new SimulatedOperator(world).adopt(discarded),
        () -> !state().isObserved());
  }

  private void repeat(String what, Runnable request, BooleanSupplier done) {
    until(
        what,
        () -> {
          if (!done.getAsBoolean()) {
            request.run();
          }
          return done.getAsBoolean();
        });
  }

  boolean hasLetGo(NodeId node) {
    return agent(node).stateFile().hasReleasedServer();
  }

  /** Starts the node's server by hand, and gives up all commits that it lacks. */
  void goOnFrom(NodeId node) {
    world.history().discardAllBut(world.host(node).wal().orElseThrow());
    world.host(node).byHand().start();
  }

  /** Stops agent and server of a host for a while. Its kernel still accepts connections. */
  public void stall(NodeId node, long millis) {
    agent(node).freezeHost(true);
    pass(millis);
    agent(node).freezeHost(false);
  }

  public String trace() {
    return String.join("\n", world.trace().lines());
  }

  /** Managers that restart have forgotten all observations. */
  void crashManagers() {
    world.managers().forEach(SimulatedManager::crash);
  }

  void restartManagers() {
    world.managers().forEach(SimulatedManager::restart);
  }

  /** Copies the whole host: its data and its agent's state file. */
  void backUp(NodeId node) {
    agent(node).host().backUp();
    stateFiles.put(node, agent(node).stateFile());
  }

  /** Restores the whole host. Its agent is not started yet. */
  void restore(NodeId node) {
    agent(node).crash();
    agent(node).host().restore();
    agent(node).stateFile(stateFiles.getOrDefault(node, AgentMemory.UNENROLLED));
  }

  /** Makes a firewall refuse new connections to the node's PostgreSQL, or admit them again. */
  void shutPort(NodeId node, boolean shut) {
    world.network().shutPort(node.name(), shut);
  }

  /** Begins a fault that never ends. */
  void inject(SimulatedFault fault, NodeId node) {
    new FaultInjector(world).injectForGood(fault, node);
  }

  public void commits(int more) {
    long before = world.clients().acknowledged();
    until(more + " commits", () -> world.clients().acknowledged() >= before + more);
  }

  void pass(long millis) {
    world.clock().runUntil(world.clock().micros() + millis * MILLI);
  }

  public void until(String what, BooleanSupplier condition) {
    long deadline = world.clock().micros() + WAIT_TIMEOUT;
    while (!condition.getAsBoolean()) {
      if (!world.clock().hasEventUntil(deadline)) {
        throw new AssertionError(
            "never: %s%n%s".formatted(what, String.join("\n", world.trace().lines())));
      }
      world.clock().step();
    }
  }
}
