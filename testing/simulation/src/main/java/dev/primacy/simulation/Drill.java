package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.fault.FaultInjector;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.outage.ExcuseFinder;
import dev.primacy.simulation.postgres.SimulatedDurations;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Tests the promises that operators rely on, in a cluster that has come to rest.
 *
 * <ul>
 *   <li>If {@code check} says that a failover would work, one fault ends in a commit while it
 *       lasts.
 *   <li>A switchover that has passed its preflight stops writes only for as long as its own work
 *       takes.
 * </ul>
 *
 * <p>Sometimes a standby is lost first, so that both are also tested in a degraded cluster.
 */
public final class Drill {

  // All times are in microseconds. This one is longer than the automatic fallback and any delay of
  // a failover.
  private static final long LONGEST_OUTAGE = 20_000_000;

  /**
   * After these, commits count only once another node is primary. No client reaches the old one.
   */
  private static final List<SimulatedFault> OF_THE_HOST =
      List.of(SimulatedFault.POWER_OFF, SimulatedFault.FREEZE_HOST, SimulatedFault.CUT_NODE);

  private static final List<SimulatedFault> OF_A_PART =
      List.of(
          SimulatedFault.KILL_SERVER,
          SimulatedFault.KILL_POSTMASTER,
          SimulatedFault.FREEZE_SERVER,
          SimulatedFault.CRASH_AGENT,
          SimulatedFault.CUT_FROM_MANAGERS);

  private final World world;
  private final SeededRandom random;
  private final FaultInjector injector;
  private final SimulatedOperator operator;

  public Drill(World world) {
    this.world = world;
    this.random = world.random();
    this.injector = new FaultInjector(world);
    this.operator = new SimulatedOperator(world);
  }

  public void run() {
    world.makeDelaysLong(true);
    world.network().hosts().forEach(SimulatedHost::keepAllWal);
    world.fenceCommands().switchOffForGood();
    awaitNewReports();
    if (random.chance(0.3) && !loseStandby()) {
      return;
    }
    if (random.chance(0.5)) {
      switchOver();
    } else {
      failPrimary();
    }
  }

  /** Returns whether writes go on. They need not if the policy asks for this very standby. */
  private boolean loseStandby() {
    List<NodeId> standbys = world.present().stream().filter(n -> !n.equals(primary())).toList();
    if (standbys.isEmpty()) {
      return true;
    }
    boolean promised = isFailoverPromised();
    NodeId lost = random.oneOf(standbys);
    injector.injectForGood(SimulatedFault.POWER_OFF, lost);
    if (new ExcuseFinder(world).findLackOfStandbys().isPresent()) {
      return false;
    }
    awaitNewReports();
    if (promised) {
      requireCommit("the loss of the standby " + lost, () -> true);
    }
    return world.runUntil(
        micros(state().policy().times().progressTimeout()), world.clients().nextCommit());
  }

  private void failPrimary() {
    if (!isFailoverPromised()) {
      return;
    }
    NodeId primary = primary();
    SimulatedFault fault = random.oneOf(random.chance(0.7) ? OF_THE_HOST : OF_A_PART);
    // A commit proves nothing before the managers have reacted, and the lease has ended.
    long noticed =
        world.clock().micros()
            + micros(
                state()
                    .findLongestLease(primary)
                    .map(LeaseTerms::lengthWithMargin)
                    .orElse(Duration.ZERO)
                    .plus(state().policy().times().failoverDelay()));
    injector.injectForGood(fault, primary);
    requireCommit(
        fault + " of the primary " + primary,
        () ->
            isSteady()
                && (!primary().equals(primary)
                    || (OF_A_PART.contains(fault) && world.clock().micros() > noticed)));
  }

  /** The same answer as that of {@code check}. */
  private boolean isFailoverPromised() {
    return world
        .leaderView()
        .flatMap(FailoverReadiness::of)
        .flatMap(FailoverReadiness::takeover)
        .isPresent();
  }

  private void requireCommit(String fault, BooleanSupplier counts) {
    world.tally().faultDrill();
    if (!world.runUntil(LONGEST_OUTAGE, counts)
        || !world.runUntil(LONGEST_OUTAGE, world.clients().nextCommit())) {
      throw violation("PromisedFailoverWorks", "no commit after " + fault);
    }
  }

  private void switchOver() {
    if (state().policy().hasFallbackTime()) {
      // The drawn time is so short that a wait for it would go unnoticed.
      operator.changeFallback(Duration.ofHours(1));
    }
    world.runUntil(LONGEST_OUTAGE, () -> world.leaderView().isPresent());
    List<NodeId> targets =
        world.leaderView().stream()
            .flatMap(view ->
                view.state().nodes().ids().stream()
                    .filter(node -> SwitchoverPreflight.findFirstProblem(view, node).isEmpty()))
            .toList();
    if (!targets.isEmpty()) {
      requireBoundedGap(random.oneOf(targets));
    }
  }

  public void requireBoundedGap(NodeId target) {
    world.tally().switchoverDrill();
    operator.moveTo(target);
    long deadline = world.clock().micros() + LONGEST_OUTAGE;
    boolean ended;
    do {
      if (world.clock().micros() > deadline) {
        throw violation("OperationsEnd", "the switchover to " + target + " goes on");
      }
      ended = isSteady();
      if (!world.runUntil(longestWriteGap(), world.clients().nextCommit())) {
        throw violation(
            "SwitchoverGapIsBounded",
            "no commit for %d ms in a switchover to %s"
                .formatted(longestWriteGap() / 1000, target));
      }
    } while (!ended);
  }

  /** The slowest start, promotion and replay of this run, and some rounds of reports. */
  private long longestWriteGap() {
    SimulatedDurations pace = world.scenario().pace();
    boolean hasSilentHost =
        world.present().size() < world.scenario().nodes()
            || world.host(primary()).hasOrphanedWalsender();
    return (hasSilentHost ? SimulatedDurations.STALLED_SHUTDOWN : 0)
        + 8 * pace.start()
        + pace.promotion()
        + 20 * pace.replay()
        + 100 * pace.step()
        + 8 * world.scenario().batch()
        + 6 * world.scenario().heartbeat()
        + micros(state().policy().times().responseTimeout());
  }

  /** Nobody can promise anything about a fault that no report shows yet. */
  private void awaitNewReports() {
    Duration silent =
        world.leaderView().map(ClusterView::times).orElse(state().policy().times()).failoverDelay();
    world.runUntil(micros(silent) + world.scenario().heartbeat(), () -> false);
  }

  private InvariantViolation violation(String property, String what) {
    return new InvariantViolation(
        property,
        "%s, %s, %s"
            .formatted(world.raft().leader().map(SimulatedManager::waiting), what, state()));
  }

  private boolean isSteady() {
    return state().operation() instanceof Operation.Steady;
  }

  private NodeId primary() {
    return state().primaryEpochs().getLast().primary();
  }

  private ClusterState state() {
    return world.raft().state();
  }

  private static long micros(Duration time) {
    return time.toNanos() / 1000;
  }
}
