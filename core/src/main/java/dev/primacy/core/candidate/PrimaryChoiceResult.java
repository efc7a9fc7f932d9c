package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.CHOOSE_HIGHEST_POSITION;
import static dev.primacy.core.safeguard.Safeguard.REINSTATE_ON_HIGHEST_TIMELINE;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.UpstreamTags;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The node that may become the next primary, or the reason why none can be chosen yet.
 *
 * <p>The old primary is reinstated if it still runs unchanged and has promised the new epoch. A
 * false suspicion then costs no promotion. Otherwise the best candidate is promoted. An old primary
 * that was restarted as a standby is a candidate like any other.
 *
 * <p>The evidence says that the candidates together hold every acknowledged commit. So only one
 * that holds the most WAL among them may be chosen. If the best candidate lacks WAL, it fetches
 * that from another one first, and then detaches again (decision 0042).
 */
public record PrimaryChoiceResult(
    Optional<PrimaryChoice> choice, NoActionReason reason, Optional<CatchUp> catchUp) {
  /** The node that must fetch WAL before it can be chosen, and the candidate that has it. */
  public record CatchUp(NodeId node, FailoverCandidate source) {}

  private static PrimaryChoiceResult chosen(PrimaryChoice choice) {
    return new PrimaryChoiceResult(
        Optional.of(choice), NoActionReason.NOTHING_TO_DO, Optional.empty());
  }

  private static PrimaryChoiceResult waiting(NoActionReason reason) {
    return new PrimaryChoiceResult(Optional.empty(), reason, Optional.empty());
  }

  private static PrimaryChoiceResult catchingUp(Optional<CatchUp> catchUp) {
    return new PrimaryChoiceResult(Optional.empty(), NoActionReason.CATCHING_UP, catchUp);
  }

  public static PrimaryChoiceResult of(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> all) {
    List<FailoverCandidate> candidates = excludePassedOver(view, begun, all);
    Optional<PrimaryChoice> reinstated =
        findPromisedPrimary(view, begun).flatMap(old -> tryReinstate(view, begun, candidates, old));

    return reinstated
        .map(PrimaryChoiceResult::chosen)
        .orElseGet(() -> promote(view, begun, candidates));
  }

  /** Returns the old primaries whose fence commands would let the failover go on; else none. */
  public static List<NodeId> listPrimariesToSwitchOff(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> all) {
    List<FailoverCandidate> candidates = excludePassedOver(view, begun, all);
    if (candidates.isEmpty() || rank(view, begun, candidates).findBest().isEmpty()) {
      return List.of();
    }

    return new FailoverForecast(view, candidates).listPrimariesToSwitchOff();
  }

  /** Whether the present candidates have enough WAL, a node to promote, and its standbys. */
  public static boolean couldServeOnceFenced(ClusterView view, ChoosingPrimary begun) {
    List<FailoverCandidate> all =
        addCatchingUpCandidates(
            view, begun, excludePassedOver(view, begun, FailoverCandidate.of(view, begun)));
    return !all.isEmpty()
        && new FailoverForecast(view, all).isComplete()
        && rank(view, begun, all)
            .findBest()
            .map(best -> chooseFollowers(view, best, all).size())
            .filter(count -> count >= countRequiredStandbys(view.state(), begun.isPlanned(), count))
            .isPresent();
  }

  private static List<FailoverCandidate> addCatchingUpCandidates(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> detached) {
    return Stream.concat(detached.stream(), FailoverCandidate.listCatchingUp(view, begun).stream())
        .distinct()
        .toList();
  }

  private static List<FailoverCandidate> excludePassedOver(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> all) {
    return all.stream()
        .filter(c -> !UnfollowedPrimary.isPassedOver(view, begun, c.node()))
        .toList();
  }

  /** Returns the old primary if it runs as before and its agent has promised the new epoch. */
  public static Optional<FailoverCandidate> findPromisedPrimary(
      ClusterView view, ChoosingPrimary begun) {
    return listReinstatableEpochs(view).stream()
        .flatMap(r -> findPromisedPrimary(view, begun, r).stream())
        .findFirst();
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
  public static List<PrimaryEpoch> listReinstatableEpochs(ClusterView view) {
    List<PrimaryEpoch> primaryEpochs = view.state().primaryEpochs();
    return primaryEpochs.reversed().stream()
        .filter(r -> r.origin() != PrimaryEpoch.Origin.SOURCE)
        .filter(r ->
            primaryEpochs.stream().noneMatch(other -> r.timeline().compareTo(other.timeline()) < 0)
                || view.safeguards().isOff(REINSTATE_ON_HIGHEST_TIMELINE))
        .toList();
  }

  private static Optional<FailoverCandidate> findPromisedPrimary(
      ClusterView view, ChoosingPrimary begun, PrimaryEpoch primaryEpoch) {
    Optional<AgentReport> report =
        view.findFreshReport(primaryEpoch.primary())
            .filter(r -> r.obeys(view.state().epoch(), begun.index()))
            .filter(r -> r.memory().goal() instanceof Goal.PromiseOnly)
            .filter(r -> r.memory().isEvidenceFor(primaryEpoch.grant()));
    return report.flatMap(r ->
        r.server() instanceof ObservedServer.Primary p
                && p.lineage().current().equals(primaryEpoch.timeline())
                && !view.isStuck(r.node(), p)
            ? Optional.of(
                new FailoverCandidate(
                    r.node(),
                    p.walEnd(),
                    p.walEnd(),
                    p.lineage(),
                    p.flushed(),
                    p.marker(),
                    r.memory(),
                    true,
                    r.facts().failoverSlots().size()))
            : Optional.empty());
  }

  private static Optional<PrimaryChoice> tryReinstate(
      ClusterView view,
      ChoosingPrimary begun,
      List<FailoverCandidate> candidates,
      FailoverCandidate old) {
    if (!candidates.stream().allMatch(old::holdsAllOf)) {
      return Optional.empty();
    }
    List<RankedCandidate> ranking = new ArrayList<>();
    ranking.add(new RankedCandidate(old.node(), old.end(), RankedCandidate.Standing.CHOSEN));
    candidates.forEach(
        r -> ranking.add(new RankedCandidate(r.node(), r.end(), RankedCandidate.Standing.BEHIND)));
    return PromotionProof.prove(view, begun, old)
        .map(proof -> buildChoice(view, begun, old, candidates, proof, ranking));
  }

  private static PrimaryChoiceResult promote(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> detached) {
    List<FailoverCandidate> all = addCatchingUpCandidates(view, begun, detached);
    if (all.isEmpty()) {
      return waiting(NoActionReason.WAITING_FOR_CANDIDATES);
    }
    FailoverForecast forecast = new FailoverForecast(view, all);
    if (!forecast.isFenced()) {
      return waiting(
          forecast.canBeFencedWithoutCommand()
              ? NoActionReason.WAITING_FOR_LEASE
              : NoActionReason.OLD_PRIMARY_NOT_FENCED);
    }
    if (!forecast.isComplete()) {
      boolean accepted = begun.forced().flatMap(f -> f.accepted()).isPresent();
      return waiting(
          accepted ? NoActionReason.LOSS_BEYOND_ACCEPTED : NoActionReason.CANDIDATES_INCOMPLETE);
    }
    return promoteBest(view, begun, detached, all);
  }

  /**
   * Goes down the ranking, to the first node that can be chosen or is catching up. If every
   * catch-up is stalled, the best node keeps trying.
   */
  private static PrimaryChoiceResult promoteBest(
      ClusterView view,
      ChoosingPrimary begun,
      List<FailoverCandidate> detached,
      List<FailoverCandidate> all) {
    CandidateRanking ranking = rank(view, begun, all);
    if (view.safeguards().isOff(CHOOSE_HIGHEST_POSITION)) {
      return choose(
          view,
          begun,
          Collections.min(all, Comparator.comparing(FailoverCandidate::common)),
          detached,
          ranking);
    }
    List<CatchUp> stalled = new ArrayList<>();
    for (FailoverCandidate next : ranking.listPromotable()) {
      Optional<CatchUp> catchUp =
          ranking
              .findWalSourcesFor(next)
              .filter(detached::contains)
              .findFirst()
              .map(source -> new CatchUp(next.node(), source));
      boolean doesWithout =
          !ranking.holdsMostWal(next)
              && mayDoWithout(view, all, ranking, next, catchUp.isPresent());
      boolean hasEnough = ranking.holdsMostWal(next) || doesWithout;
      if (hasEnough && detached.contains(next)) {
        return choose(view, begun, next, excludeAhead(detached, next), ranking);
      }
      Duration limit = hasEnough ? view.times().busyTimeout() : view.times().progressTimeout();
      if ((hasEnough || catchUp.isPresent()) && !isStalled(view, next, limit)) {
        return catchingUp(doesWithout ? Optional.empty() : catchUp);
      }
      if (!doesWithout) {
        catchUp.ifPresent(stalled::add);
      }
    }
    if (stalled.isEmpty() && all.stream().anyMatch(c -> view.hasStalledVolume(c.node()))) {
      return waiting(NoActionReason.WAITING_FOR_CANDIDATES);
    }
    return stalled.isEmpty()
        ? waiting(NoActionReason.ONLY_EXCLUDED_NODES_ARE_COMPLETE)
        : catchingUp(Optional.of(stalled.getFirst()));
  }

  private static boolean isStalled(ClusterView view, FailoverCandidate candidate, Duration limit) {
    return view.progress(candidate.node()).catchUp().isStalledFor(limit, view.state().epoch());
  }

  /** Returns the candidates that may be evidence for the choice of {@code next}. */
  private static List<FailoverCandidate> excludeAhead(
      List<FailoverCandidate> candidates, FailoverCandidate next) {
    return candidates.stream().filter(c -> !next.common().isBefore(c.common())).toList();
  }

  /**
   * Whether {@code next} may be chosen without the WAL of the nodes that are ahead of it. That WAL
   * is discarded, and those nodes are rewound. The remaining candidates alone must prove fencing
   * and completeness.
   *
   * <p>The WAL is discarded soon if that costs nothing: a quorum shows that no commit needs this
   * WAL, and no commit will wait for those nodes. Otherwise discarding it is the last resort.
   */
  private static boolean mayDoWithout(
      ClusterView view,
      List<FailoverCandidate> all,
      CandidateRanking ranking,
      FailoverCandidate next,
      boolean hasSource) {
    if (hasSource && !isStalled(view, next, view.times().responseTimeout())) {
      return false;
    }
    List<FailoverCandidate> rest = excludeAhead(all, next);
    FailoverForecast forecast = new FailoverForecast(view, rest);
    Optional<List<Completeness>> completeness = forecast.expectCompleteness();
    if (!forecast.isFenced() || completeness.isEmpty()) {
      return false;
    }
    boolean staysWritable =
        chooseFollowers(view, next, rest).size() >= view.state().policy().synchronousStandbys()
            || all.stream()
                .noneMatch(c -> !rest.contains(c) && view.canAcknowledgeFor(next.node(), c.node()));
    return (staysWritable
            && completeness.get().stream().allMatch(Completeness.QuorumIntact.class::isInstance))
        || (ranking.listPromotable().stream().noneMatch(ranking::holdsMostWal)
            && (!hasSource || isStalled(view, next, view.times().progressTimeout())));
  }

  /** Waits if the evidence needs a node that has not detached from its catch-up yet. */
  private static PrimaryChoiceResult choose(
      ClusterView view,
      ChoosingPrimary begun,
      FailoverCandidate next,
      List<FailoverCandidate> candidates,
      CandidateRanking ranking) {
    return PromotionProof.prove(view, begun, next)
        .map(proof -> buildChoice(view, begun, next, candidates, proof, ranking.explain(next)))
        .map(PrimaryChoiceResult::chosen)
        .orElseGet(() -> catchingUp(Optional.empty()));
  }

  /** Ranks at least one candidate for this failover. */
  public static CandidateRanking rank(
      ClusterView view, ChoosingPrimary begun, List<FailoverCandidate> candidates) {
    return new CandidateRanking(
        view,
        candidates,
        begun
            .preferred()
            .or(() ->
                FailoverBackoff.findRestartingPrimary(view, begun)
                    .or(() -> findPrimaryStoppedInPause(view))
                    .filter(old ->
                        candidates.stream()
                            .map(FailoverCandidate::node)
                            .filter(view.state().nodes()::mayBePromoted)
                            .noneMatch(node -> view.fitness().isFitter(node, old)))));
  }

  /**
   * Returns the primary if it has not served since a pause. The choice needs its WAL end anyway,
   * and only that node has the rows of unlogged tables.
   */
  public static Optional<NodeId> findPrimaryStoppedInPause(ClusterView view) {
    return Optional.of(view.state().primaryEpochs().getLast())
        .filter(view.state().pauses()::leavesInDoubt)
        .map(last -> last.primary());
  }

  private static PrimaryChoice buildChoice(
      ClusterView view,
      ChoosingPrimary begun,
      FailoverCandidate candidate,
      List<FailoverCandidate> candidates,
      PromotionProof proof,
      List<RankedCandidate> ranking) {
    PrimaryEpoch.Origin origin =
        candidate.runningPrimary() ? PrimaryEpoch.Origin.REINSTATED : PrimaryEpoch.Origin.PROMOTED;
    List<NodeId> followers = chooseFollowers(view, candidate, candidates);
    int own = candidate.end().timeline().number();
    return new PrimaryChoice(
        candidate.node(),
        origin,
        candidate.end(),
        candidate.lineage(),
        proof.fences(),
        proof.completeness(),
        ranking,
        followers,
        countRequiredStandbys(view.state(), begun.isPlanned(), followers.size()),
        origin == PrimaryEpoch.Origin.PROMOTED
            ? Math.max(own + 1, TimelineNumbers.chooseNext(view))
            : own,
        view.findFreshReport(candidate.node()).map(r -> r.incarnation().agent()).orElse(0L));
  }

  /**
   * Returns the candidates that are to acknowledge the first commit of the chosen node. Cascading
   * standbys are included only if too few of the other standbys have caught up. A delayed standby
   * is left out, because it could not connect in time.
   */
  public static List<NodeId> chooseFollowers(
      ClusterView view, FailoverCandidate chosen, List<FailoverCandidate> candidates) {
    List<NodeId> able =
        candidates.stream()
            .filter(r -> !r.node().equals(chosen.node()))
            .filter(r ->
                view.canAcknowledge(r.node()) && !view.isDelayed(r.node()) && r.isPrefixOf(chosen))
            .map(FailoverCandidate::node)
            .toList();
    List<NodeId> caughtUp =
        candidates.stream()
            .filter(r -> view.isCaughtUp(chosen.end().lsn().bytesSince(r.end().lsn())))
            .map(FailoverCandidate::node)
            .toList();
    List<NodeId> all =
        new ZonePromise(view.state()).chooseFirstStandbys(chosen.node(), able, caughtUp::contains);
    UpstreamTags tags = new UpstreamTags(view.state().nodes(), chosen.node());
    List<NodeId> untagged =
        all.stream().filter(node -> tags.listPossibleUpstreams(node).isEmpty()).toList();
    return untagged.stream().filter(caughtUp::contains).count()
            >= view.state().policy().synchronousStandbys()
        ? untagged
        : all;
  }

  /**
   * Returns how many standbys must acknowledge a commit. This is W, or immediately fewer if the
   * policy allows asynchronous commits. A switchover keeps the present W, because it neither loses
   * a standby nor brings a missing one back.
   */
  public static int countRequiredStandbys(ClusterState state, boolean planned, int followers) {
    Policy policy = state.policy();
    if (planned) {
      return Math.min(
          policy.synchronousStandbys(),
          state.primaryEpochs().getLast().newestRule().rule().required());
    }
    // If another zone is promised, its standby may only be late. So W is lowered at once only if
    // the cluster has already fallen back.
    boolean fallsBack =
        policy.otherZone()
            ? new ZonePromise(state).hasFallenBack()
            : state.asyncFallbackDelay().isPresent();
    boolean mayDegrade = fallsBack || awaitsFirstStandby(state);
    return mayDegrade
        ? Math.min(policy.synchronousStandbys(), followers)
        : policy.synchronousStandbys();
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
}
