package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Handover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect.Weight;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks the requests that change the role of a site, and builds their commands (decision 0049).
 */
public record SitePreflight(ClusterView view) {
  /**
   * How many epochs and timeline numbers a promotion skips, because the source may still use them
   * without this site's knowledge.
   */
  private static final int LEFT_FREE = 10;

  /** What prevents a request. */
  public enum Obstacle {
    PAUSED,
    /** The cluster is only observed, or has no data yet. */
    NOT_MANAGED,
    NOT_A_STANDBY_CLUSTER,
    /** No running node has data and may be promoted. */
    NO_CANDIDATE,
    /** No agent has asked the source's hosts yet. */
    SOURCE_NOT_ASKED,
    SOURCE_TAKES_WRITES,
    /** A server of the source runs, but refuses the agents. So its role is unknown. */
    SOURCE_REFUSES,
    /** Standbys of the source answer. Its primary may only stall, or be replaced in a moment. */
    SOURCE_HAS_STANDBYS,
    /**
     * A server of the source starts, recovers or stops. It may hold commits that this site lacks.
     */
    SOURCE_STARTING,
    /** The standby leader still checks the archive for newer WAL, or replays it. */
    ARCHIVE_REPLAY_PENDING,
    /** The archive has a later timeline, which only an operator may let this site follow. */
    ARCHIVE_HAS_LATER_TIMELINE,
    /** The archive has a later timeline of the source, which this site cannot follow. */
    ARCHIVE_DIVERGED,
    /** This site was replaced, and lacks the commits of its successor. */
    REPLACED,
    /**
     * The handover names another site, or an earlier period in which this site was a standby
     * cluster.
     */
    HANDOVER_NOT_VALID,
    /** No node holds the WAL of the handover yet. */
    LACKS_WAL,
    SOURCE_HAS_NO_PRIMARY,
    SOURCE_HAS_SEVERAL_PRIMARIES,
    OTHER_SYSTEM_ID
  }

  /** The answer to a request. */
  public sealed interface Result {
    record Passed(ReplicatedCommand command) implements Result {}

    record Refused(Obstacle obstacle) implements Result {}
  }

  /**
   * Returns this site's handover, once its agents have saved it. Otherwise managers could recover
   * the record from an agent that lacks the handover, and would choose a primary again.
   */
  public Optional<Handover> findHandover() {
    List<AgentReport> reports =
        view.listFreshReports().filter(r -> !view.state().isOutOfService(r.node())).toList();
    return view.state()
        .following()
        .flatMap(Operation.Following::handover)
        .filter(
            _ -> !reports.isEmpty() && reports.stream().allMatch(r -> r.hasPromised(view.state())));
  }

  /** Checks the second half of a planned move. */
  public Result checkTakeover(Handover handover) {
    Optional<Obstacle> obstacle = findPromotionObstacle();
    if (obstacle.isPresent()) {
      return new Result.Refused(obstacle.get());
    }
    if (view.state().following().orElseThrow().id() != handover.successor()) {
      return new Result.Refused(Obstacle.HANDOVER_NOT_VALID);
    }
    // A primary on a later timeline means that an operator has promoted the stopped site again. A
    // primary on the same timeline does not count, because the answer may predate the stop.
    if (listSourceServers()
        .anyMatch(server ->
            handover.lineage().current().isBelow(server.lineage().current()) && server.primary())) {
      return new Result.Refused(Obstacle.SOURCE_TAKES_WRITES);
    }
    if (isTakenBack(handover)) {
      return new Result.Refused(Obstacle.HANDOVER_NOT_VALID);
    }
    return listStandbys()
        .filter(s ->
            s.end()
                .equals(
                    new Position(
                        handover.lineage().withIdsOf(s.lineage()).current(), handover.end())))
        .findFirst()
        .map(holder -> promote(holder, handover.epoch().number(), handover.lastTimeline(), true))
        .orElse(new Result.Refused(Obstacle.LACKS_WAL));
  }

  /**
   * Whether some history has a promotion at the end of the handover, so that the move was taken
   * back. The other checks miss that: this site keeps its ID, and a stalled node's WAL may still
   * end there.
   */
  private boolean isTakenBack(Handover handover) {
    return Stream.concat(
            listStandbys().map(Standby::lineage),
            listSourceServers().map(ObservedSource.Server::lineage))
        .anyMatch(seen ->
            seen.withIdsOf(handover.lineage())
                .branches()
                .contains(new Position(handover.lineage().current(), handover.end())));
  }

  /** Checks a promotion without a handover. {@code force} allows it beside a source that runs. */
  public Result checkPromotion(boolean force) {
    if (new OtherSite(view).preventsWrites()) {
      return checkTakingBack(force);
    }
    Optional<Obstacle> obstacle =
        findPromotionObstacle().or(() -> findSignOfWrites().filter(_ -> !force));
    if (obstacle.isPresent()) {
      return new Result.Refused(obstacle.get());
    }
    Standby furthest = findFurthestStandby().orElseThrow();
    if (!force && lacksHandedOverWal(furthest)) {
      return new Result.Refused(Obstacle.LACKS_WAL);
    }
    if (!force && listSourceServers().findAny().isPresent()) {
      return new Result.Refused(Obstacle.SOURCE_HAS_STANDBYS);
    }
    if (!force && !listStartingHosts().isEmpty()) {
      return new Result.Refused(Obstacle.SOURCE_STARTING);
    }
    Optional<Obstacle> ofArchive = findArchiveObstacle();
    if (!force && ofArchive.isPresent()) {
      return new Result.Refused(ofArchive.get());
    }
    // This site's own epoch and timeline numbers count too, because a source that took over from
    // this site has continued from them.
    long epoch =
        listStandbys()
            .mapToLong(s -> s.marker().number())
            .reduce(view.state().epoch().number(), Math::max);
    int timeline =
        listSourceServers()
            .mapToInt(server -> server.lineage().current().number())
            .reduce(
                Math.max(furthest.end().timeline().number(), view.state().timelines().last()),
                Math::max);
    return promote(furthest, epoch + LEFT_FREE, timeline + LEFT_FREE, false);
  }

  /**
   * Returns what in the archive prevents a promotion. An archive that does not answer is no
   * obstacle, because it may have been lost with the source.
   */
  private Optional<Obstacle> findArchiveObstacle() {
    return switch (findArchiveState()) {
      case CHECKING, NEWER_WAL -> Optional.of(Obstacle.ARCHIVE_REPLAY_PENDING);
      case LATER_TIMELINE ->
          Optional.of(
              view.state().source().archive()
                  ? Obstacle.ARCHIVE_REPLAY_PENDING
                  : Obstacle.ARCHIVE_HAS_LATER_TIMELINE);
      case DIVERGED -> Optional.of(Obstacle.ARCHIVE_DIVERGED);
      case NOTHING_NEWER, NO_ANSWER -> Optional.empty();
    };
  }

  /**
   * Returns what the standby leader has found in the archive. While the standby leader is silent, a
   * configured archive counts as still being checked.
   */
  public ObservedSource.Archive findArchiveState() {
    boolean hasArchive =
        view.state().configuration().postgres().backup().restoreCommand().isPresent();
    return view.state()
        .standbyLeader()
        .flatMap(view::findFreshReport)
        .flatMap(report -> report.facts().source())
        .map(ObservedSource::archive)
        .orElse(
            hasArchive ? ObservedSource.Archive.CHECKING : ObservedSource.Archive.NOTHING_NEWER);
  }

  private Result checkTakingBack(boolean force) {
    ClusterState state = view.state();
    if (state.isPaused() || !force) {
      return new Result.Refused(state.isPaused() ? Obstacle.PAUSED : Obstacle.REPLACED);
    }
    int timeline =
        listSourceServers()
            .mapToInt(server -> server.lineage().current().number())
            .reduce(
                Math.max(state.timelines().last(), state.sitePromotions().other().number()),
                Math::max);
    return new Result.Passed(
        new ReplicatedCommand.TakeWritesBack(view.nextEpoch(), timeline + LEFT_FREE));
  }

  /**
   * Whether the standby lacks WAL that this site has handed over. That happens if an operator takes
   * a move back while the node with the last commits is still starting.
   */
  private boolean lacksHandedOverWal(Standby standby) {
    return view.state()
        .following()
        .flatMap(Operation.Following::handover)
        .filter(own -> standby.end().isBefore(new Position(own.lineage().current(), own.end())))
        .isPresent();
  }

  /** Checks whether this site can discard its own WAL, and follow the source. */
  public Result checkFollowing() {
    ClusterState state = view.state();
    if (state.isPaused()) {
      return new Result.Refused(Obstacle.PAUSED);
    }
    if (!state.isManaged()) {
      return new Result.Refused(Obstacle.NOT_MANAGED);
    }
    return findSourceObstacle()
        .<Result>map(Result.Refused::new)
        .orElseGet(() ->
            new Result.Passed(
                new ReplicatedCommand.FollowSource(listForks(listSourcePrimaries().getFirst()))));
  }

  /** Returns where the history of this site's last primary leaves that of the source. */
  public Optional<Position> findOwnFork(Lineage source) {
    Lineage own = view.state().primaryEpochs().getLast().writtenLineage();
    return source.withIdsOf(own).findDivergenceFrom(own);
  }

  /**
   * Whether an operator has promoted this site since its history left the source's. Timeline
   * numbers do not tell: a site that returns takes a number above those in a shared archive.
   */
  boolean hasReplaced(Lineage source) {
    Lineage own = view.state().primaryEpochs().getLast().writtenLineage();
    int shared =
        findOwnFork(source).map(fork -> fork.timeline().number()).orElse(Integer.MAX_VALUE);
    return view.state().history().stream()
        .filter(operation -> operation.hasProblem(OperationProblem.Kind.SITE_PROMOTED))
        .flatMap(operation -> operation.choice().stream())
        .anyMatch(choice ->
            choice.timeline() > shared && !own.listSkippedNumbers().contains(choice.timeline()));
  }

  /** Whether this site has handed the writes over, and has seen no WAL of its successor since. */
  public boolean hasOpenHandover() {
    return view.state()
        .following()
        .flatMap(Operation.Following::handover)
        .filter(own ->
            listStandbys().noneMatch(s -> own.lineage().current().isBelow(s.end().timeline())))
        .isPresent();
  }

  /** Whether the next primary could commit at once, with those standbys that meet the condition. */
  public boolean hasStandbysToCommit(Predicate<NodeId> isReady) {
    return hasStandbysToCommit(listCandidates().stream().filter(isReady));
  }

  /**
   * Whether the next primary could commit with all running standbys and the node of a drill. A
   * promotion rewinds that node.
   */
  public boolean hasStandbysToCommitAfterDrill() {
    return hasStandbysToCommit(
        Stream.concat(
            listCandidates().stream(), view.state().drill().map(SiteDrill::node).stream()));
  }

  private boolean hasStandbysToCommit(Stream<NodeId> standbys) {
    ClusterState state = view.state();
    NodeId next = findNextPrimary().orElseThrow();
    long ready =
        standbys.filter(id -> view.canAcknowledgeFor(next, id) && !view.isDelayed(id)).count();
    return ready >= state.policy().synchronousStandbys()
        || (state.asyncFallbackDelay().isPresent() && ready == state.nodes().size() - 1);
  }

  /** Returns the ID of the site to which this one hands the writes over, or has done so. */
  public OptionalLong findSuccessor() {
    Operation operation = view.state().operation();
    if (operation instanceof Operation.PreparingSwitchover preparing) {
      return preparing.request().successor();
    }
    if (operation instanceof Operation.StoppingPrimary stopping) {
      return stopping.request().successor();
    }
    return view.state().following().flatMap(Operation.Following::handover).stream()
        .mapToLong(Handover::successor)
        .findFirst();
  }

  /** Returns why the source has no primary that this site could follow. */
  public Optional<Obstacle> findSourceObstacle() {
    List<ObservedSource.Server> primaries = listSourcePrimaries();
    if (primaries.isEmpty()) {
      return findSignOfWrites().or(() -> Optional.of(Obstacle.SOURCE_HAS_NO_PRIMARY));
    }
    if (primaries.stream().map(ObservedSource.Server::address).distinct().count() > 1) {
      return Optional.of(Obstacle.SOURCE_HAS_SEVERAL_PRIMARIES);
    }
    long theirs = primaries.getFirst().systemId();
    return view.state().systemId().orElse(theirs) == theirs
        ? Optional.empty()
        : Optional.of(Obstacle.OTHER_SYSTEM_ID);
  }

  /**
   * Returns where this site's histories leave the source's. The log knows those of stopped nodes.
   */
  private List<Lsn> listForks(ObservedSource.Server source) {
    Stream<Lsn> logged =
        view.state().primaryEpochs().stream()
            .map(PrimaryEpoch::writtenLineage)
            .flatMap(own -> source.lineage().withIdsOf(own).findDivergenceFrom(own).stream())
            .map(Position::lsn);
    Stream<Lsn> seen =
        view.state().nodes().ids().stream()
            .flatMap(id -> view.runningStandby(id).flatMap(source::findFork).stream());
    Stream<Lsn> accepted =
        view.state().following().stream().flatMap(following -> following.acceptedForks().stream());
    return Stream.concat(accepted, Stream.concat(logged, seen)).distinct().sorted().toList();
  }

  /** Returns why no promotion can begin, whatever the source does. */
  public Optional<Obstacle> findPromotionObstacle() {
    if (!view.state().isStandbyCluster()) {
      return Optional.of(Obstacle.NOT_A_STANDBY_CLUSTER);
    }
    if (view.state().isPaused()) {
      return Optional.of(Obstacle.PAUSED);
    }
    return findNextPrimary().isEmpty() || view.state().systemId().isEmpty()
        ? Optional.of(Obstacle.NO_CANDIDATE)
        : Optional.empty();
  }

  private Optional<Obstacle> findSignOfWrites() {
    if (listSources().findAny().isEmpty() && !view.state().source().hosts().isEmpty()) {
      return Optional.of(Obstacle.SOURCE_NOT_ASKED);
    }
    if (!listSourcePrimaries().isEmpty()) {
      return Optional.of(Obstacle.SOURCE_TAKES_WRITES);
    }
    return listSources()
        .flatMap(source -> source.refusals().stream())
        .findAny()
        .map(_ -> Obstacle.SOURCE_REFUSES);
  }

  /** Returns the node that a promotion prefers. It fetches any WAL that another node has. */
  public Optional<NodeId> findNextPrimary() {
    return listCandidates().stream()
        .filter(view.state().nodes()::mayBePromoted)
        .min(
            view.fitness()
                .compareBy(Weight.CRITICAL)
                .thenComparing(view::isDelayed)
                .thenComparing(view.fitness().compareBy(Weight.SERIOUS))
                .thenComparing(
                    id -> view.state().nodes().find(id).orElseThrow().settings().promotion())
                .thenComparing(id -> !view.state().standbyLeader().equals(Optional.of(id)))
                .thenComparing(view.fitness().compareBy(Weight.MINOR)));
  }

  /**
   * Returns the standby with the most WAL. Nodes that have diverged from the standby leader rank
   * last, because they still wait for a rewind.
   */
  private Optional<Standby> findFurthestStandby() {
    Optional<Standby> leader = view.state().standbyLeader().flatMap(view::runningStandby);
    return listStandbys()
        .max(
            Comparator.comparing((Standby s) ->
                    leader.filter(l -> s.lineage().holds(s.end(), l.end())).isPresent())
                .thenComparing(Standby::end));
  }

  /**
   * Builds the command that promotes this site. The new epoch must be above all epochs of the
   * source, because an epoch marker counts as evidence.
   */
  private Result promote(Standby holder, long takenEpoch, int takenTimeline, boolean handedOver) {
    Epoch epoch = new Epoch(Math.max(takenEpoch, view.state().epoch().number())).next();
    return new Result.Passed(
        new ReplicatedCommand.PromoteSite(
            epoch,
            findNextPrimary().orElseThrow(),
            holder.lineage(),
            holder.end().lsn(),
            takenTimeline,
            handedOver,
            !handedOver && !listSourcePrimaries().isEmpty()));
  }

  /**
   * Returns the running standbys that count for a promotion. Nodes that await a rebuild are
   * included only if no other node may be promoted. The source may have failed before their rebuild
   * began.
   */
  private List<NodeId> listCandidates() {
    ClusterState state = view.state();
    List<NodeId> running =
        view.listFreshReports()
            .filter(r ->
                state.isStandbyCluster() && r.hasPromised(state) && r.server() instanceof Standby)
            .filter(r -> !state.isOutOfService(r.node()) && !view.hasVoidData(r))
            .map(AgentReport::node)
            .toList();
    List<NodeId> staying =
        running.stream()
            .filter(id -> state.nodes().find(id).flatMap(Node::rebuild).isEmpty())
            .toList();
    return staying.stream().anyMatch(state.nodes()::mayBePromoted) ? staying : running;
  }

  private Stream<Standby> listStandbys() {
    return listCandidates().stream().flatMap(id -> view.runningStandby(id).stream());
  }

  /** Returns each primary once for each agent that reaches it. */
  public List<ObservedSource.Server> listSourcePrimaries() {
    return listSourceServers().filter(ObservedSource.Server::primary).toList();
  }

  public Stream<ObservedSource.Server> listSourceServers() {
    return listSources()
        .flatMap(source -> source.servers().stream())
        .filter(server -> view.state().source().hosts().contains(server.address()));
  }

  /** Returns the source's hosts whose servers start, recover or stop. */
  public List<String> listStartingHosts() {
    return view.state().source().hosts().stream()
        .filter(host -> listSources().anyMatch(source -> source.starting().contains(host)))
        .toList();
  }

  public Stream<ObservedSource> listSources() {
    return view.listFreshReports().flatMap(r -> r.facts().source().stream());
  }
}
