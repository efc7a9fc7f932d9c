package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.search.RunStatistics;
import dev.primacy.simulation.search.SimulationResult;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;

/**
 * One run of the simulator. The cluster is bootstrapped, then faults occur for a while. After all
 * of them have ended, the cluster has to become healthy again.
 */
public final class Simulation {

  private static final int TRACED = 80;

  private final Scenario scenario;
  private final World world;
  private Optional<SimulatedPauses> pauses = Optional.empty();

  private Simulation(Scenario scenario, int traced) {
    this.scenario = scenario;
    this.world = new World(scenario, traced);
  }

  /** Runs a scenario. If it fails, it is run again with a trace. */
  public static SimulationResult run(Scenario scenario) {
    SimulationResult result = tryOut(scenario);
    return result instanceof SimulationResult.Failed
        ? new Simulation(scenario, TRACED).run()
        : result;
  }

  /** Like {@link #run(Scenario)}, but an operator also pauses and resumes among the faults. */
  public static SimulationResult runWithPauses(Scenario scenario) {
    SimulationResult result = new Simulation(scenario, 0).withPauses().run();
    return result instanceof SimulationResult.Failed
        ? new Simulation(scenario, TRACED).withPauses().run()
        : result;
  }

  /** Like {@link #run(Scenario)}, but the primaries archive their history files. */
  public static SimulationResult runWithArchive(Scenario scenario) {
    SimulationResult result = new Simulation(scenario, 0).withArchive().run();
    return result instanceof SimulationResult.Failed
        ? new Simulation(scenario, TRACED).withArchive().run()
        : result;
  }

  /** Like {@link #run(Scenario)}, but some nodes have the tag {@code upstream}. */
  public static SimulationResult runWithCascades(Scenario scenario) {
    SimulationResult result = new Simulation(scenario, 0).withCascades().run();
    return result instanceof SimulationResult.Failed
        ? new Simulation(scenario, TRACED).withCascades().run()
        : result;
  }

  private Simulation withCascades() {
    world.tagUpstreams();
    return this;
  }

  private Simulation withArchive() {
    new SimulatedHistoryArchive(world).start();
    return this;
  }

  private Simulation withPauses() {
    pauses = Optional.of(new SimulatedPauses(world));
    return this;
  }

  /** Runs a scenario without a trace. */
  public static SimulationResult tryOut(Scenario scenario) {
    return new Simulation(scenario, 0).run();
  }

  private SimulationResult run() {
    try {
      world.start();
      until(scenario.setUp(), true);
      world.faultScheduler().startFaults();
      pauses.ifPresent(SimulatedPauses::start);
      until(scenario.safety(), false);
      world.faultScheduler().calm();
      pauses.ifPresent(SimulatedPauses::end);
      world.trace().say(() -> "calm");
      return scenario.liveness() == 0 ? new SimulationResult.Passed(numbers()) : comeToRest();
    } catch (InvariantViolation broken) {
      return failed(broken.invariant(), String.valueOf(broken.getMessage()));
    } catch (RuntimeException bug) {
      List<StackTraceElement> at = List.of(bug.getStackTrace());
      return failed("NoBugs", "%s at %s".formatted(bug, at.subList(0, Math.min(6, at.size()))));
    }
  }

  /** After all faults have ended, the cluster must become healthy within a limited time. */
  private SimulationResult comeToRest() {
    long before = world.clients().acknowledged();
    boolean well = until(scenario.liveness() / 8, true);
    if (!well && !new UnavoidableOutageCheck(world).holds()) {
      // It may have had an excuse until now, and managers wait long for a lost state file.
      well = until(scenario.liveness(), true);
    }
    if (!well && new UnavoidableOutageCheck(world).holds()) {
      return new SimulationResult.Passed(numbers().asExcused());
    }
    if (!well) {
      throw new InvariantViolation("Liveness", "not well again: " + describe(before));
    }
    world.ended();
    return new SimulationResult.Passed(numbers());
  }

  private RunStatistics.Numbers numbers() {
    return world.tally().numbers(world.clock().events(), world.clients().acknowledged());
  }

  private SimulationResult failed(String invariant, String what) {
    return new SimulationResult.Failed(
        scenario.seed(), world.clock().events(), invariant, what, world.trace().lines());
  }

  private String describe(long acknowledgedBefore) {
    return "%d commits since, %s"
        .formatted(world.clients().acknowledged() - acknowledgedBefore, world.raft().state());
  }

  /**
   * Runs the simulation for {@code micros}. If {@code endWhenWell} is set, returns true as soon as
   * the cluster is healthy.
   */
  private boolean until(long micros, boolean endWhenWell) {
    long deadline = world.clock().micros() + micros;
    long acknowledged = -1;
    int steps = 0;
    while (world.clock().hasEventUntil(deadline)) {
      world.clock().step();
      if (endWhenWell && ++steps % 64 == 0) {
        if (!isWell()) {
          new SimulatedOperator(world).reinitObservedNodes();
          acknowledged = -1;
        } else if (acknowledged < 0) {
          acknowledged = world.clients().acknowledged();
        } else if (acknowledged < world.clients().acknowledged()) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Whether the primary is confirmed, and all other remaining nodes have a grant and are in the
   * durability rule or follow their upstream.
   */
  private boolean isWell() {
    ClusterState state = world.raft().state();
    SortedSet<NodeId> standbys = world.present();
    if (!(state.operation() instanceof Operation.Steady)
        || !standbys.remove(state.primaryEpochs().getLast().primary())) {
      return false;
    }
    PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
    DurabilityRule rule = primaryEpoch.newestRule().rule();
    List<NodeId> named =
        new ZonePromise(state)
            .firstStandbys(primaryEpoch.primary(), List.copyOf(standbys), _ -> true);
    int required = Math.min(state.policy().required(), named.size());
    List<NodeId> untagged = named.stream().filter(n -> !state.hasUpstreamTag(n)).toList();
    boolean needsTagged = untagged.size() < required;
    List<NodeId> wanted = required == 0 ? List.of() : untagged;
    return primaryEpoch.rules().size() == 1
        && world.host(primaryEpoch.primary()).isPrimary()
        && standbys.stream().allMatch(n -> state.nodes().grantOf(n).isPresent())
        && rule.required() == required
        && (needsTagged
            ? rule.syncStandbys().stream().allMatch(a -> standbys.contains(a.node()))
            : rule.syncStandbys().size() == wanted.size())
        && wanted.stream().allMatch(rule::names)
        && standbys.stream().allMatch(n -> rule.names(n) || followsItsTag(state, n, standbys));
  }

  private boolean followsItsTag(ClusterState state, NodeId node, Set<NodeId> standbys) {
    return state.upstreamTags().choices(node).stream()
        .limit(1)
        .filter(standbys::contains)
        .allMatch(upstream -> world.host(node).lastHeard(world.host(upstream)).isPresent());
  }
}
