package dev.primacy.core.preflight;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.FailoverForecast;
import dev.primacy.core.candidate.MissingWal;
import dev.primacy.core.candidate.OperatorEvidence;
import dev.primacy.core.candidate.UnfollowedPrimary;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Checks made before an operator forces a failover without full evidence that it is safe. They show
 * whether it is possible, what the operator must attest, and what would be lost.
 *
 * @param findings the results of the checks; all must have passed
 * @param fencing how the old primary can be fenced
 * @param gaps the durability rules under which the node may lack acknowledged commits; empty if
 *     nothing would be lost
 * @param lacks how many bytes of the old primary's known WAL the node lacks; empty if unknown, or
 *     if there is no gap
 * @param lacksAtLeast how many bytes it certainly lacks; the failover waits if fewer are accepted
 * @param held where the node's WAL ends, once it has fetched what other nodes hold
 * @param seen the last known end of the old primary's WAL; empty if unknown
 * @param seenMillisAgo milliseconds since the old primary's agent last reported; empty if it never
 *     did
 */
public record ForcedFailoverPreflight(
    NodeId from,
    NodeId to,
    List<Finding> findings,
    Fencing fencing,
    List<Gap> gaps,
    Optional<Long> lacks,
    long lacksAtLeast,
    Optional<Position> held,
    Optional<Position> seen,
    Optional<Long> seenMillisAgo) {

  /** The checks, in the order in which they are made. */
  public enum Check {
    NODE_KNOWN,
    PRIMARY_NOT_HEALTHY,
    NODE_ANSWERS,
    NODE_MAY_BE_PRIMARY,
    NODE_HOLDS_MOST
  }

  /** How the old primary can be fenced. */
  public enum Fencing {
    /** There is evidence that it is fenced, or its own agent answers and can stop it. */
    PROVABLE,
    /** There is no evidence: an operator must attest that it is down. */
    NEEDS_STATEMENT,
    /** It is seen to be alive, and its agent does not answer. No attestation helps. */
    SEEN_ALIVE
  }

  /** The result of one check. */
  public record Finding(Check check, boolean passed, String found) {}

  /**
   * A durability rule under which the node may lack acknowledged commits.
   *
   * @param intactStandbys its standbys that still hold everything they acknowledged
   */
  public record Gap(long epoch, long number, DurabilityRule rule, List<NodeId> intactStandbys) {}

  public ForcedFailoverPreflight {
    findings = List.copyOf(findings);
    gaps = List.copyOf(gaps);
  }

  /**
   * @param to the node that the operator wants to promote
   */
  public static ForcedFailoverPreflight of(ClusterView view, NodeId to) {
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    List<FailoverCandidate> candidates = listCandidates(view, to);
    Optional<FailoverCandidate> node =
        candidates.stream().filter(r -> r.node().equals(to)).findFirst();
    FailoverForecast forecast = FailoverForecast.forNewRequest(view, candidates);
    List<Gap> gaps =
        forecast.findUnprovenRules().stream().map(ForcedFailoverPreflight::toGap).toList();
    Optional<FailoverCandidate> caughtUp =
        node.map(r -> Optional.of(findFurthest(r, candidates)).filter(r::isPrefixOf).orElse(r));
    Optional<MissingWal> shortfall =
        caughtUp.map(r -> MissingWal.of(view, last, r, Optional.empty()));
    List<MissingWal> missing =
        view.runningStandby(to).isEmpty()
            ? List.of()
            : caughtUp.stream()
                .flatMap(r ->
                    forecast.findUnprovenRules().stream()
                        .map(g -> MissingWal.of(view, g.primaryEpoch(), r, Optional.empty())))
                .toList();
    Optional<Long> atLeast = missing.stream().map(MissingWal::atLeast).max(Long::compare);
    return new ForcedFailoverPreflight(
        last.primary(),
        to,
        runChecks(view, to, candidates, node),
        assessFencing(view, last.primary(), forecast),
        gaps,
        missing.stream().allMatch(m -> m.bytes().isPresent()) ? atLeast : Optional.empty(),
        atLeast.orElse(0L),
        caughtUp.map(FailoverCandidate::end),
        shortfall.flatMap(MissingWal::seen),
        view.observations(last.primary()).report().map(h -> view.now().millisSince(h.at())));
  }

  /**
   * Whether the node is the working primary, so that a request has nothing to do. A failed primary
   * may be requested, because it may be the only node with data.
   */
  public static boolean isAlreadyPrimary(ClusterView view, NodeId to) {
    return view.state().operation() instanceof Operation.Steady
        && view.state().primary().equals(Optional.of(to))
        && NoActionReason.forVerdict(view.judgement().verdict()).isPresent();
  }

  /** Returns the loss that the policy allows, so that the operator need not accept it. */
  public Optional<Completeness> findAllowedLoss(ClusterView view) {
    return new FailoverForecast(view, listCandidates(view, to))
        .expectCompleteness().stream()
            .flatMap(List::stream)
            .filter(Completeness.FloorHeld.class::isInstance)
            .findFirst();
  }

  public boolean isPossible() {
    return findings.stream().allMatch(Finding::passed) && fencing != Fencing.SEEN_ALIVE;
  }

  public boolean losesNothing() {
    return gaps.isEmpty();
  }

  /**
   * Returns the candidates to compare. A stopped server counts only if it is the requested node,
   * because it may never start again.
   */
  private static List<FailoverCandidate> listCandidates(ClusterView view, NodeId to) {
    return FailoverCandidate.listPotential(view).stream()
        .filter(r ->
            r.node().equals(to)
                || view.findFreshReport(r.node())
                    .filter(s -> s.server() instanceof ObservedServer.Standby)
                    .isPresent())
        .toList();
  }

  private static Gap toGap(FailoverForecast.Gap gap) {
    return new Gap(
        gap.primaryEpoch().epoch().number(),
        gap.rule().number(),
        gap.rule().rule(),
        gap.intactStandbys());
  }

  private static Fencing assessFencing(
      ClusterView view, NodeId primary, FailoverForecast forecast) {
    // A fence command that has yet to run does not count, because the operator has not asked to
    // switch the host off.
    boolean fenced = forecast.isFencedWithoutHelp();
    if (fenced || view.findFreshReport(primary).filter(r -> !r.server().lacksData()).isPresent()) {
      return Fencing.PROVABLE;
    }
    return OperatorEvidence.isSeenAlive(view, primary)
        ? Fencing.SEEN_ALIVE
        : Fencing.NEEDS_STATEMENT;
  }

  private static List<Finding> runChecks(
      ClusterView view,
      NodeId to,
      List<FailoverCandidate> candidates,
      Optional<FailoverCandidate> node) {
    ClusterState state = view.state();
    List<Finding> found = new ArrayList<>();
    boolean known = state.nodes().find(to).isPresent();
    found.add(new Finding(Check.NODE_KNOWN, known, to + (known ? " is known" : " is unknown")));
    Optional<String> fault =
        view.hasVerdict(Verdict.HEALTHY)
            ? state.primary().flatMap(primary -> describeFault(view, primary))
            : Optional.empty();
    boolean healthy =
        state.primary().isPresent()
            && fault.isEmpty()
            && view.hasVerdict(Verdict.HEALTHY)
            && !UnfollowedPrimary.isSuspected(view);
    found.add(
        new Finding(
            Check.PRIMARY_NOT_HEALTHY,
            !healthy,
            healthy
                ? "the primary is healthy; to replace it without loss: primacy switchover"
                : fault.orElseGet(() -> SwitchoverPreflight.describePrimary(view))));
    found.add(checkNode(view, to, node.isPresent()));
    PromotionPriority promotion =
        state.nodes().find(to).map(n -> n.settings().promotion()).orElse(PromotionPriority.NEUTRAL);
    found.add(
        new Finding(
            Check.NODE_MAY_BE_PRIMARY,
            promotion != PromotionPriority.MUST_NOT,
            SwitchoverPreflight.describePromotion(to, promotion)
                + view.fitness().describeIfUnfit(to).map(words -> "; but " + words).orElse("")));
    node.ifPresent(r -> found.add(checkHoldsMostWal(r, candidates)));
    return found;
  }

  /**
   * Describes a fault of a primary whose verdict is healthy. The managers may keep such a primary,
   * but a switchover could hang on it.
   */
  private static Optional<String> describeFault(ClusterView view, NodeId primary) {
    ClientProbeResult probe = view.fitness().clientProbeOf(primary);
    Optional<String> stalled = describeStalledVolume(view, primary);
    if (stalled.isPresent()) {
      return stalled;
    }
    if (probe.hasFailed()) {
      return Optional.of("a new client of " + primary + " fails: " + probe.error());
    }
    if (view.fitness().speedOf(primary).isSlowWithoutLoad()) {
      return Optional.of(primary + " " + Defect.Kind.SLOW.description());
    }
    return Optional.empty();
  }

  private static Optional<String> describeStalledVolume(ClusterView view, NodeId node) {
    return view.observations(node).volumes().listStalled(view.now(), view.times()).stream()
        .findFirst()
        .map(volume -> "on " + node + ", " + volume.describe());
  }

  private static Finding checkNode(ClusterView view, NodeId to, boolean isCandidate) {
    if (view.hasStalledVolume(to)) {
      return new Finding(
          Check.NODE_ANSWERS,
          false,
          describeStalledVolume(view, to).orElse("a volume of " + to + " has only just recovered")
              + "; a promotion must write there");
    }
    if (isCandidate) {
      return new Finding(Check.NODE_ANSWERS, true, "the agent of " + to + " answers");
    }
    return new Finding(
        Check.NODE_ANSWERS,
        false,
        view.findFreshReport(to)
            .map(report -> explainExclusion(view, report))
            .orElse("the agent of " + to + " does not answer, or has not joined"));
  }

  private static String explainExclusion(ClusterView view, AgentReport report) {
    NodeId node = report.node();
    if (view.state().isOutOfService(node)) {
      return node + " is paused or only observed";
    }
    return switch (report.server()) {
      case ObservedServer.Primary _ -> node + " already runs as a primary";
      case ObservedServer.Unresponsive(String reason, _) ->
          "PostgreSQL on " + node + " does not answer its agent: " + reason;
      case ObservedServer.Unusable(String reason) ->
          "the data of " + node + " are unusable: " + reason;
      case ObservedServer.Absent _ -> node + " has no data";
      case ObservedServer.Standby _, ObservedServer.Down _ ->
          "the data of " + node + " must be rebuilt first";
    };
  }

  private static FailoverCandidate findFurthest(
      FailoverCandidate node, List<FailoverCandidate> candidates) {
    return candidates.stream()
        .max(Comparator.comparing(FailoverCandidate::common))
        .filter(m -> !isEqual(m, node))
        .orElse(node);
  }

  private static Finding checkHoldsMostWal(
      FailoverCandidate node, List<FailoverCandidate> candidates) {
    FailoverCandidate most = findFurthest(node, candidates);
    boolean itself = most.node().equals(node.node());
    if (!itself && node.isPrefixOf(most)) {
      return new Finding(
          Check.NODE_HOLDS_MOST,
          true,
          "%s first fetches the WAL that it lacks from %s".formatted(node.node(), most.node()));
    }
    return new Finding(
        Check.NODE_HOLDS_MOST,
        itself,
        itself
            ? "no node that answers holds more WAL than " + node.node()
            : "%s holds more WAL, up to %s; %s has another history, up to %s"
                .formatted(most.node(), most.common(), node.node(), node.common()));
  }

  private static boolean isEqual(FailoverCandidate one, FailoverCandidate other) {
    return one.common().equals(other.common());
  }
}
