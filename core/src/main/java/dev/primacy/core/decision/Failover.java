package dev.primacy.core.decision;

import dev.primacy.core.candidate.CandidateProof;
import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.candidate.UnfollowedPrimary;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.BeginForcedFailover;
import dev.primacy.core.cluster.ReplicatedCommand.Choose;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.cluster.ReplicatedCommand.PrepareSwitchover;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeFailovers;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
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
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.view.SwitchoverTarget;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Replaces a failed primary: watches it, detaches the standbys, chooses one, promotes it and
 * confirms it.
 */
public final class Failover {

  private static final int MAX_DOUBLINGS = 3;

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

  /** A primary that can still write its WAL gets the chance to send all of it. */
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
    return isStable && state.failovers() > 0 && !DegradedPrimary.hasMoveFailed(view)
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
    CandidateProof proof = new CandidateProof(view, potential);
    return FailoverReadiness.mayOneBePromoted(view, potential)
        && proof.findFences(Optional.empty()).isPresent()
        && proof.proveCompleteness().isPresent();
  }

  private static Decision detachAndChoose(ClusterView view, ChoosingPrimary begun) {
    List<FailoverCandidate> candidates = FailoverCandidate.of(view, begun);
    PrimaryChoiceResult result = PrimaryChoiceResult.of(view, begun, candidates);
    OtherSite otherSite = new OtherSite(view);
    // A false suspicion must not cost a primary that was allowed to go on.
    boolean reinstates =
        result.choice().filter(c -> c.origin() == PrimaryEpoch.Origin.REINSTATED).isPresent();
    if (reinstates ? view.state().isReplaced() : otherSite.hasTakenOver()) {
      return new Hold(NoActionReason.SITE_REPLACED);
    }
    if (result.choice().isEmpty()) {
      return new Hold(
          result.reason() == NoActionReason.OLD_PRIMARY_NOT_FENCED
              ? HostFencing.explainWait(view)
              : result.reason());
    }
    PrimaryChoice choice = result.choice().get();
    if (view.hostFences().isGoingOff(choice.candidate(), view.now(), view.times().failoverDelay())
        || !HostFencing.listUnconfirmedStops(view, choice).isEmpty()) {
      return new Hold(NoActionReason.WAITING_FOR_FENCE_COMMAND);
    }
    // If the crashed primary is a candidate and still not the choice, waiting would change nothing.
    if (FailoverBackoff.findRestartingPrimary(view, begun)
        .filter(lost ->
            !lost.equals(choice.candidate())
                && candidates.stream().noneMatch(c -> c.node().equals(lost)))
        .isPresent()) {
      return new Hold(NoActionReason.TOO_MANY_FAILOVERS);
    }

    boolean alone = choice.followers().size() < choice.required();
    if ((alone && isWorthWaiting(view, begun, choice)) || awaitsKnownWal(view, begun, choice)) {
      return new Hold(NoActionReason.WAITING_FOR_OLD_PRIMARY);
    }
    if (isPreferredExpected(view, begun, choice) || isPreferredReconnecting(view, begun, choice)) {
      return new Hold(NoActionReason.WAITING_FOR_TARGET);
    }
    if (isBetterChoiceExpected(view, begun, candidates, choice)
        || isFitterChoiceExpected(view, begun, choice)
        || isWritableChoiceReconnecting(view, begun, choice)) {
      return new Hold(NoActionReason.WAITING_FOR_CANDIDATES);
    }
    if (alone && isOldPrimaryIndispensable(view, begun, choice)) {
      return new Hold(NoActionReason.OLD_PRIMARY_NEEDED_AS_STANDBY);
    }
    if (otherSite.isUnknown()) {
      return new Hold(NoActionReason.WAITING_FOR_OTHER_SITE);
    }
    return new Commit(new Choose(view.state().epoch(), choice));
  }

  /** A limit on the lag is no reason to discard WAL that another node will offer in a moment. */
  static boolean awaitsKnownWal(ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {
    return losesKnownWal(view, choice)
        && !view.hasOperationLasted(view.times().knownWalTimeout())
        && isWorthWaiting(view, begun, choice);
  }

  private static boolean losesKnownWal(ClusterView view, PrimaryChoice choice) {
    return view.state().policy().lossInForce().limitsOnlyLag()
        && choice.completeness().stream()
            .anyMatch(c -> c instanceof Completeness.FloorHeld held && held.distanceBytes() > 0);
  }

  /**
   * Whether to wait for another node that may still become a candidate, and so a synchronous
   * standby or the better choice. Without it, no commit could be acknowledged, or some would be
   * lost.
   */
  private static boolean isWorthWaiting(
      ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {

    boolean othersMayCome =
        view.state().nodes().ids().stream()
            .filter(n -> !n.equals(choice.candidate()) && !choice.followers().contains(n))
            .filter(n -> !isStoppedForSwitchover(view, begun, n))
            .filter(n -> !view.state().isOutOfService(n))
            .filter(n ->
                (losesKnownWal(view, choice) && n.equals(begun.cause().node()))
                    || couldEndWait(view, choice.candidate(), n))
            .filter(n -> !UnfollowedPrimary.isPassedOver(view, begun, n))
            .flatMap(n -> view.findFreshReport(n).stream())
            .filter(r -> !view.hasDiscardedData(r))
            .anyMatch(r -> mayBecomeCandidate(view, begun, r) && !r.facts().isBlockedByTrouble());
    return othersMayCome && !view.hasOperationLasted(view.times().busyTimeout());
  }

  /**
   * Whether to wait for the old primary although it is silent or slow. No other node could
   * acknowledge commits soon, so a promotion would not bring writes back. It would only make the
   * old primary diverge, and writes would then wait for a whole clone (decision 0009).
   */
  private static boolean isOldPrimaryIndispensable(
      ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {
    ClusterState state = view.state();
    NodeId old = begun.cause().node();
    if (begun.preferred().isPresent()
        || state.primaryEpochs().size() > 1 // the lost primary was never confirmed
        || state.asyncFallbackDelay().isPresent()
        || view.hasOperationLasted(view.times().rebootTimeout())) {
      return false;
    }
    long others =
        state.nodes().ids().stream()
            .filter(n -> !n.equals(old) && !n.equals(choice.candidate()) && mayFollowSoon(view, n))
            .count();
    return others < choice.required()
        && state.nodes().find(old).flatMap(Node::rebuild).isEmpty()
        && view.canAcknowledgeFor(choice.candidate(), old)
        && view.findFreshReport(old).stream()
            .allMatch(r -> mayBecomeCandidateLater(view, begun, r));
  }

  /** Whether the node is heard, and has a server that can run. */
  private static boolean mayFollowSoon(ClusterView view, NodeId node) {
    Optional<AgentReport> report = view.findFreshReport(node);
    if (report.isEmpty() || view.state().isOutOfService(node)) {
      return false;
    }
    return switch (report.get().server()) {
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> false;
      case ObservedServer.Down _ -> !report.get().facts().isBlockedByTrouble();
      case ObservedServer.Standby _, ObservedServer.Primary _, ObservedServer.Unresponsive _ ->
          true;
    };
  }

  /**
   * Whether the other node could acknowledge the commits of the chosen one, or the reverse. The
   * reverse is worth a long wait only if tags or zones leave the chosen one too few standbys for
   * ever.
   */
  private static boolean couldEndWait(ClusterView view, NodeId chosen, NodeId other) {
    List<NodeId> all = view.state().nodes().ids();
    return !view.isDelayed(other)
        && (view.canAcknowledgeFor(chosen, other)
            || (view.state().nodes().mayBePromoted(other)
                && view.canAcknowledgeFor(other, chosen)
                && (!view.hasOperationLasted(view.times().grace())
                    || (!view.hasStandbysAmong(all, chosen)
                        && view.hasStandbysAmong(all, other)))));
  }

  /**
   * Whether a node is about to become a candidate that would change the choice, or that may hold
   * commits which the choice would lose. Otherwise the quickest agent would win, whatever the tags
   * say.
   */
  private static boolean isBetterChoiceExpected(
      ClusterView view,
      ChoosingPrimary begun,
      List<FailoverCandidate> candidates,
      PrimaryChoice choice) {
    // The promotion of a delayed standby takes long and ends its purpose, so a start is worth the
    // wait.
    boolean isLastResort = view.isDelayed(choice.candidate());
    if (choice.origin() != PrimaryEpoch.Origin.PROMOTED
        || begun.isPlanned()
        || view.hasOperationLasted(isLastResort ? view.times().stuck() : view.times().grace())) {
      return false;
    }
    List<NodeId> coming =
        view.listFreshReports()
            .filter(r ->
                mayBecomeCandidate(view, begun, r)
                    && !r.facts().isBlockedByTrouble()
                    && !view.state().isOutOfService(r.node()))
            .map(AgentReport::node)
            .toList();
    if (isLastResort && coming.stream().anyMatch(view.state().nodes()::mayBePromoted)) {
      return true;
    }
    List<FailoverCandidate> standbys =
        FailoverCandidate.listPotential(view).stream()
            .filter(c -> coming.contains(c.node()) && view.runningStandby(c.node()).isPresent())
            .toList();
    if (standbys.isEmpty()) {
      return false;
    }
    List<FailoverCandidate> all = Stream.concat(candidates.stream(), standbys.stream()).toList();
    return choice.completeness().stream().anyMatch(Completeness::mayLoseCommits)
        || PrimaryChoiceResult.rank(view, begun, all)
            .findBest()
            .filter(best ->
                !best.node().equals(choice.candidate()) || !best.end().equals(choice.position()))
            .isPresent();
  }

  /**
   * Whether a fitter node is about to become a candidate, such as a crashed primary that starts
   * again. The chosen server may also have just started, with libraries that its agent has yet to
   * inspect.
   */
  private static boolean isFitterChoiceExpected(
      ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {
    NodeId chosen = choice.candidate();
    if (choice.origin() != PrimaryEpoch.Origin.PROMOTED
        || begun.preferred().equals(Optional.of(chosen))
        || view.hasOperationLasted(view.times().stuck())) {
      return false;
    }
    boolean isInDoubt =
        view.fitness().conditionOf(chosen).outdated()
            && !view.hasOperationLasted(view.times().grace());
    return view.state().nodes().ids().stream()
        .filter(n ->
            !n.equals(chosen)
                && view.state().nodes().mayBePromoted(n)
                && !view.state().isOutOfService(n))
        .flatMap(n -> view.findFreshReport(n).stream())
        .filter(r -> !r.facts().isBlockedByTrouble())
        .anyMatch(r ->
            isInDoubt
                || (view.fitness().isFitter(r.node(), chosen)
                    && mayBecomeCandidate(view, begun, r)));
  }

  /**
   * Whether the node is the old primary, stopped for a switchover. The choice does not wait for it:
   * it can follow the new primary without a rewind, and starting it first would take longer.
   */
  private static boolean isStoppedForSwitchover(
      ClusterView view, ChoosingPrimary begun, NodeId node) {
    return begun.isPlanned()
        && view.state().primaryEpochs().getLast().primary().equals(node)
        && view.findFreshReport(node)
            .filter(r -> r.server() instanceof ObservedServer.Down)
            .isPresent();
  }

  /**
   * Whether to wait for the preferred node, such as a switchover's target, because it can still
   * become a candidate.
   */
  private static boolean isPreferredExpected(
      ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {
    return begun
            .preferred()
            .or(() -> PrimaryChoiceResult.findPrimaryStoppedInPause(view))
            .filter(p -> !p.equals(choice.candidate()) && !SwitchoverTarget.isLostIn(view))
            .flatMap(view::findReportEvenIfLate)
            .filter(
                r -> view.findFreshReport(r.node()).isEmpty() || mayBecomeCandidate(view, begun, r))
            // A server that runs may only be slow. One that failed to start will fail again.
            .filter(r ->
                !r.facts().isBlockedByTrouble() || !(r.server() instanceof ObservedServer.Down))
            .isPresent()
        // A start with much shared memory takes long, and the operator wants no other primary.
        && !view.hasOperationLasted(
            view.state().isRestarting() ? view.times().busyTimeout() : view.times().stuck());
  }

  /**
   * Whether the preferred node's agent has only just lost its connection, and writes would wait
   * under the other choice. Tags or zones could make that wait endless.
   */
  private static boolean isPreferredReconnecting(
      ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {
    return choice.followers().size() < choice.required()
        && !view.hasOperationLasted(view.times().busyTimeout())
        && begun.preferred().filter(node -> isReconnecting(view, node)).isPresent();
  }

  /**
   * The same for any node, if only another primary can have enough standbys. The missing node may
   * be that primary, or one of its standbys.
   */
  private static boolean isWritableChoiceReconnecting(
      ClusterView view, ChoosingPrimary begun, PrimaryChoice choice) {
    List<NodeId> left =
        view.state().nodes().ids().stream()
            .filter(n -> !n.equals(begun.cause().node()))
            .filter(n -> view.observations(n).connected() || isReconnecting(view, n))
            .toList();
    Predicate<NodeId> hasStandbys =
        primary ->
            left.stream().filter(n -> view.canAcknowledgeFor(primary, n)).count()
                >= choice.required();
    return !begun.isPlanned()
        && !hasStandbys.test(choice.candidate())
        && !view.hasOperationLasted(view.times().busyTimeout())
        && left.stream().filter(view.state().nodes()::mayBePromoted).anyMatch(hasStandbys)
        && left.stream().anyMatch(n -> isReconnecting(view, n));
  }

  private static boolean isReconnecting(ClusterView view, NodeId node) {
    return !view.observations(node).connected()
        && !view.observations(node).isSilentFor(view.now(), view.times().grace());
  }

  private static boolean mayBecomeCandidate(
      ClusterView view, ChoosingPrimary begun, AgentReport report) {
    return !view.hasFailedVolume(report.node()) && mayBecomeCandidateLater(view, begun, report);
  }

  /** Also counts a node whose volume must wake first. */
  private static boolean mayBecomeCandidateLater(
      ClusterView view, ChoosingPrimary begun, AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Down _, ObservedServer.Unresponsive _, ObservedServer.Primary _ -> true;
      case ObservedServer.Standby s ->
          !s.isDetached() || !s.settled() || !report.obeys(view.state().epoch(), begun.index());
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> false;
    };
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
          new Confirm(primaryEpoch.epoch(), primary.get().lineage(), view.phaseTimes()));
    }
    List<Observation> failure = collectFailureEvidence(view, primaryEpoch);
    if (!failure.isEmpty()) {
      // Clients can reach a promoted server before it is confirmed, so a query may crash it
      // already.
      boolean ranAndEnded = view.lastSampled().isPresent() && view.judgement().isExitReported();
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

  /** The request attests and accepts nothing, so the choice needs the same evidence as always. */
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

  /**
   * Returns evidence that the chosen node will not become the primary of this epoch; empty while it
   * still may. Aborting stops a server that may be almost ready, and the next node may be just as
   * slow.
   */
  private static List<Observation> collectFailureEvidence(
      ClusterView view, PrimaryEpoch primaryEpoch) {
    String agent = "agent " + primaryEpoch.primary();
    if (view.findFreshReport(primaryEpoch.primary())
        .filter(r -> r.facts().isStoppedByLease())
        .isPresent()) {
      return List.of(new Observation(agent, Observation.Seen.LEASE_STOP_REPORTED, 0));
    }
    // An agent that lost its memory no longer knows whether it promoted in this epoch.
    if (view.hasVerdict(Verdict.STATE_LOST)
        || view.findFreshReport(primaryEpoch.primary())
            .filter(r -> hasFailed(r.server(), primaryEpoch))
            .isPresent()) {
      return List.of(new Observation(agent, Observation.Seen.PROMOTION_FAILED, 0));
    }
    if (!isGone(view, primaryEpoch.primary())
        && !view.hasFailedVolume(primaryEpoch.primary())
        && !isChosenNodeHung(view)) {
      return List.of();
    }
    List<Observation> seen = view.judgement().evidence();
    return seen.isEmpty()
        ? List.of(new Observation(agent, Observation.Seen.AGENT_SILENT, 0))
        : seen;
  }

  /** Whether the chosen node's agent is silent, and it or its host shows no sign of life. */
  private static boolean isGone(ClusterView view, NodeId chosen) {
    Duration limit = applyBackoff(view, view.times().grace());
    boolean unreachable =
        !view.observations(chosen).connected()
            || view.hasVerdict(Verdict.UNREACHABLE)
            || view.hasVerdict(Verdict.CRASHED);
    return unreachable
        && view.hasOperationLasted(limit)
        && view.observations(chosen).isSilentFor(view.now(), limit);
  }

  /** Whether the chosen node's agent or server has not answered once for a long time. */
  private static boolean isChosenNodeHung(ClusterView view) {
    Duration limit = applyBackoff(view, view.times().busyTimeout());
    return !view.hasVerdict(Verdict.DUPLICATE)
        && view.hasOperationLasted(limit)
        && view.suspectedSince()
            .filter(at -> view.now().since(at).compareTo(limit) >= 0)
            .isPresent();
  }

  /** Doubles a limit for each promotion that has failed since the last confirmed primary. */
  private static Duration applyBackoff(ClusterView view, Duration limit) {
    int failed =
        view.state().primaryEpochs().size() - 2; // not the confirmed one, nor the present one
    return limit.multipliedBy(1L << Math.clamp(failed, 0, MAX_DOUBLINGS));
  }

  private static boolean hasFailed(ObservedServer server, PrimaryEpoch primaryEpoch) {
    return switch (server) {
      case ObservedServer.Primary p -> !p.lineage().current().equals(primaryEpoch.timeline());
      // A standby may be in the middle of its promotion. If the promotion fails, the agent
      // stops the server.
      case ObservedServer.Standby s -> !canStillBePromoted(s, primaryEpoch);
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ -> true;
      case ObservedServer.Unresponsive _ -> false;
    };
  }

  /**
   * Whether the standby's agent can still carry out the promotion, rather than refuse it forever.
   */
  private static boolean canStillBePromoted(
      ObservedServer.Standby standby, PrimaryEpoch primaryEpoch) {
    boolean belowChoice = !standby.lineage().holds(standby.end(), primaryEpoch.start());
    boolean wasPromoted = primaryEpoch.start().timeline().isBelow(standby.end().timeline());
    return primaryEpoch.origin() == PrimaryEpoch.Origin.PROMOTED
        && !(standby.settled() && (belowChoice || wasPromoted));
  }
}
