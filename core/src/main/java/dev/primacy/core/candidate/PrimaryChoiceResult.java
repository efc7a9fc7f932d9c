package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.REINSTATE_ON_HIGHEST_TIMELINE;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.UpstreamTags;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The node that may become the next primary, or the reason why none can be chosen yet.
 *
 * <p>The old primary is reinstated if it still runs unchanged and has promised the new epoch. A
 * false suspicion then costs no promotion. Otherwise the best candidate is promoted. An old primary
 * that was restarted as a standby is a candidate like any other.
 */
public record PrimaryChoiceResult(Optional<PrimaryChoice> choice, NoActionReason reason) {

  public static PrimaryChoiceResult of(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> all) {
    List<FailoverCandidate> candidates = notPassedOver(view, begun, all);
    Optional<PrimaryChoice> reinstated =
        promisedPrimary(view, begun).flatMap(old -> reinstate(view, begun, candidates, old));
    return reinstated.isPresent()
        ? new PrimaryChoiceResult(reinstated, NoActionReason.NOTHING_TO_DO)
        : promote(view, begun, candidates, new CandidateProof(view, candidates));
  }

  /** Returns the choice that fence commands would make possible. It is no evidence yet. */
  public static Optional<PrimaryChoice> withHostsOff(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> all) {
    List<FailoverCandidate> candidates = notPassedOver(view, begun, all);
    return promote(view, begun, candidates, new CandidateProof(view, candidates).withHostsOff())
        .choice();
  }

  private static List<FailoverCandidate> notPassedOver(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> all) {
    return all.stream()
        .filter(c -> !UnfollowedPrimary.isPassedOver(view, begun, c.node()))
        .toList();
  }

  /** Returns the old primary if it runs as before and its agent has promised the new epoch. */
  public static Optional<FailoverCandidate> promisedPrimary(
      ClusterView view, ChoosingPrimary begun) {
    return reinstatable(view).stream().flatMap(r -> promised(view, begun, r).stream()).findFirst();
  }

  /**
   * Returns the epochs whose primary may be reinstated, newest first. A reinstated primary keeps
   * its timeline, and positions compare by timeline first. So no higher timeline number may have
   * been assigned since. Otherwise:
   *
   * <ol>
   *   <li>Node b is promoted to timeline 2, and fails before it is confirmed.
   *   <li>Node a is reinstated, and acknowledges more commits on timeline 1.
   *   <li>In the next failover, b is back. It outranks every node that holds these commits.
   * </ol>
   */
  public static List<PrimaryEpoch> reinstatable(ClusterView view) {
    List<PrimaryEpoch> primaryEpochs = view.state().primaryEpochs();
    return primaryEpochs.reversed().stream()
        .filter(r ->
            primaryEpochs.stream().noneMatch(other -> r.timeline().compareTo(other.timeline()) < 0)
                || view.safeguards().isOff(REINSTATE_ON_HIGHEST_TIMELINE))
        .toList();
  }

  private static Optional<FailoverCandidate> promised(
      ClusterView view, ChoosingPrimary begun, PrimaryEpoch primaryEpoch) {
    Optional<AgentReport> report =
        view.report(primaryEpoch.primary())
            .filter(r -> r.obeys(view.state().epoch(), begun.index()))
            .filter(r -> r.memory().goal() instanceof Goal.PromiseOnly)
            .filter(r -> r.memory().isEvidenceFor(primaryEpoch.grant()));
    return report.flatMap(r ->
        r.server() instanceof ObservedServer.Primary p
                && p.lineage().current().equals(primaryEpoch.timeline())
                && !view.isStuck(p)
            ? Optional.of(
                new FailoverCandidate(
                    r.node(),
                    p.end(),
                    p.end(),
                    p.lineage(),
                    p.flushed(),
                    p.marker(),
                    r.memory(),
                    r.facts().fsync(),
                    true,
                    r.facts().failoverSlots().size()))
            : Optional.empty());
  }

  private static Optional<PrimaryChoice> reinstate(
      ClusterView view,
      ChoosingPrimary begun,
      List<FailoverCandidate> candidates,
      FailoverCandidate old) {
    if (!candidates.stream().allMatch(old::holdsAllOf)) {
      return Optional.empty();
    }
    List<FailoverCandidate> all = new ArrayList<>(candidates);
    all.add(old);
    CandidateProof proof = new CandidateProof(view, all);
    Optional<List<FencingEvidence>> fences = proof.fences(Optional.of(old.node()));
    Optional<List<Completeness>> completeness = proof.completeness();
    if (fences.isEmpty() || completeness.isEmpty()) {
      return Optional.empty();
    }
    List<RankedCandidate> ranking = new ArrayList<>();
    ranking.add(new RankedCandidate(old.node(), old.end(), RankedCandidate.Standing.CHOSEN));
    candidates.forEach(
        r -> ranking.add(new RankedCandidate(r.node(), r.end(), RankedCandidate.Standing.BEHIND)));
    return Optional.of(
        choice(
            view,
            begun,
            PrimaryEpoch.Origin.REINSTATED,
            old,
            candidates,
            fences.get(),
            completeness.get(),
            ranking));
  }

  private static PrimaryChoiceResult promote(
      ClusterView view,
      ChoosingPrimary begun,
      List<FailoverCandidate> candidates,
      CandidateProof proof) {
    if (candidates.isEmpty()) {
      return new PrimaryChoiceResult(Optional.empty(), NoActionReason.WAITING_FOR_CANDIDATES);
    }
    Optional<List<FencingEvidence>> fences = proof.fences(Optional.empty());
    Optional<List<Completeness>> completeness = proof.completeness();
    if (fences.isEmpty()) {
      return new PrimaryChoiceResult(
          Optional.empty(),
          proof.isWaitingForLease(Optional.empty())
              ? NoActionReason.WAITING_FOR_LEASE
              : NoActionReason.OLD_PRIMARY_NOT_FENCED);
    }
    if (completeness.isEmpty()) {
      boolean accepted = begun.forced().flatMap(f -> f.accepted()).isPresent();
      return new PrimaryChoiceResult(
          Optional.empty(),
          accepted ? NoActionReason.LOSS_BEYOND_ACCEPTED : NoActionReason.CANDIDATES_INCOMPLETE);
    }
    CandidateRanking ranking = rank(view, begun, candidates);
    if (ranking.best().isEmpty()) {
      return promoteWithoutExcluded(view, begun, candidates, proof);
    }
    PrimaryChoice choice =
        choice(
            view,
            begun,
            PrimaryEpoch.Origin.PROMOTED,
            ranking.best().get(),
            candidates,
            fences.get(),
            completeness.get(),
            ranking.ranking());
    return new PrimaryChoiceResult(Optional.of(choice), NoActionReason.NOTHING_TO_DO);
  }

  /**
   * Leaves out the nodes that are ahead but must not be promoted. The others must prove fence and
   * completeness alone, by a quorum: a loss that the policy or an operator accepts is no reason to
   * discard commits that a running node holds. Those left out cannot follow, and are rewound.
   */
  private static PrimaryChoiceResult promoteWithoutExcluded(
      ClusterView view,
      ChoosingPrimary begun,
      List<FailoverCandidate> candidates,
      CandidateProof proof) {
    List<FailoverCandidate> rest = CandidateRanking.withoutExcludedAhead(view.state(), candidates);
    CandidateRanking ofRest = rank(view, begun, rest);
    Optional<List<FencingEvidence>> fences = proof.among(rest).fences(Optional.empty());
    Optional<List<Completeness>> completeness =
        proof
            .among(rest)
            .completeness()
            .filter(all -> all.stream().allMatch(Completeness.QuorumIntact.class::isInstance));
    if (ofRest.best().isEmpty() || fences.isEmpty() || completeness.isEmpty()) {
      return new PrimaryChoiceResult(
          Optional.empty(), NoActionReason.ONLY_EXCLUDED_NODES_ARE_COMPLETE);
    }
    List<RankedCandidate> ranking = new ArrayList<>(ofRest.ranking());
    candidates.stream()
        .filter(r -> !rest.contains(r))
        .forEach(r ->
            ranking.add(new RankedCandidate(r.node(), r.end(), RankedCandidate.Standing.EXCLUDED)));
    PrimaryChoice choice =
        choice(
            view,
            begun,
            PrimaryEpoch.Origin.PROMOTED,
            ofRest.best().get(),
            rest,
            fences.get(),
            completeness.get(),
            ranking);
    return new PrimaryChoiceResult(Optional.of(choice), NoActionReason.NOTHING_TO_DO);
  }

  private static CandidateRanking rank(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> candidates) {
    return CandidateRanking.of(
        view.state(),
        candidates,
        begun.preferred().or(() -> FailoverDelay.restarting(view, begun)),
        view.safeguards());
  }

  private static PrimaryChoice choice(
      ClusterView view,
      ChoosingPrimary begun,
      PrimaryEpoch.Origin origin,
      FailoverCandidate candidate,
      List<FailoverCandidate> candidates,
      List<FencingEvidence> fences,
      List<Completeness> completeness,
      List<RankedCandidate> ranking) {
    List<NodeId> followers = followers(view, candidate, candidates);
    int own = candidate.end().timeline().number();
    return new PrimaryChoice(
        candidate.node(),
        origin,
        candidate.end(),
        candidate.lineage(),
        fences,
        completeness,
        ranking,
        followers,
        required(view.state(), begun.isPlanned(), followers.size()),
        origin == PrimaryEpoch.Origin.PROMOTED
            ? Math.max(own + 1, TimelineNumbers.next(view))
            : own,
        view.report(candidate.node()).map(r -> r.incarnation().agent()).orElse(0L));
  }

  /**
   * Returns the candidates that are to acknowledge the first commit of the chosen one. Those that
   * should follow another standby do so only if too few of the rest have caught up.
   */
  public static List<NodeId> followers(
      ClusterView view, FailoverCandidate chosen, List<FailoverCandidate> candidates) {
    List<NodeId> able =
        candidates.stream()
            .filter(r -> !r.node().equals(chosen.node()))
            .filter(r -> r.fsync() && mayAcknowledge(view, r.node()) && r.isPrefixOf(chosen))
            .map(FailoverCandidate::node)
            .toList();
    List<NodeId> caughtUp =
        candidates.stream()
            .filter(
                r -> chosen.end().lsn().bytesSince(r.end().lsn()) <= view.times().caughtUpBytes())
            .map(FailoverCandidate::node)
            .toList();
    List<NodeId> all =
        new ZonePromise(view.state()).firstStandbys(chosen.node(), able, caughtUp::contains);
    UpstreamTags tags = new UpstreamTags(view.state().nodes(), chosen.node());
    List<NodeId> untagged = all.stream().filter(node -> tags.choices(node).isEmpty()).toList();
    return untagged.stream().filter(caughtUp::contains).count() >= view.state().policy().required()
        ? untagged
        : all;
  }

  /**
   * Returns how many standbys must acknowledge a commit. This is W, or immediately fewer if the
   * policy allows asynchronous commits. A switchover always keeps W: no node was lost, and the old
   * primary is back in a moment.
   */
  public static int required(ClusterState state, boolean planned, int followers) {
    Policy policy = state.policy();
    if (state.isRestarting()) {
      // A primary that had too few standbys before its restart has no more afterwards.
      return Math.min(
          policy.required(), state.primaryEpochs().getLast().newestRule().rule().required());
    }
    int standbys = state.nodes().size() - 1;
    // A standby in another zone may only be late. That promise ends after the whole fallback time.
    boolean fallsBack =
        policy.otherZone()
            ? new ZonePromise(state).hasFallenBack()
            : policy.fallbackAfter(standbys).isPresent();
    boolean mayDegrade = !planned && (fallsBack || awaitsFirstStandby(state));
    return mayDegrade ? Math.min(policy.required(), followers) : policy.required();
  }

  /**
   * Whether an adopted cluster still commits without a standby. After a restore, the first clone
   * may take hours, and a crash must not stop writes for that long.
   */
  private static boolean awaitsFirstStandby(ClusterState state) {
    return state.adoptedAt() > 0
        && state.primaryEpochs().stream()
            .flatMap(e -> e.rules().stream())
            .allMatch(r -> r.rule().isAsync());
  }

  public static boolean mayAcknowledge(ClusterView view, NodeId node) {
    return view.state().nodes().find(node).filter(n -> n.settings().acknowledge()).isPresent();
  }
}
