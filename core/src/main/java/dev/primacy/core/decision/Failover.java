package dev.primacy.core.decision;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.FailoverForecast;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.candidate.UnfollowedPrimary;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.BeginForcedFailover;
import dev.primacy.core.cluster.ReplicatedCommand.Choose;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.cluster.ReplicatedCommand.PrepareSwitchover;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeFailovers;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation.Adopting;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.Operation.Observing;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.List;
import java.util.Optional;

/**
 * Replaces a failed primary: watches it, detaches the standbys, chooses one, promotes it and
 * confirms it.
 *
 * <ol>
 *   <li>{@link #watchPrimary} commits BEGIN if the primary has failed and can be replaced.
 *   <li>{@link #detachAndChoose} commits CHOOSE once no wait applies.
 *   <li>{@link #promoteAndConfirm} commits CONFIRM after the first commit, or begins again.
 * </ol>
 */
public final class Failover {

  private Failover() {}

  public static Decision decide(ClusterView view) {
    return new SiteStepDown(view)
        .findCommand()
        .<Decision>map(Commit::new)
        .orElseGet(() -> continueOperation(view));
  }

  private static Decision continueOperation(ClusterView view) {
    return switch (view.state().operation()) {
      case Created _ -> new Hold(NoActionReason.NO_NODE_TO_BOOTSTRAP);
      case Bootstrapping _ -> new Hold(NoActionReason.BOOTSTRAPPING);
      case Observing _ -> new Hold(NoActionReason.OBSERVING);
      case Adopting _ -> new Hold(NoActionReason.ADOPTING);
      case Following _ -> new Hold(NoActionReason.FOLLOWING);
      case Steady _ -> watchPrimary(view);
      case PreparingSwitchover switchover -> watchAndPrepareSwitchover(view, switchover);
      case StoppingPrimary switchover -> SwitchoverSteps.awaitStop(view, switchover);
      case ChoosingPrimary begun -> detachAndChoose(view, begun);
      case Promoting _ -> promoteAndConfirm(view);
    };
  }

  /** Prepares a switchover. If the primary fails meanwhile, the switchover becomes a failover. */
  private static Decision watchAndPrepareSwitchover(
      ClusterView view, PreparingSwitchover switchover) {
    Decision failure = watchPrimary(view);
    return failure instanceof Commit ? failure : SwitchoverSteps.prepare(view, switchover);
  }

  private static Decision watchPrimary(ClusterView view) {
    Verdict verdict = view.judgement().verdict();
    Optional<DegradedPrimary> degraded = DegradedPrimary.find(view);
    Optional<DegradedPrimary.Obstacle> obstacle = degraded.flatMap(DegradedPrimary::findObstacle);
    if (degraded.isPresent() && obstacle.isEmpty()) {
      return leave(view, degraded.get());
    }
    if (verdict == Verdict.HEALTHY) {
      return resetFailoverCountIfStable(view);
    }
    if (obstacle.isPresent() && degraded.orElseThrow().fault() != DegradedPrimary.Fault.LATENCY) {
      return new Hold(toReason(obstacle.get()));
    }
    return NoActionReason.forVerdict(verdict)
        .<Decision>map(Hold::new)
        .orElseGet(() -> begin(view, verdict, view.judgement().evidence()));
  }

  /**
   * Replaces a degraded primary. If it can still write its WAL, a switchover gives it the chance to
   * send all of that WAL. Otherwise a failover begins.
   */
  private static Decision leave(ClusterView view, DegradedPrimary primary) {
    EpochCause cause = primary.buildCause();
    return primary
        .findSwitchoverTarget()
        .<Decision>map(to -> new Commit(new PrepareSwitchover(Switchover.forFault(cause, to))))
        .orElseGet(() -> begin(view, cause.verdict(), cause.evidence()));
  }

  private static NoActionReason toReason(DegradedPrimary.Obstacle obstacle) {
    return switch (obstacle) {
      case TOO_EARLY -> NoActionReason.PRIMARY_SUSPECTED;
      case PAUSED -> NoActionReason.PAUSED;
      case ALREADY_MOVED -> NoActionReason.FAILOVER_DID_NOT_HELP;
      case SWITCHED_OFF -> NoActionReason.DEGRADED_PRIMARY_KEPT;
      case NO_BETTER_SUCCESSOR, WOULD_LOSE_DATA, HARMLESS -> NoActionReason.NOBODY_COULD_REPLACE_IT;
    };
  }

  /**
   * Resets the count of automatic failovers once a primary has lasted long enough. A stall that it
   * survived does not matter: on hosts that often stall, the count would never be reset.
   */
  private static Decision resetFailoverCountIfStable(ClusterView view) {
    ClusterState state = view.state();
    boolean isStable = view.hasOperationLasted(state.policy().budget().resetAfter());
    return isStable && state.failovers().count() > 0 && !DegradedPrimary.hasMoveFailed(view)
        ? new Commit(new ResumeFailovers())
        : new Hold(NoActionReason.PRIMARY_HEALTHY);
  }

  /**
   * Begins a failover, but only if some node could become primary: a primary that cannot be
   * replaced must not be fenced.
   */
  private static Decision begin(ClusterView view, Verdict verdict, List<Observation> evidence) {
    if (!isReplaceable(view)) {
      return new Hold(NoActionReason.NOBODY_COULD_REPLACE_IT);
    }
    NodeId lost = view.state().primaryEpochs().getLast().primary();
    if (FailoverBackoff.computeRemaining(view).isPresent()) {
      return new Hold(NoActionReason.TOO_MANY_FAILOVERS);
    }
    EpochCause cause = new EpochCause(lost, verdict, evidence);
    return new Commit(new BeginEpoch(view.nextEpoch(), cause));
  }

  /** Whether a failover could get its evidence. */
  static boolean isReplaceable(ClusterView view) {
    List<FailoverCandidate> potential = FailoverCandidate.listPotential(view);
    FailoverForecast forecast = new FailoverForecast(view, potential);
    return FailoverReadiness.mayOneBePromoted(view, potential)
        && forecast.canBeFenced()
        && forecast.isComplete();
  }

  /**
   * Chooses the best of the standbys that have detached, unless a {@link SafetyWait} or a {@link
   * BetterChoiceWait} applies. {@link NodeGoals} orders the standbys to detach meanwhile.
   */
  private static Decision detachAndChoose(ClusterView view, ChoosingPrimary begun) {
    List<FailoverCandidate> candidates = FailoverCandidate.of(view, begun);
    PrimaryChoiceResult result = PrimaryChoiceResult.of(view, begun, candidates);

    Optional<SafetyWait> forSafety = SafetyWait.findFirst(view, result);
    if (forSafety.isPresent()) {
      return new Hold(forSafety.get().reason());
    }
    PrimaryChoice choice = result.choice().orElseThrow();
    Optional<BetterChoiceWait> forBetterChoice =
        BetterChoiceWait.findFirst(new ProvisionalChoice(view, begun, candidates, choice));
    if (forBetterChoice.isPresent()) {
      return new Hold(forBetterChoice.get().reason());
    }
    return new Commit(new Choose(view.state().epoch(), choice));
  }

  /**
   * Confirms the new primary once its epoch marker is acknowledged, or aborts its promotion.
   *
   * <p>A finished promotion is not enough. The chosen node may hold commits that were never
   * acknowledged, and that no other standby has. Clients would read these rows, and the next
   * failover could drop them. The marker follows them in the WAL. Once W standbys have flushed it,
   * all that precedes it is as durable as any acknowledged commit (I14).
   */
  private static Decision promoteAndConfirm(ClusterView view) {
    PrimaryEpoch primaryEpoch = view.state().primaryEpochs().getLast();
    Optional<ObservedServer.Primary> primary = view.runningPrimary();
    if (primary.filter(p -> !p.marker().isBefore(primaryEpoch.epoch())).isPresent()) {
      return new Commit(
          new Confirm(
              primaryEpoch.epoch(),
              primary.get().lineage(),
              view.operationProgress().phaseTimes()));
    }
    List<Observation> failure = PromotionFailure.collectEvidence(view, primaryEpoch);
    if (!failure.isEmpty()) {
      // Clients can reach a promoted server before it is confirmed, so a query may crash it
      // already.
      boolean ranAndEnded =
          view.primaryWal().lastSampled().isPresent() && view.judgement().isExitReported();
      return begin(
          view, Verdict.PROMOTION_FAILED, ranAndEnded ? view.judgement().evidence() : failure);
    }
    if (UnfollowedPrimary.isUnreachable(view)) {
      return replaceUnfollowed(view);
    }
    return UnfollowedPrimary.findNodeWithStandbys(view)
        .map(next -> beginWithTarget(view, primaryEpoch.primary(), next))
        .orElse(
            new Hold(
                primary.isPresent()
                    ? NoActionReason.WAITING_FOR_FIRST_COMMIT
                    : NoActionReason.PROMOTING));
  }

  /**
   * Begins a new failover that prefers this node. Unlike an operator's forced failover, it neither
   * states that the primary is down nor accepts a loss. So the choice needs the same evidence as
   * always.
   */
  private static Decision beginWithTarget(ClusterView view, NodeId from, NodeId to) {
    return new Commit(
        new BeginForcedFailover(
            new ForcedFailover(
                view.nextEpoch(), from, to, false, Optional.empty(), ForcedFailover.BY_MANAGERS),
            new EpochCause(from, Verdict.PROMOTION_FAILED, List.of())));
  }

  private static Decision replaceUnfollowed(ClusterView view) {
    List<Observation> evidence = UnfollowedPrimary.collectEvidence(view);
    return !evidence.isEmpty() && begin(view, Verdict.NOT_FOLLOWED, evidence) instanceof Commit next
        ? next
        : new Hold(NoActionReason.NEW_PRIMARY_NOT_FOLLOWED);
  }
}
