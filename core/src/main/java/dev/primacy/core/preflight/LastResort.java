package dev.primacy.core.preflight;

import dev.primacy.core.candidate.CandidateRanking;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.StalledCommits;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;

/**
 * What an operator can do to end an outage if no missing host returns. {@code check} prints it, and
 * the simulated operator does it.
 *
 * @param nodes the nodes that the action names
 * @param missing the silent, stopped, hung or paused nodes whose commits the action may lose
 */
public record LastResort(Action action, List<NodeId> nodes, List<NodeId> missing) {
  /** Each action sacrifices something, so the managers never take it themselves. */
  public enum Action {
    ALLOW_ACKNOWLEDGING,
    STAY_IN_ONE_ZONE,
    FALL_BACK,
    ALLOW_PROMOTION,
    FORCE_FAILOVER,
    PROMOTE_OTHER_SITE,
    RESTORE
  }

  /** Returns empty while writes work, or while the managers can end the outage themselves. */
  public static Optional<LastResort> find(ClusterView view, NoActionReason waiting) {
    boolean lacksPrimary =
        EnumSet.of(
                    NoActionReason.NOBODY_COULD_REPLACE_IT,
                    NoActionReason.WAITING_FOR_CANDIDATES,
                    NoActionReason.OLD_PRIMARY_NOT_FENCED,
                    NoActionReason.FENCE_COMMAND_FAILED,
                    NoActionReason.CANDIDATES_INCOMPLETE,
                    NoActionReason.LOSS_BEYOND_ACCEPTED,
                    NoActionReason.ONLY_EXCLUDED_NODES_ARE_COMPLETE,
                    NoActionReason.OLD_PRIMARY_NEEDED_AS_STANDBY)
                .contains(waiting)
            || (waiting == NoActionReason.CATCHING_UP
                && view.state().nodes().ids().stream().anyMatch(id -> isStalled(view, id)));
    return lacksPrimary
            && view.state().hasHadPrimary()
            && view.hasOperationLasted(view.times().progressTimeout())
            && view.suspectedSince().stream()
                .allMatch(at -> view.now().since(at).compareTo(view.times().progressTimeout()) >= 0)
            && view.state().nodes().ids().stream().noneMatch(id -> isExpected(view, id))
        ? findWithoutPrimary(view)
        : StalledCommits.of(view).flatMap(stalled -> findWithoutStandbys(view, stalled));
  }

  /** Returns the advice, with the command to type. */
  public String describe(ClusterId cluster) {
    String advice = describeAction(cluster.name());
    return missing.isEmpty()
        ? advice
        : "first try to bring back %s, which may hold the newest commits; otherwise, %s"
            .formatted(LogLine.joinWithAnd(missing), advice);
  }

  private String describeAction(String cluster) {
    return switch (action) {
      case ALLOW_ACKNOWLEDGING ->
          "to let %s acknowledge commits as a synchronous standby, remove 'acknowledge: false' from its primacy.yaml, then: primacy reload %s"
              .formatted(LogLine.joinWithAnd(nodes), cluster);
      case STAY_IN_ONE_ZONE ->
          DurabilityAdvice.describe(
              "as a last resort, let standbys in the primary's zone count; new commits can then be lost with that zone",
              "set " + cluster + " synchronous.other_zone=false");
      case FALL_BACK -> "as a last resort, " + DurabilityAdvice.describeFallback(cluster);
      case ALLOW_PROMOTION ->
          "to let %s become primary, remove 'promotion: must_not' from primacy.yaml there, then: primacy reload %s"
              .formatted(LogLine.joinWithAnd(nodes), cluster);
      case FORCE_FAILOVER ->
          "see what a forced failover would lose: primacy failover %s --to %s --dry-run"
              .formatted(cluster, LogLine.joinWithAnd(nodes));
      case PROMOTE_OTHER_SITE ->
          "to go on without the commits that only this site had, type at the other site: primacy site promote %s --dry-run"
              .formatted(cluster);
      case RESTORE ->
          "if no volume with data can be mounted, restore a backup and adopt it (guides/restore.md), which loses every commit that is not in the backup or its archive; begin with: primacy release %s --force"
              .formatted(cluster);
    };
  }

  /** Whether the node has only just fallen silent, or is on its way to become a candidate. */
  private static boolean isExpected(ClusterView view, NodeId id) {
    if (view.observations(id).findFreshReport(view.now(), view.times().failoverDelay()).isEmpty()) {
      return !view.observations(id).isSilentFor(view.now(), view.times().progressTimeout());
    }
    boolean isStarting =
        view.state().operation() instanceof Operation.ChoosingPrimary
            && !view.hasOperationLasted(view.times().rebootTimeout())
            && view.findFreshReport(id)
                .filter(r -> !isWithoutData(view, r) && !r.facts().isBlockedByTrouble())
                .isPresent()
            && view.runningStandby(id).filter(s -> s.settled() || s.isCatchingUp()).isEmpty();
    return view.isMemoryExpected(id)
        || ((isStarting || view.progress(id).catchUp().fetching()) && !isStalled(view, id));
  }

  private static boolean isStalled(ClusterView view, NodeId id) {
    return view.progress(id)
        .catchUp()
        .isStalledFor(view.times().progressTimeout(), view.state().epoch());
  }

  private static boolean isWithoutData(ClusterView view, AgentReport report) {
    return report.server() instanceof ObservedServer.Absent
        || view.hasVoidData(report)
        || view.state().isObserved(report.node());
  }

  private static Optional<LastResort> findWithoutPrimary(ClusterView view) {
    Optional<NodeId> best = findStoppedPrimary(view).or(() -> findBestNode(view));
    List<NodeId> missing =
        view.state().nodes().ids().stream()
            .filter(id -> !best.equals(Optional.of(id)))
            .filter(id ->
                view.runningStandby(id).isEmpty()
                    || view.state().isOutOfService(id)
                    || view.hasStalledVolume(id))
            .filter(id -> view.findFreshReport(id).filter(r -> isWithoutData(view, r)).isEmpty())
            .toList();
    if (best.isPresent()) {
      return best.map(node ->
          new LastResort(
              view.state().nodes().mayBePromoted(node)
                  ? Action.FORCE_FAILOVER
                  : Action.ALLOW_PROMOTION,
              List.of(node),
              missing));
    }
    List<AgentReport> heard = view.listFreshReports().toList();
    boolean hasOtherSite =
        new SitePreflight(view)
            .listSourceServers()
            .anyMatch(s -> s.isUsableFor(view.state().systemId()));
    if (heard.isEmpty() || !heard.stream().allMatch(r -> isWithoutData(view, r))) {
      return Optional.empty();
    }
    return Optional.of(
        new LastResort(
            hasOtherSite ? Action.PROMOTE_OTHER_SITE : Action.RESTORE, List.of(), missing));
  }

  /**
   * Returns the primary if it is stopped and could be promoted again. Only a failover restarts it,
   * and a failover to another node would not wait for its WAL.
   */
  private static Optional<NodeId> findStoppedPrimary(ClusterView view) {
    return view.state()
        .primary()
        .flatMap(view::findFreshReport)
        .filter(r -> r.server() instanceof ObservedServer.Down && !r.facts().isBlockedByTrouble())
        .filter(r -> !isWithoutData(view, r))
        .map(AgentReport::node)
        .filter(id -> view.state().nodes().mayBePromoted(id) && !view.state().isOutOfService(id));
  }

  /**
   * Returns the node for a forced failover. It has {@code promotion: must_not} only if no other can
   * get the newest WAL.
   */
  public static Optional<NodeId> findBestNode(ClusterView view) {
    List<FailoverCandidate> all = FailoverCandidate.listPotential(view);
    List<FailoverCandidate> running =
        all.stream().filter(c -> view.runningStandby(c.node()).isPresent()).toList();
    List<FailoverCandidate> compared = running.isEmpty() ? all : running;
    return compared.stream()
        .max(Comparator.comparing(FailoverCandidate::common))
        .map(most ->
            new CandidateRanking(view, compared, Optional.empty())
                .findBest()
                .filter(best -> !isStalled(view, best.node()))
                .orElse(most)
                .node());
  }

  private static Optional<LastResort> findWithoutStandbys(
      ClusterView view, StalledCommits stalled) {
    ZonePromise zones = new ZonePromise(view.state());
    NodeId primary = view.state().primaryEpochs().getLast().primary();
    List<NodeId> running =
        view.state().nodes().ids().stream()
            .filter(id ->
                view.runningStandby(id).isPresent()
                    && !view.isDelayed(id)
                    && zones.allowsNow(primary, id))
            .toList();
    List<NodeId> tagged =
        running.stream()
            .filter(id -> !view.state().nodes().find(id).orElseThrow().settings().acknowledge())
            .toList();
    if (!tagged.isEmpty() && running.size() >= stalled.required()) {
      return Optional.of(new LastResort(Action.ALLOW_ACKNOWLEDGING, tagged, List.of()));
    }
    if (!zones.hasFallenBack() && wouldOwnZoneSuffice(view, primary, stalled)) {
      return of(Action.STAY_IN_ONE_ZONE);
    }
    // A fallback helps only against standbys that are not connected.
    if (stalled.untilAsyncFallback().isEmpty()
        && stalled.missing().stream()
            .allMatch(m -> m.absence() == StalledCommits.Absence.NOT_CONNECTED)) {
      return of(Action.FALL_BACK);
    }
    return Optional.empty();
  }

  /** Whether enough standbys could acknowledge if those in the primary's zone counted too. */
  private static boolean wouldOwnZoneSuffice(
      ClusterView view, NodeId primary, StalledCommits stalled) {
    ZonePromise zones = new ZonePromise(view.state());
    List<NodeId> able =
        view.state().nodes().ids().stream()
            .filter(
                id -> view.runningStandby(id).filter(ObservedServer.Standby::receiving).isPresent())
            .filter(id -> view.canAcknowledge(id) && !view.isDelayed(id))
            .filter(id -> stalled.missing().stream().noneMatch(m -> m.node().equals(id)))
            .toList();
    return able.size() >= stalled.required()
        && able.stream().anyMatch(id -> !zones.allows(primary, id));
  }

  private static Optional<LastResort> of(Action action) {
    return Optional.of(new LastResort(action, List.of(), List.of()));
  }
}
