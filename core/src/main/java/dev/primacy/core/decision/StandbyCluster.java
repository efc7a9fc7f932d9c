package dev.primacy.core.decision;

import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect.Weight;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Decides for a cluster that follows another site: which node leads, and which is rebuilt. */
public record StandbyCluster(ClusterView view, Following following) {

  public static Optional<StandbyCluster> of(ClusterView view) {
    return view.state().following().map(following -> new StandbyCluster(view, following));
  }

  Optional<ReplicatedCommand> decide() {
    return completeRebuild()
        .or(this::withdrawRebuild)
        .or(this::chooseLeader)
        .or(this::orderRebuild)
        .or(this::endConsent);
  }

  Goal computeGoal(Node node, AgentReport report) {
    if (mayStillBePrimary(report)) {
      return new Goal.Stopped();
    }
    if (node.hasDrillData() && view.state().isInDrill(report.node())) {
      return new Goal.Drill(
          node.rebuild().orElseThrow().order(), following.drill().orElseThrow().port());
    }
    if (node.rebuild().isPresent()) {
      return computeRebuildGoal(node.rebuild().get(), report);
    }
    if (following.leader().equals(Optional.of(report.node()))) {
      return new Goal.FollowSource(view.state().source().hosts(), view.state().source().archive());
    }
    Optional<Goal> goal =
        following
            .leader()
            .flatMap(leader ->
                findStandby(leader)
                    .map(s -> new Goal.FollowStandbyLeader(addressOf(leader), s.lineage())));
    // The leader's server may still send WAL while its agent is silent.
    return goal.orElse(
        report.memory().goal() instanceof Goal.FollowStandbyLeader last
            ? last
            : new Goal.Detached());
  }

  /**
   * Whether the server may still run as primary, and so must be stopped. One that does not answer
   * counts too: it may only be busy, and would take writes while any other goal waits for its
   * answer.
   */
  private static boolean mayStillBePrimary(AgentReport report) {
    return report.memory().goal().mayLeavePrimaryRunning()
        && (report.server() instanceof ObservedServer.Primary
            || report.server() instanceof ObservedServer.Unresponsive);
  }

  /** Returns the nodes that are in service, and run as standbys with this cluster's data. */
  public List<NodeId> listStandbys() {
    return view.state().nodes().ids().stream().filter(id -> findStandby(id).isPresent()).toList();
  }

  private Optional<Standby> findStandby(NodeId id) {
    return findObeyingReport(id).isPresent() && findRebuild(id).isEmpty()
        ? view.runningStandby(id)
        : Optional.empty();
  }

  private Optional<AgentReport> findObeyingReport(NodeId id) {
    return view.findFreshReport(id)
        .filter(r -> r.hasPromised(view.state()) && !view.state().isOutOfService(id));
  }

  private Optional<Node.Rebuild> findRebuild(NodeId id) {
    return view.state().nodes().find(id).flatMap(Node::rebuild);
  }

  private Optional<ObservedSource.Server> findSourcePrimary(NodeId id) {
    return new RebuildPreflight(view, id).findSourcePrimary();
  }

  /** Returns where the node's WAL leaves the history of the source's primary. */
  public Optional<Lsn> findFork(NodeId id) {
    return findStandby(id)
        .flatMap(s -> findSourcePrimary(id).flatMap(primary -> primary.findFork(s)));
  }

  /** Whether the node has diverged, and needs no further consent to discard that WAL. */
  public boolean mayRewind(NodeId id) {
    return findFork(id).isPresent()
        && new RebuildPreflight(view, id).findJustification().isPresent();
  }

  /**
   * Ends the operator's consent to discard diverged WAL, once all present nodes follow the source
   * again. If the source were restored to the same point a second time, the old consent would match
   * that fork, and discard commits that the operator has not seen.
   */
  private Optional<ReplicatedCommand> endConsent() {
    List<NodeId> present = view.state().nodes().ids().stream().filter(id -> !isAway(id)).toList();
    boolean isUsedUp =
        !following.acceptedForks().isEmpty()
            && !present.isEmpty()
            && present.stream()
                .allMatch(id ->
                    hasJustHeardUpstream(id)
                        && findSourcePrimary(id).isPresent()
                        && findFork(id).isEmpty());
    return isUsedUp ? Optional.of(new ReplicatedCommand.FollowSource(List.of())) : Optional.empty();
  }

  /**
   * Whether the node is out of service or has long been silent. The consent ends without it, so it
   * needs a new one if it returns with diverged WAL.
   */
  private boolean isAway(NodeId id) {
    return view.state().isOutOfService(id)
        || (view.hasOperationLasted(view.times().progressTimeout())
            && view.observations(id)
                .findFreshReport(view.now(), view.times().progressTimeout())
                .isEmpty());
  }

  /**
   * Takes an order back if the source has been restored since, to a point before the fork. A
   * rewind, or the clone after a failed one, would remove more than the order's justification
   * covers.
   */
  private Optional<ReplicatedCommand> withdrawRebuild() {
    return view.state().rebuilds().history().stream()
        .filter(
            entry -> findRebuild(entry.node()).filter(r -> r.order() == entry.order()).isPresent())
        .filter(
            entry -> entry.wal().filter(wal -> hasSourceLost(entry.node(), wal.fork())).isPresent())
        .findFirst()
        .map(entry -> new ReplicatedCommand.CompleteRebuild(entry.node()));
  }

  private boolean hasSourceLost(NodeId id, Position shared) {
    // Only the number is compared, because the sites may know the timeline under different IDs.
    int number = shared.timeline().number();

    return findSourcePrimary(id)
        .map(ObservedSource.Server::lineage)
        .filter(history ->
            history.current().number() != number
                && history.branches().stream()
                    .noneMatch(end ->
                        end.timeline().number() == number && !end.lsn().isBefore(shared.lsn())))
        .isPresent();
  }

  private Optional<ReplicatedCommand> completeRebuild() {
    return view.state().nodes().ids().stream()
        .filter(id ->
            findRebuild(id)
                .flatMap(order ->
                    findObeyingReport(id)
                        .filter(r ->
                            r.memory().rebuilt() >= order.order()
                                && (r.server() instanceof Standby
                                    || r.server() instanceof ObservedServer.Absent)))
                .isPresent())
        .findFirst()
        .map(ReplicatedCommand.CompleteRebuild::new);
  }

  private Optional<ReplicatedCommand> chooseLeader() {
    return listStandbys().stream()
        .min(
            compareLeaders()
                .thenComparing(
                    id -> findStandby(id).orElseThrow().end(), Comparator.reverseOrder()))
        .filter(best -> following.leader().stream().allMatch(leader -> shouldReplace(leader, best)))
        .map(best ->
            new ReplicatedCommand.ChooseStandbyLeader(
                best, view.findFreshReport(best).orElseThrow().facts().systemId().orElseThrow()));
  }

  /**
   * Sorts the better leaders first. Only the leader has the logical slots, so it should be the next
   * primary.
   */
  private Comparator<NodeId> compareLeaders() {
    return Comparator.comparing((NodeId id) -> findSourcePrimary(id).isEmpty())
        .thenComparing(id -> findFork(id).isPresent() || isOffNewestHistory(id))
        .thenComparing(view.fitness().compareBy(Weight.CRITICAL))
        .thenComparing(view::isDelayed)
        .thenComparing(view.fitness().compareBy(Weight.SERIOUS))
        .thenComparing(id -> view.state().nodes().find(id).orElseThrow().settings().promotion());
  }

  /**
   * Whether the source has no primary, and the node's WAL has left the newest history there. As
   * standby leader, the node could not fetch the last WAL of a handover.
   */
  private boolean isOffNewestHistory(NodeId id) {
    Standby standby = findStandby(id).orElseThrow();
    return view.findFreshReport(id)
        .flatMap(r -> r.facts().source())
        .filter(source -> source.listPrimaries().isEmpty())
        .flatMap(source ->
            source.servers().stream()
                .max(Comparator.comparing(server -> server.lineage().current())))
        .filter(newest -> !newest.lineage().current().isBelow(standby.end().timeline()))
        .flatMap(newest -> newest.findFork(standby))
        .isPresent();
  }

  private boolean shouldReplace(NodeId leader, NodeId best) {
    if (findFork(best).isPresent() || !view.hasOperationLasted(view.times().responseTimeout())) {
      return false;
    }
    if (findStandby(leader).isPresent()) {
      boolean onlyMissedAnAnswer =
          findSourcePrimary(leader).isEmpty()
              && (hasJustHeardUpstream(leader)
                  || holdsAllSeenBy(leader, best)
                  || reachesPrimarySeenBy(leader, best));
      return (compareLeaders().compare(best, leader) < 0 || isStuckBehind(leader, best))
          && !onlyMissedAnAnswer
          && view.hasOperationLasted(view.times().progressTimeout());
    }
    // A slow leader stays while it passes WAL on. But one whose agent stays silent is replaced,
    // because it could not follow a failover at the source.
    boolean isOnlySlow =
        view.findFreshReport(leader)
            .map(r ->
                r.server() instanceof ObservedServer.Unresponsive && hasJustHeardUpstream(best))
            .orElse(
                !view.observations(leader)
                        .isSilentFor(
                            view.now(),
                            hasJustHeardUpstream(best)
                                ? view.times().progressTimeout()
                                : view.times().failoverDelay())
                    && !view.observations(leader).duplicate());
    return !isOnlySlow;
  }

  /**
   * Whether the leader gets no WAL, while the other node has more. An earlier leader may have
   * advanced the slot at the source, which has then removed WAL that this leader needs.
   */
  private boolean isStuckBehind(NodeId leader, NodeId other) {
    Standby standby = findStandby(leader).orElseThrow();
    return standby.lacksWal() && standby.end().isBefore(findStandby(other).orElseThrow().end());
  }

  /**
   * Whether the leader holds all WAL that the other node has seen on the source's primary. The
   * other node may then only have an answer from before that primary stopped. This is no reason to
   * change the leader: in a handover, a new one would lack the copies of the logical slots.
   */
  private boolean holdsAllSeenBy(NodeId leader, NodeId other) {
    Standby standby = findStandby(leader).orElseThrow();
    return findSourcePrimary(other)
        .filter(primary ->
            primary.findFork(standby).isEmpty() && !primary.end().isAfter(standby.end().lsn()))
        .isPresent();
  }

  /**
   * Whether the leader reaches the server that the other node sees as the source's primary. The
   * agents ask at different moments, so the leader may still know that server as a standby.
   */
  private boolean reachesPrimarySeenBy(NodeId leader, NodeId other) {
    Optional<String> address = findSourcePrimary(other).map(ObservedSource.Server::address);
    return view.findFreshReport(leader).flatMap(r -> r.facts().source()).stream()
        .flatMap(source -> source.servers().stream())
        .anyMatch(server -> !server.primary() && address.equals(Optional.of(server.address())));
  }

  private boolean hasJustHeardUpstream(NodeId id) {
    return findStandby(id)
        .filter(s -> s.receiving() && !s.lacksWal())
        .flatMap(Standby::heardMillisAgo)
        .filter(ago -> ago < view.times().responseTimeout().toMillis())
        .isPresent();
  }

  /**
   * Orders the next rebuild. Until a standby leader follows the source, only one node is rebuilt.
   * So only one copy crosses the sites, and the other nodes could still be promoted.
   */
  private Optional<ReplicatedCommand> orderRebuild() {
    List<NodeId> nodes =
        view.state().nodes().ids().stream()
            .filter(id -> findObeyingReport(id).isPresent())
            .toList();
    boolean awaitsFirst =
        view.state().nodes().ids().stream().anyMatch(this::isBeingRebuilt)
            || listStandbys().stream()
                .anyMatch(id -> findSourcePrimary(id).isPresent() && findFork(id).isEmpty());
    if (findWorkingLeader().isEmpty() && awaitsFirst) {
      return Optional.empty();
    }
    return nodes.stream()
        .filter(id -> findRebuild(id).isEmpty())
        .<ReplicatedCommand>flatMap(id ->
            findRebuildReason(id).flatMap(new RebuildPreflight(view, id)::buildOrder).stream())
        .findFirst();
  }

  /**
   * Whether the node is being rebuilt. That includes a node that replays WAL on its new data, and a
   * node whose agent restarts.
   */
  private boolean isBeingRebuilt(NodeId id) {
    return findRebuild(id).isPresent()
        && !view.state().isInDrill(id)
        && !view.state().isOutOfService(id)
        && !view.observations(id).isSilentFor(view.now(), view.times().busyTimeout());
  }

  private Optional<RebuildReason> findRebuildReason(NodeId id) {
    if (mayRewind(id)) {
      return Optional.of(RebuildReason.DIVERGED);
    }
    return NodeProvisioning.isEmpty(view, id)
        ? chooseCloneSource(id).map(_ -> RebuildReason.NO_DATA)
        : Optional.empty();
  }

  private Optional<NodeId> findWorkingLeader() {
    return following
        .leader()
        .filter(leader -> findStandby(leader).isPresent() && findFork(leader).isEmpty());
  }

  private Optional<String> chooseCloneSource(NodeId id) {
    return findWorkingLeader()
        .map(this::addressOf)
        .or(() -> findSourcePrimary(id).map(ObservedSource.Server::address))
        .or(() -> view.state().source().hosts().isEmpty() ? Optional.of("") : Optional.empty());
  }

  /**
   * Chooses the server to copy for a rebuild that an operator requested. The result is empty while
   * the next standby leader is awaited, so that the copy stays within the site. A leader that gets
   * no WAL may need WAL that the source has removed, and a copy of that leader would need it too.
   */
  private Optional<String> chooseSourceForReinit(NodeId id) {
    Optional<Standby> leader = findWorkingLeader().flatMap(this::findStandby);
    if (findSourcePrimary(id).isEmpty()
        || leader.filter(s -> !s.isDetached() && !s.lacksWal()).isPresent()) {
      return chooseCloneSource(id);
    }
    boolean awaitsLeader =
        leader.isPresent()
            ? !view.hasOperationLasted(view.times().progressTimeout())
            : listStandbys().stream()
                .anyMatch(
                    other -> findSourcePrimary(other).isPresent() && findFork(other).isEmpty());
    return awaitsLeader
        ? Optional.empty()
        : findSourcePrimary(id).map(ObservedSource.Server::address);
  }

  /**
   * Chooses the server from which the node is rebuilt. A rewind needs the source's primary. A
   * rebuild that is under way keeps its server until the agent reports a trouble.
   */
  private Goal computeRebuildGoal(Node.Rebuild order, AgentReport report) {
    Optional<Goal> begun =
        Optional.of(report.memory().goal())
            .filter(
                goal -> goal instanceof Goal.Rebuild rebuild && rebuild.order() == order.order());
    if (begun.isPresent() && !report.facts().isBlockedByTrouble()) {
      return begun.get();
    }
    boolean rewinds = order.reason().isUndoneByRewind();
    Optional<String> source =
        rewinds
            ? findSourcePrimary(report.node()).map(ObservedSource.Server::address)
            : order.reason() == RebuildReason.REQUESTED
                ? chooseSourceForReinit(report.node())
                : chooseCloneSource(report.node());
    CloneOptions options =
        new CloneOptions(
            false,
            false,
            findWorkingLeader().filter(_ -> rewinds).map(this::addressOf).stream().toList());
    return source
        .<Goal>map(from ->
            new Goal.Rebuild(order.order(), from, view.state().lastGrant(), !rewinds, options))
        .or(() -> begun)
        .orElse(order.voidsData() ? new Goal.Stopped() : new Goal.Detached());
  }

  private String addressOf(NodeId id) {
    return view.state().nodes().find(id).orElseThrow().settings().replicationAddress();
  }
}
