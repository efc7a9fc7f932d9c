package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.fault.FaultScheduler;
import dev.primacy.simulation.invariant.Invariants;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.operator.SimulatedPauses;
import dev.primacy.simulation.outage.ExcuseFinder;
import dev.primacy.simulation.outage.OperatorOnCall;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.scenario.HostSettings;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.search.RunStatistics;
import dev.primacy.simulation.search.SimulationResult;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One run of the simulator. The cluster is bootstrapped, then faults occur for a while. After all
 * of them have ended, the cluster has to become healthy again. A {@link Drill} ends the run.
 */
public final class Simulation {

  private static final int TRACED = Integer.getInteger("trace", 80);

  // In microseconds.
  private static final long TIME_AFTER_WAIT = 5_000_000;

  private final Scenario scenario;
  private final World world;
  private final ExcuseFinder excuses;
  private final OperatorOnCall onCall;
  private final Optional<SimulatedPauses> pauses;

  private Simulation(Scenario scenario, int traced) {
    this.scenario = scenario;
    this.world = createWorld(scenario, traced);
    this.excuses = new ExcuseFinder(world);
    this.onCall = new OperatorOnCall(world);
    this.pauses = scenario.pauses() ? Optional.of(new SimulatedPauses(world)) : Optional.empty();
  }

  /** Creates a cluster in which all invariants are checked. */
  public static World createWorld(Scenario scenario, int traced) {
    return new World(scenario, traced, Invariants::all, FaultScheduler::new);
  }

  /** Runs a scenario. If it fails, it is run again with a trace. */
  public static SimulationResult run(Scenario scenario) {
    SimulationResult result = tryOut(scenario);
    return result instanceof SimulationResult.Failed
        ? new Simulation(scenario, TRACED).run()
        : result;
  }

  /** Runs a scenario without a trace. */
  public static SimulationResult tryOut(Scenario scenario) {
    return new Simulation(scenario, 0).run();
  }

  /** Runs a canary's scenario, and goes on for as long as it can if another invariant breaks. */
  public static SimulationResult tryToBreak(String invariant, Scenario scenario) {
    Simulation simulation = new Simulation(scenario, 0);
    simulation.world.checkOnly(invariant);
    return simulation.run();
  }

  private SimulationResult run() {
    return catchFailure(world, this::runPhases);
  }

  private SimulationResult runPhases() {
    world.start();
    awaitCommit(scenario.setUp(), this::isHealthy);
    world.makeDelaysLong(scenario.seed() % 2 == 0);
    world.faultScheduler().startFaults();
    pauses.ifPresent(SimulatedPauses::start);
    world.runUntil(scenario.safety(), () -> false);
    world.faultScheduler().calm();
    pauses.ifPresent(SimulatedPauses::end);
    world.trace().say(() -> "calm");
    return scenario.liveness() == 0 ? new SimulationResult.Passed(numbers()) : comeToRest();
  }

  public static SimulationResult catchFailure(World world, Supplier<SimulationResult> run) {
    try {
      return run.get();
    } catch (InvariantViolation broken) {
      return failed(world, broken.invariant(), String.valueOf(broken.getMessage()));
    } catch (RuntimeException bug) {
      List<StackTraceElement> at = List.of(bug.getStackTrace());
      return failed(
          world, "NoBugs", "%s at %s".formatted(bug, at.subList(0, Math.min(6, at.size()))));
    }
  }

  /**
   * After all faults have ended, writes must resume without waiting for an apply delay. Then the
   * whole cluster must become healthy.
   */
  private SimulationResult comeToRest() {
    world.alsoCheck(new Invariants.FailoversEnd());
    world.makeDelaysLong(true);
    recover(
        "WritesResume",
        () ->
            !world.raft().isLost() && world.raft().state().operation() instanceof Operation.Steady);
    world.makeDelaysLong(false);
    // A delayed standby never catches up if its slot keeps less WAL than one delay brings.
    if (scenario.hosts().stream().anyMatch(HostSettings::delayed)) {
      world.network().hosts().forEach(SimulatedHost::keepAllWal);
    }
    recover("Liveness", this::isHealthy);
    world.ended();
    if (scenario.drill()) {
      new Drill(world).run();
    }
    return new SimulationResult.Passed(numbers());
  }

  /**
   * Waits for the condition and a commit. If the full time passes, that needs an excuse, and the
   * operator acts.
   */
  private void recover(String property, BooleanSupplier condition) {
    while (!awaitCommit(scenario.liveness(), condition)) {
      onCall.endOutage(
          excuses
              .find()
              .orElseThrow(
                  () -> new InvariantViolation(property, "no excuse: " + world.describe())));
    }
  }

  private RunStatistics.Numbers numbers() {
    return world.tally().numbers(world.clock().events(), world.clients().acknowledged());
  }

  private static SimulationResult failed(World world, String invariant, String what) {
    return new SimulationResult.Failed(
        world.scenario().seed(), world.clock().events(), invariant, what, world.trace().lines());
  }

  /** Runs for at most {@code micros}, until a commit is acknowledged while the condition holds. */
  private boolean awaitCommit(long micros, BooleanSupplier condition) {
    long usualDeadline = world.clock().micros() + micros;
    long deadline = usualDeadline;
    long acknowledged = -1;
    int steps = 0;
    while (world.clock().hasEventUntil(deadline)) {
      world.clock().step();
      if (++steps % 64 == 0) {
        if (world.clock().micros() > usualDeadline - TIME_AFTER_WAIT && isOldPrimaryAwaited()) {
          deadline = usualDeadline + TIME_AFTER_WAIT;
        }
        if (!condition.getAsBoolean()) {
          new SimulatedOperator(world).reinitWaitingNodes();
          acknowledged = -1;
        } else if (acknowledged < 0) {
          acknowledged = world.clients().acknowledged();
        } else if (acknowledged < world.clients().acknowledged()) {
          return true;
        } else {
          new SimulatedOperator(world).reinitWaitingNodes(); // commits may wait for such a node
        }
      }
    }
    return false;
  }

  /**
   * The time limit of this wait is as long as the run's, so the promotion after it needs some more.
   */
  private boolean isOldPrimaryAwaited() {
    return world
        .raft()
        .leader()
        .flatMap(leader -> leader.controller().waiting())
        .equals(Optional.of(NoActionReason.OLD_PRIMARY_NEEDED_AS_STANDBY));
  }

  /**
   * Whether the primary is confirmed, and all other remaining nodes have a grant and are in the
   * durability rule or follow their upstream.
   */
  private boolean isHealthy() {
    ClusterState state = world.raft().state();
    SortedSet<NodeId> standbys = world.present();
    if (!(state.operation() instanceof Operation.Steady)
        || !standbys.remove(state.primaryEpochs().getLast().primary())) {
      return false;
    }
    PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
    DurabilityRule rule = primaryEpoch.newestRule().rule();
    List<NodeId> able = standbys.stream().filter(excuses::canAcknowledge).toList();
    List<NodeId> named =
        new ZonePromise(state).chooseFirstStandbys(primaryEpoch.primary(), able, _ -> true);
    int required = Math.min(state.policy().synchronousStandbys(), named.size());
    List<NodeId> untagged = named.stream().filter(n -> !state.hasUpstreamTag(n)).toList();
    boolean needsTagged = untagged.size() < required;
    List<NodeId> wanted = required == 0 ? List.of() : untagged;
    return primaryEpoch.rules().size() == 1
        && world.host(primaryEpoch.primary()).isPrimary()
        && excuses.isPrimaryIntactOrAlone()
        && standbys.stream().allMatch(n -> state.nodes().grantOf(n).isPresent())
        && rule.required() == required
        && (needsTagged
            ? rule.syncStandbys().stream().allMatch(a -> standbys.contains(a.node()))
            : rule.syncStandbys().size() == wanted.size())
        && wanted.stream().allMatch(rule::includes)
        && standbys.stream().allMatch(n -> rule.includes(n) || followsItsTag(state, n, standbys));
  }

  private boolean followsItsTag(ClusterState state, NodeId node, Set<NodeId> standbys) {

    return state.upstreamTags().listPossibleUpstreams(node).stream()
        .limit(1)
        .filter(standbys::contains)
        .allMatch(upstream -> world.host(node).lastHeard(world.host(upstream)).isPresent());
  }
}
