package dev.primacy.simulation.site;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.simulation.Simulation;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.Network;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.operator.SimulatedPauses;
import dev.primacy.simulation.outage.ExcuseFinder;
import dev.primacy.simulation.outage.OperatorOnCall;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.search.RunStatistics;
import dev.primacy.simulation.search.SimulationResult;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * One run with two sites. An operator moves the writes while faults occur at both. After the
 * faults, both must become whole. A last move must then succeed without a rewind or a clone. At the
 * end, the writable site is lost, is replaced, and returns.
 */
public final class TwoSiteSimulation implements Invariant {
  // In microseconds.
  private static final long STEP = 40_000;

  private final Scenario scenario;
  private final World first;
  private final World second;
  private final List<World> sites;
  private final SiteInvariants invariants;
  private final SimulatedSiteOperator operator;
  private boolean isLastMove;
  private Optional<World> returned = Optional.empty();
  private int returns;
  private int moves;
  private int promotions;

  public TwoSiteSimulation(Scenario scenario, int traced) {
    this.scenario = scenario;
    first = Simulation.createWorld(scenario, traced);
    second = first.addSecondSite();
    sites = List.of(first, second);
    invariants = new SiteInvariants(sites);
    operator = new SimulatedSiteOperator(sites, invariants);
  }

  public int moves() {
    return moves;
  }

  public int returns() {
    return returns;
  }

  public int promotions() {
    return promotions;
  }

  public SimulationResult run() {
    return Simulation.catchFailure(
        first,
        () -> {
          setUp();
          injectFaults();
          comeToRest();
          if (sites.stream()
              .allMatch(site ->
                  site.present().size() == scenario.nodes()
                      && site.raft().state().primaryEpochs().stream()
                          .allMatch(new ExcuseFinder(site)::hasItsPrimary))) {
            moveOnceMore();
            replaceWritableSite();
          }
          RunStatistics.Numbers numbers =
              first.tally().numbers(first.clock().events(), first.clients().acknowledged());
          return new SimulationResult.Passed(numbers);
        });
  }

  private void setUp() {
    sites.forEach(site -> site.alsoCheck(this));
    configureSource(second, first);
    sites.forEach(World::start);
    repeatUntil("SitesBegin", () -> {}, () -> isFullyRedundantWith(first));
    configureSource(first, second);
    pass(scenario.heartbeat() * 5); // so that a recovered record has it
  }

  private void configureSource(World site, World source) {
    List<String> hosts =
        source.agents().keySet().stream().map(node -> Network.address(node.name())).toList();
    new SimulatedOperator(site)
        .inject(
            new ReplicatedCommand.ChangeConfiguration(
                scenario.policy(),
                PostgresConfiguration.NONE.withSource(new SourceSettings(hosts, false, "slot"))));
  }

  private void injectFaults() {
    List<SimulatedPauses> pauses =
        sites.stream().filter(_ -> scenario.pauses()).map(SimulatedPauses::new).toList();
    pauses.forEach(SimulatedPauses::start);
    sites.forEach(site -> site.faultScheduler().startFaults());
    for (long time = 0; time < scenario.safety(); time += STEP) {
      operator.actAtRandom();
      if (first.random().chance(0.01)) {
        cutSitesApart();
      }
      pass(STEP);
    }
    sites.forEach(site -> site.faultScheduler().calm());
    pauses.forEach(SimulatedPauses::end);
    first.trace().say(() -> "calm");
  }

  /** Cuts all links between the sites for a while, or some of them. */
  private void cutSitesApart() {
    double share = first.random().oneOf(List.of(0.3, 1.0));
    long length = first.random().between(1, scenario.longestFault());
    first.trace().say(() -> "!! the sites are cut apart for %d ms".formatted(length / 1000));
    for (World site : sites) {
      for (NodeId from : site.agents().keySet()) {
        for (NodeId to : site.otherSite().orElseThrow().agents().keySet()) {
          if (first.random().chance(share)) {
            first.network().cut(from.name(), to.name());
            first.clock().after(length, () -> first.network().heal(from.name(), to.name()));
          }
        }
      }
    }
  }

  /**
   * Waits until both sites are whole, and one commits. If the full time passes, that needs an
   * excuse, and the operator acts.
   */
  private void comeToRest() {
    long settled = first.clock().micros() + scenario.longestFault();
    List<OperatorOnCall> onCall = sites.stream().map(OperatorOnCall::new).toList();
    while (!repeat(
        operator::repair,
        () ->
            first.clock().micros() > settled
                && sites.stream().anyMatch(this::commitsAndIsFullyRedundant))) {
      World excused =
          sites.stream()
              .filter(site -> new ExcuseFinder(site).find().isPresent())
              .findFirst()
              .orElseThrow(() ->
                  new InvariantViolation(
                      "SitesBecomeFullyRedundant",
                      "no excuse: " + first.describe() + second.describe()));
      onCall.get(sites.indexOf(excused)).endOutage(new ExcuseFinder(excused).find().orElseThrow());
    }
  }

  private boolean commitsAndIsFullyRedundant(World site) {
    return isFullyRedundantWith(site)
        && site.runUntil(STEP * 5, site.clients().nextCommit())
        && isFullyRedundantWith(site)
        && new ExcuseFinder(site).isPrimaryIntactOrAlone();
  }

  private void moveOnceMore() {
    World from = isFullyRedundantWith(first) ? first : second;
    World to = from.otherSite().orElseThrow();
    isLastMove = true;
    first.trace().say(() -> "the last move");
    repeatUntil(
        "MovesEnd",
        () -> {
          operator.beginMove(from, 0);
          operator.carryHandover(from);
        },
        () -> isFullyRedundantWith(to));
    repeatUntil("MovesEnd", () -> {}, to.clients().nextCommit());
  }

  /** Checks I23 by the servers' real roles, after a power cut or a cut of the network. */
  private void replaceWritableSite() {
    World old = first.raft().state().hasHadPrimary() ? first : second;
    World successor = old.otherSite().orElseThrow();
    boolean losesPower = first.random().chance(0.5);
    boolean losesManagers = first.random().chance(0.5);
    isLastMove = false;
    first.trace().say(() -> losesPower ? "!! a site loses power" : "!! a site is cut off");
    setLost(old, losesPower, true);
    repeatUntil(
        "LostSitesAreReplaced",
        () -> operator.promote(successor, false),
        () -> isSteady(successor));
    if (losesManagers) {
      old.managers().forEach(SimulatedManager::crash);
    }
    returned = Optional.of(old).filter(_ -> losesPower);
    setLost(old, losesPower, false);
    repeatUntil("ReplacedSitesStop", () -> {}, () -> !hasPrimary(old));
    if (losesManagers) {
      old.managers().forEach(SimulatedManager::restart);
    }
    repeatUntil("ReplacedSitesStop", () -> {}, () -> old.raft().state().isReplaced());
    repeatUntil("SuccessorsGoOn", () -> {}, successor.clients().nextCommit());
    returned = Optional.empty();
    repeatUntil(
        "WritesAreTakenBack",
        () -> operator.promote(old, true),
        () -> isSteady(old) && !hasPrimary(successor));
    returns++;
  }

  private void setLost(World site, boolean losesPower, boolean isLost) {
    for (NodeId node : site.agents().keySet()) {
      if (losesPower) {
        site.agent(node).power(!isLost);
        continue;
      }
      BiConsumer<String, String> change = isLost ? first.network()::cut : first.network()::heal;
      for (NodeId other : site.otherSite().orElseThrow().agents().keySet()) {
        change.accept(node.name(), other.name());
        change.accept(other.name(), node.name());
      }
    }
  }

  private static boolean isSteady(World site) {
    return site.raft().state().operation() instanceof Operation.Steady && hasPrimary(site);
  }

  private static boolean hasPrimary(World site) {
    return site.present().stream().map(site::host).anyMatch(SimulatedHost::isPrimary);
  }

  /** Whether this site has the only primary, and all other nodes of both sites keep up with it. */
  private boolean isFullyRedundantWith(World writable) {
    ClusterState state = writable.raft().state();
    if (!(state.operation() instanceof Operation.Steady)
        || writable.otherSite().orElseThrow().raft().state().standbyLeader().isEmpty()) {
      return false;
    }
    SimulatedHost primary = writable.host(state.primary().orElseThrow());
    return primary.isPrimary()
        && sites.stream()
            .allMatch(site ->
                !site.raft().isLost()
                    && site.present().stream().allMatch(node -> keepsUp(site, node, primary)));
  }

  private static boolean keepsUp(World site, NodeId node, SimulatedHost primary) {
    SimulatedHost host = site.host(node);
    return site.agent(node).stateFile().accepted().index() == site.raft().state().revision()
        && !site.agent(node).stateFile().isPassive()
        && (host == primary
            || (host.upstreamOfStandby().isPresent()
                && host.wal()
                    .filter(wal -> wal.isIn(primary.wal().orElseThrow()) && isRecent(wal, primary))
                    .isPresent()));
  }

  /** Allows for the records that are on their way through a slow cascade. */
  private static boolean isRecent(SimulatedWalRecord wal, SimulatedHost primary) {
    SimulatedWalRecord newest = primary.wal().orElseThrow();
    return wal.timeline().equals(newest.timeline())
        && newest.end() - wal.end() <= 2 * SimulatedWalRecord.BYTES;
  }

  private void repeatUntil(String property, Runnable step, BooleanSupplier condition) {
    if (!repeat(step, condition)) {
      throw new InvariantViolation(property, first.describe() + second.describe());
    }
  }

  private boolean repeat(Runnable step, BooleanSupplier condition) {
    long deadline = first.clock().micros() + scenario.liveness();
    while (!condition.getAsBoolean()) {
      if (first.clock().micros() > deadline) {
        return false;
      }
      step.run();
      pass(STEP);
    }
    return true;
  }

  private void pass(long micros) {
    first.clock().runUntil(first.clock().micros() + micros);
    if (invariants.isSplit() && sites.stream().anyMatch(this::isFullyRedundantWith)) {
      invariants.endSplit();
    }
  }

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (command instanceof ReplicatedCommand.PromoteSite promotion) {
      moves += promotion.handedOver() ? 1 : 0;
      promotions += promotion.handedOver() ? 0 : 1;
    } else if (command instanceof ReplicatedCommand.Choose && returned.equals(Optional.of(world))) {
      throw new InvariantViolation("ReplacedSitesPromoteNobody", command.toString());
    } else if (isLastMove && command instanceof ReplicatedCommand.OrderRebuild) {
      throw new InvariantViolation("MovesRebuildNothing", command.toString());
    }
  }
}
