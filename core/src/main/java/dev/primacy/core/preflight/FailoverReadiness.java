package dev.primacy.core.preflight;

import dev.primacy.core.candidate.CandidateRanking;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.FailoverForecast;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.view.ClusterView;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What would happen if the confirmed primary's host were lost now, up to the first acknowledged
 * commit. It asks the code that decides a real failover for the evidence, the ranking and the new
 * durability rule.
 *
 * @param blocker why writes would not continue without the old primary or an operator
 * @param takeover which nodes would take over; empty with a blocker, or while the primary is not
 *     healthy
 * @param obstacles why a standby could not become primary; those without an entry could
 */
public record FailoverReadiness(
    Optional<Blocker> blocker,
    Optional<ExpectedTakeover> takeover,
    SortedMap<NodeId, Obstacle> obstacles) {

  /** Why writes would not continue by themselves. */
  public enum Blocker {
    PAUSED,
    /** The running standbys lack the evidence for a promotion, or none may be promoted. */
    NO_CANDIDATE,
    /** Commits wait for no standby, and nothing would fence the primary on a silent host. */
    NO_FENCE,
    /** Commits wait for no standby, and a failover could lose more than the policy allows. */
    LOSS_ABOVE_LIMIT,
    /** A standby would be promoted, but too few would be left to acknowledge its commits. */
    TOO_FEW_TO_ACKNOWLEDGE
  }

  /** Why a standby could not become primary now. */
  public enum Obstacle {
    /** No recent report of its agent can be trusted. */
    AGENT_SILENT,
    /** Its data is being replaced. */
    BEING_REBUILT,
    SERVER_NOT_RUNNING,
    /** Its data or WAL volume hangs or refuses writes. */
    VOLUME_HUNG,
    PAUSED,
    /** Its settings forbid that it becomes primary. */
    PROMOTION_FORBIDDEN,
    NOT_STREAMING,
    /** It replays no more WAL, because one of its settings is lower than the primary's. */
    SETTINGS_TOO_LOW,
    /** It may lack acknowledged commits, because no commit waits for it. */
    NOT_SYNC_STANDBY,
    /** The same, but on purpose: it has the tag {@code acknowledge: false} or {@code upstream}. */
    NEVER_SYNC_STANDBY
  }

  public FailoverReadiness {
    obstacles = Collections.unmodifiableSortedMap(new TreeMap<>(obstacles));
  }

  public boolean isPossible() {
    return blocker.isEmpty();
  }

  /** Returns empty while there is no confirmed primary, or while it is being replaced. */
  public static Optional<FailoverReadiness> of(ClusterView view) {
    boolean settled =
        view.state().operation() instanceof Operation.Steady
            || view.state().operation() instanceof Operation.PreparingSwitchover;
    return settled
        ? view.state()
            .primaryEpoch()
            .map(primaryEpoch -> assessWithout(view, primaryEpoch, List.of()))
        : Optional.empty();
  }

  /** What would happen if these nodes were lost together with the primary. */
  static FailoverReadiness assessWithout(
      ClusterView view, PrimaryEpoch primaryEpoch, List<NodeId> lost) {
    TreeMap<NodeId, Obstacle> obstacles = new TreeMap<>();
    view.state().nodes().ids().stream()
        .filter(node -> !node.equals(primaryEpoch.primary()))
        .forEach(node ->
            findObstacle(view, primaryEpoch, node).ifPresent(found -> obstacles.put(node, found)));
    List<FailoverCandidate> standbys =
        FailoverCandidate.listPotential(view).stream()
            .filter(c -> !c.node().equals(primaryEpoch.primary()) && !lost.contains(c.node()))
            .filter(c -> isStandby(view.findFreshReport(c.node())))
            .toList();
    if (view.state().isPaused()) {
      return blocked(Blocker.PAUSED, obstacles);
    }
    Optional<Blocker> whileAsync = findAsyncBlocker(view, primaryEpoch, standbys);
    if (whileAsync.isPresent()) {
      return blocked(whileAsync.get(), obstacles);
    }
    return areEnoughStandbys(view, standbys)
        ? choose(view, equalizeWalEnds(view, standbys), obstacles)
        : blocked(Blocker.NO_CANDIDATE, obstacles);
  }

  private static FailoverReadiness choose(
      ClusterView view, List<FailoverCandidate> standbys, SortedMap<NodeId, Obstacle> obstacles) {
    Optional<FailoverCandidate> best =
        new CandidateRanking(view, standbys, Optional.empty()).findBest();
    if (best.isEmpty()) {
      return blocked(Blocker.NO_CANDIDATE, obstacles);
    }
    ExpectedTakeover takeover = ExpectedTakeover.ofFailover(view, best.get(), standbys);
    return takeover.followers().size() < takeover.required()
            && !new ZonePromise(view.state()).mayFallBack()
        ? blocked(Blocker.TOO_FEW_TO_ACKNOWLEDGE, obstacles)
        : new FailoverReadiness(
            Optional.empty(),
            view.hasVerdict(Verdict.HEALTHY) ? Optional.of(takeover) : Optional.empty(),
            obstacles);
  }

  private static FailoverReadiness blocked(Blocker blocker, SortedMap<NodeId, Obstacle> obstacles) {
    return new FailoverReadiness(Optional.of(blocker), Optional.empty(), obstacles);
  }

  /**
   * Gives all standbys that keep up the same end of WAL. Their agents report at different moments,
   * so under load the newest report would always win.
   */
  private static List<FailoverCandidate> equalizeWalEnds(
      ClusterView view, List<FailoverCandidate> standbys) {
    FailoverCandidate furthest =
        Collections.max(
            standbys,
            Comparator.comparing(FailoverCandidate::common)
                .thenComparing(c -> keepsUp(view, c.node())));
    return standbys.stream()
        .map(c -> keepsUp(view, c.node()) ? c.withWalEndOf(furthest) : c)
        .toList();
  }

  /** Whether the standby streams, and has received about as much WAL as any other. */
  public static boolean keepsUp(ClusterView view, NodeId id) {
    if (view.runningPrimary().isEmpty()) {
      return view.runningStandby(id).filter(ObservedServer.Standby::receiving).isPresent();
    }
    if (view.isCascading(id)) {
      return view.isUsualLag(view.progress(id).primaryEnd().bytesSince(view.progress(id).end()));
    }
    return findWalsender(view, id)
        .filter(own ->
            view.state().nodes().ids().stream()
                .flatMap(other -> findWalsender(view, other).stream())
                .allMatch(w -> view.isUsualLag(w.flushed().bytesSince(own.flushed()))))
        .isPresent();
  }

  private static Optional<Walsender> findWalsender(ClusterView view, NodeId id) {
    return view.state().nodes().grantOf(id).flatMap(view::findStreamingWalsender);
  }

  private static Optional<Blocker> findAsyncBlocker(
      ClusterView view, PrimaryEpoch primaryEpoch, List<FailoverCandidate> standbys) {
    if (!primaryEpoch.mayBeAsync() || !mayOneBePromoted(view, standbys)) {
      return Optional.empty();
    }
    // The primary's agent is lost with its host, so it cannot confirm that the server is down.
    if (!primaryEpoch.isBoundByLease() && !view.hostFences().hasCommand(primaryEpoch.primary())) {
      return Optional.of(Blocker.NO_FENCE);
    }
    return new FailoverForecast(view, standbys)
            .findUnprovenRules().stream().anyMatch(gap -> gap.rule().floor().isPresent())
        ? Optional.of(Blocker.LOSS_ABOVE_LIMIT)
        : Optional.empty();
  }

  private static boolean areEnoughStandbys(ClusterView view, List<FailoverCandidate> standbys) {
    FailoverForecast forecast = new FailoverForecast(view, standbys);
    // No number of standbys fences a primary that acknowledges commits alone. A fence command or
    // the expiry of its lease does, but only after it has failed. So the fence is assumed here.
    boolean fences =
        view.state().primaryEpoch().filter(PrimaryEpoch::mayBeAsync).isPresent()
            || forecast.canBeFenced();
    return fences && forecast.isComplete() && mayOneBePromoted(view, standbys);
  }

  /** Whether settings and volumes allow that one of the candidates becomes primary. */
  public static boolean mayOneBePromoted(ClusterView view, List<FailoverCandidate> candidates) {
    return candidates.stream()
        .anyMatch(
            c -> view.state().nodes().mayBePromoted(c.node()) && !view.hasStalledVolume(c.node()));
  }

  /** Returns an obstacle that does not depend on the primary. */
  public static Optional<Obstacle> findNodeObstacle(ClusterView view, NodeId id) {
    Node node = view.state().nodes().find(id).orElseThrow();
    Optional<AgentReport> report = view.findFreshReport(id);
    if (view.state().pauses().isNodePaused(id)) {
      return Optional.of(Obstacle.PAUSED);
    }
    if (view.hasStalledVolume(id)) {
      return Optional.of(Obstacle.VOLUME_HUNG);
    }
    if (report.isEmpty()) {
      return Optional.of(Obstacle.AGENT_SILENT);
    }
    if (!isStandby(report)) {
      return Optional.of(
          node.rebuild().isPresent() ? Obstacle.BEING_REBUILT : Obstacle.SERVER_NOT_RUNNING);
    }
    if (!view.state().nodes().mayBePromoted(id)) {
      return Optional.of(Obstacle.PROMOTION_FORBIDDEN);
    }
    return Optional.empty();
  }

  private static Optional<Obstacle> findObstacle(
      ClusterView view, PrimaryEpoch primaryEpoch, NodeId id) {
    Optional<Obstacle> ofNode = findNodeObstacle(view, id);
    if (ofNode.isPresent()) {
      return ofNode;
    }
    if (findWalsender(view, id).isEmpty()
        && !view.isCascading(id)
        && view.runningPrimary().isPresent()) {
      return Optional.of(Obstacle.NOT_STREAMING);
    }
    if (!StandbySettingsCheck.findTooLowSettings(view, id).isEmpty()) {
      return Optional.of(Obstacle.SETTINGS_TOO_LOW);
    }
    // A standby that only its zone keeps out of the rule can be promoted.
    return primaryEpoch.newestRule().rule().isAsync()
            || primaryEpoch.newestRule().rule().includes(id)
            || new ZonePromise(view.state()).excludesForZone(primaryEpoch.primary(), id)
        ? Optional.empty()
        : Optional.of(
            view.canAcknowledge(id) && !view.state().hasUpstreamTag(id)
                ? Obstacle.NOT_SYNC_STANDBY
                : Obstacle.NEVER_SYNC_STANDBY);
  }

  private static boolean isStandby(Optional<AgentReport> report) {
    return report.filter(r -> r.server() instanceof ObservedServer.Standby).isPresent();
  }
}
