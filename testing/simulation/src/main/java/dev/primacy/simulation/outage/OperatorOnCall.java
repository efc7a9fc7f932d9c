package dev.primacy.simulation.outage;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.LastResort;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.scenario.HostSettings;
import dev.primacy.simulation.search.Excuse;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** Ends an excused outage by doing what {@code check} advises, once and to the letter. */
public final class OperatorOnCall {
  // How long the operator repeats a request that is refused, in microseconds.
  private static final long WAIT_TIMEOUT = 10_000_000;

  private final World world;
  private final SimulatedOperator operator;
  private final Set<List<?>> followed = new HashSet<>();

  public OperatorOnCall(World world) {
    this.world = world;
    this.operator = new SimulatedOperator(world);
  }

  /**
   * Counts the excuse, and follows the advice. Fails if there is none, or if it has not helped
   * before.
   */
  public void endOutage(Excuse excuse) {
    world.tally().excused(excuse);

    world.trace().say(() -> "excused: " + excuse);
    if (world.raft().isLost()) {
      recoverRecord();
      return;
    }
    repeat(excuse + " gets no advice", () -> {}, () -> readAdvice().isPresent());
    LastResort advice = readAdvice().orElseThrow();
    world.trace().say(() -> "check advises: " + advice.describe(state().id()));
    // A stopped node shows what it lacks only after the first request has started it.
    List<Long> losses =
        advice.nodes().stream()
            .filter(_ -> advice.action() == LastResort.Action.FORCE_FAILOVER)
            .map(node ->
                ForcedFailoverPreflight.of(world.leaderView().orElseThrow(), node).lacksAtLeast())
            .toList();
    if (!followed.add(List.of(advice.action(), advice.nodes(), losses))) {
      throw violation(advice + " has not helped against " + excuse);
    }
    switch (advice.action()) {
      case ALLOW_ACKNOWLEDGING ->
          retag(
              advice,
              host -> new HostSettings(host.zone(), host.promotion(), true, host.delayed()));
      case ALLOW_PROMOTION ->
          retag(
              advice,
              host ->
                  new HostSettings(
                      host.zone(), PromotionPriority.NEUTRAL, host.acknowledge(), host.delayed()));
      case STAY_IN_ONE_ZONE -> operator.configure(state().policy().withOtherZone(false));
      case FALL_BACK -> operator.changeFallback(Duration.ofSeconds(10));
      case FORCE_FAILOVER -> force(advice.nodes().getFirst());
      case PROMOTE_OTHER_SITE -> promoteOtherSite();
      case RESTORE -> restore();
    }
  }

  private Optional<LastResort> readAdvice() {
    return world
        .leaderView()
        .flatMap(view -> LastResort.find(view, world.raft().leader().orElseThrow().waiting()));
  }

  private void retag(LastResort advice, UnaryOperator<HostSettings> change) {
    advice.nodes().forEach(node -> world.reconfigure(node, change.apply(world.hostSettings(node))));
  }

  /** Confirms exactly what the dry run asks for. */
  private void force(NodeId to) {
    ClusterView view = world.leaderView().orElseThrow();
    ForcedFailoverPreflight plan = ForcedFailoverPreflight.of(view, to);
    if (!plan.isPossible() || ForcedFailoverPreflight.isAlreadyPrimary(view, to)) {
      throw violation("the advised failover is refused: " + plan);
    }
    boolean isDown = plan.fencing() == ForcedFailoverPreflight.Fencing.NEEDS_STATEMENT;
    if (isDown) {
      world.host(plan.from()).killServer();
    }
    Optional<ForcedFailover.Accepted> accepted =
        Optional.of(new ForcedFailover.Accepted(plan.lacksAtLeast(), plan.seen()))
            .filter(_ -> !plan.losesNothing());
    operator.inject(
        new ReplicatedCommand.BeginForcedFailover(
            new ForcedFailover(view.nextEpoch(), plan.from(), to, isDown, accepted, "an operator"),
            new EpochCause(plan.from(), view.judgement().verdict(), view.judgement().evidence())));
  }

  private void promoteOtherSite() {
    World other = world.otherSite().orElseThrow();
    repeat(
        "the other site is not promoted",
        () ->
            other
                .leaderView()
                .ifPresent(view -> {
                  if (new SitePreflight(view).checkPromotion(true)
                      instanceof SitePreflight.Result.Passed(var command)) {
                    new SimulatedOperator(other).inject(command);
                  }
                }),
        () -> other.raft().state().hasHadPrimary() && !other.raft().state().isReplaced());
  }

  /** Follows docs/guides/restore.md. The backup is from before the first commit. */
  private void restore() {
    long systemId = state().systemId().orElseThrow();
    repeat("the release is refused", () -> operator.release(true), () -> state().isObserved());
    adopt(systemId, List.of());
  }

  /** Goes on with the newest data of these hosts. Without any, it takes the backup. */
  private void adopt(long systemId, List<SimulatedHost> hosts) {
    repeat(
        "the agents do not let go",
        () -> {},
        () ->
            world.present().stream()
                .allMatch(node -> world.agent(node).stateFile().hasReleasedServer()));
    world.hosts().forEach(SimulatedHost::killServer);
    Optional<SimulatedHost> newest =
        hosts.stream()
            .filter(each -> each.hasDataOf(OptionalLong.of(systemId)))
            .max(Comparator.comparing(each -> each.wal().orElseThrow().position()));
    SimulatedHost host = newest.orElse(world.host(world.present().first()));
    if (newest.isPresent()) {
      host.byHand().makePrimary(true);
    } else {
      host.byHand().restoreEmptyDatabase(systemId);
    }
    world.history().discardAllBut(host.wal().orElseThrow());
    host.byHand().start();
    repeat(
        "the adoption is refused",
        () ->
            operator.adopt(
                state().nodes().ids().stream().filter(node -> !node.equals(host.id())).toList()),
        () -> !state().isObserved());
  }

  /**
   * Gives up the nodes that {@code managers recover} misses. Without any record, the cluster is
   * created again.
   */
  private void recoverRecord() {
    world.records().discardNewest();
    if (world.present().stream()
        .noneMatch(node -> world.agent(node).stateFile().record().isPresent())) {
      long systemId = state().systemId().orElse(1);
      world.createAgain();
      adopt(systemId, world.present().stream().map(world::host).toList());
    }
    repeat("the recovery is refused", () -> {}, () -> !world.raft().isLost());
  }

  private void repeat(String failure, Runnable request, BooleanSupplier isDone) {
    long deadline = world.clock().micros() + WAIT_TIMEOUT;
    while (!isDone.getAsBoolean()) {
      if (world.clock().micros() > deadline) {
        throw violation(failure);
      }
      request.run();
      world.clock().runUntil(world.clock().micros() + world.scenario().heartbeat());
    }
  }

  private InvariantViolation violation(String what) {
    return new InvariantViolation("AdviceEndsOutages", what + ", " + world.describe());
  }

  private ClusterState state() {
    return world.raft().state();
  }
}
