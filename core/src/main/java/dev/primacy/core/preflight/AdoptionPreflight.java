package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.UpstreamTags;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Checks whether the observed nodes are one running primary and its standbys. In a managed cluster,
 * it checks the nodes that have joined with their own data. In a standby cluster, the standby
 * leader takes the place of the primary.
 *
 * @param discarded the nodes whose data the operator discards
 */
public record AdoptionPreflight(ClusterView view, List<NodeId> discarded) {
  // A standby may lag by the larger of these two limits. Both exceed the usual lag, because two
  // nodes' reports differ in age.
  private static final long MAX_LAG_BYTES = 128L << 20;
  private static final long MAX_LAG_SECONDS = 2;

  /** The tokens of adoptions begin above every grant and log index, which also serve as tokens. */
  private static final long FIRST_TOKEN = 1L << 60;

  /** What prevents the adoption, apart from single nodes. */
  public enum Obstacle {
    /** The cluster is managed, and so are all its nodes. */
    NOTHING_TO_ADOPT,
    /** The cluster is managed, and is paused or changes its primary. */
    OTHER_OPERATION,
    NO_PRIMARY,
    SEVERAL_PRIMARIES,
    /** See {@link #listSyncStandbysWithoutAgent}. */
    SYNC_STANDBY_WITHOUT_AGENT,
    /** Commits wait for standbys now, but {@code synchronous.other_zone} allows none of them. */
    NO_STANDBY_IN_OTHER_ZONE,
    /** No running node gets WAL from the source. */
    NO_STANDBY_LEADER,
    /** The agents find no primary at the source that lets them in, or several. */
    NO_SOURCE_PRIMARY,
    SOURCE_HAS_OTHER_SYSTEM_ID,
    /** Every node holds WAL that the source's primary lacks. */
    SOURCE_DIVERGED,
    /** The source's commits would wait for this site. */
    SOURCE_COUNTS_ANY_STANDBY
  }

  /** What was found on one node. */
  public enum Finding {
    PRIMARY(true),
    STANDBY(true),
    /** It has no data, and is cloned afterwards. */
    EMPTY(true),
    DISCARDED(true),
    /**
     * It is discarded, but its agent is silent. Nothing stops its server before the agent returns.
     */
    DISCARDED_WHILE_SILENT(true),
    /** It is to be discarded, but is unknown or already managed. */
    NOT_OBSERVED(false),
    /** Its agent does not answer, or has not accepted the order to observe yet. */
    AGENT_SILENT(false),
    SERVER_SILENT(false),
    STOPPED(false),
    UNUSABLE(false),
    /** It runs as a primary beside that of a managed cluster. */
    OTHER_PRIMARY(false),
    OTHER_SYSTEM_ID(false),
    DIVERGED(false),
    NOT_STREAMING(false),
    /** It streams from another server than the primary, and has no tag that says so. */
    CASCADING(false),
    FAR_BEHIND(false);

    private final boolean safe;

    Finding(boolean safe) {
      this.safe = safe;
    }

    public boolean isSafe() {
      return safe;
    }
  }

  public AdoptionPreflight {
    discarded = discarded.stream().distinct().sorted().toList();
  }

  /** Returns the nodes that the request concerns, in order of name. */
  public List<NodeId> listNodes() {
    Stream<NodeId> joining =
        view.observationsByNode().keySet().stream()
            .filter(id ->
                view.observations(id)
                    .findFreshReport(view.now(), view.times().failoverDelay())
                    .isPresent());
    return Stream.concat(
            Stream.concat(view.state().nodes().ids().stream(), joining)
                .filter(view.state()::isObserved),
            discarded.stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns the nodes that run as primaries and are not discarded. */
  public List<NodeId> listPrimaries() {
    return view.state().isObserved()
        ? view.listNodesRunningAsPrimary().stream().filter(id -> !discarded.contains(id)).toList()
        : view.runningPrimary().flatMap(_ -> view.state().primary()).stream().toList();
  }

  /**
   * Whether the nodes are to follow another site. A configured source does not prove that, because
   * a site that takes writes may name a source too.
   */
  public boolean isStandbyCluster() {
    ClusterState state = view.state();
    return state.isStandbyCluster()
        || (state.isObserved() && state.source().isConfigured() && hasOnlyStandbys());
  }

  /** Whether no primary runs, and some standby waits for WAL from another server than the nodes. */
  public boolean hasOnlyStandbys() {
    return listPrimaries().isEmpty() && !listOutsideUpstreams().isEmpty();
  }

  /** Returns where standbys get WAL from, apart from the nodes. */
  public List<ObservedServer.Upstream> listOutsideUpstreams() {
    List<String> own =
        view.state().nodes().byId().values().stream()
            .flatMap(
                node -> Stream.of(node.settings().address(), node.settings().replicationAddress()))
            .toList();
    return listKeptStandbys()
        .flatMap(id -> view.runningStandby(id).flatMap(Standby::upstream).stream())
        .filter(upstream -> !own.contains(upstream.address()))
        .toList();
  }

  private Stream<NodeId> listKeptStandbys() {
    return listNodes().stream()
        .filter(id -> !discarded.contains(id) && view.runningStandby(id).isPresent());
  }

  /** Returns the primary, if there is exactly one; in a standby cluster, the standby leader. */
  public Optional<NodeId> findOnlyPrimary() {
    if (view.state().isStandbyCluster()) {
      return view.state().standbyLeader().filter(id -> view.runningStandby(id).isPresent());
    }
    if (isStandbyCluster()) {
      return view.listNodesFollowingSource().stream()
          .filter(id -> !discarded.contains(id))
          .findFirst();
    }

    List<NodeId> all = listPrimaries();
    return all.size() == 1 ? Optional.of(all.getFirst()) : Optional.empty();
  }

  public Optional<Obstacle> findObstacle() {
    ClusterState state = view.state();
    if (!state.isObserved() && listNodes().isEmpty()) {
      return Optional.of(Obstacle.NOTHING_TO_ADOPT);
    }
    if (!state.isObserved() && (state.isPaused() || !state.isSettled())) {
      return Optional.of(Obstacle.OTHER_OPERATION);
    }
    if (isStandbyCluster()) {
      return findSourceObstacle()
          .or(() ->
              systemId().isEmpty() ? Optional.of(Obstacle.NO_STANDBY_LEADER) : Optional.empty());
    }
    if (systemId().isEmpty()) {
      return Optional.of(
          listPrimaries().size() > 1 ? Obstacle.SEVERAL_PRIMARIES : Obstacle.NO_PRIMARY);
    }
    if (!listSyncStandbysWithoutAgent().isEmpty()) {
      return Optional.of(Obstacle.SYNC_STANDBY_WITHOUT_AGENT);
    }
    return state.isObserved()
            && state.policy().otherZone()
            && countCurrentlyRequiredStandbys() > 0
            && chooseFirstSyncStandbys().isEmpty()
        ? Optional.of(Obstacle.NO_STANDBY_IN_OTHER_ZONE)
        : Optional.empty();
  }

  /**
   * Checks the source of an observed standby cluster. Without these checks, the adoption could end
   * a stream that works, or lead to a rewind.
   */
  private Optional<Obstacle> findSourceObstacle() {
    if (!view.state().isObserved() || view.state().source().hosts().isEmpty()) {
      return Optional.empty();
    }
    if (findSourcePrimary().isEmpty()) {
      return Optional.of(Obstacle.NO_SOURCE_PRIMARY);
    }
    ObservedSource.Server source = findSourcePrimary().orElseThrow();
    OptionalLong theirs = OptionalLong.of(source.systemId());
    if (systemId().isPresent()
        ? !systemId().equals(theirs)
        : listFacts().noneMatch(facts -> facts.systemId().equals(theirs))) {
      return Optional.of(Obstacle.SOURCE_HAS_OTHER_SYSTEM_ID);
    }
    if (listKeptStandbys()
        .flatMap(id -> view.runningStandby(id).stream())
        .allMatch(this::hasLeftSource)) {
      return Optional.of(Obstacle.SOURCE_DIVERGED);
    }
    return source.countsAnyStandby()
        ? Optional.of(Obstacle.SOURCE_COUNTS_ANY_STANDBY)
        : Optional.empty();
  }

  /**
   * Returns the source as the standby leader's agent finds it. Without a standby leader, the agent
   * of the first standby that is kept is used.
   */
  public Optional<ObservedSource> findSource() {
    return findOnlyPrimary()
        .or(() -> listKeptStandbys().findFirst())
        .flatMap(view::findFreshReport)
        .flatMap(r -> r.facts().source());
  }

  private Optional<ObservedSource.Server> findSourcePrimary() {
    return findSource().flatMap(ObservedSource::findOnlyPrimary);
  }

  private boolean hasLeftSource(Standby standby) {
    return findSourcePrimary().flatMap(source -> source.findFork(standby)).isPresent();
  }

  public Finding checkNode(NodeId id) {
    if (discarded.contains(id)) {
      if (view.state().nodes().find(id).isEmpty() || !view.state().isObserved(id)) {
        return Finding.NOT_OBSERVED;
      }
      return view.findFreshReport(id).isPresent()
          ? Finding.DISCARDED
          : Finding.DISCARDED_WHILE_SILENT;
    }
    return view.findFreshReport(id)
        .filter(r -> r.memory().isObserving() && view.state().nodes().find(id).isPresent())
        .map(this::checkReport)
        .orElse(Finding.AGENT_SILENT);
  }

  private Finding checkReport(AgentReport report) {
    OptionalLong own = report.facts().systemId();
    if (own.isPresent() && systemId().isPresent() && !own.equals(systemId())) {
      return Finding.OTHER_SYSTEM_ID;
    }
    return switch (report.server()) {
      case ObservedServer.Absent _, ObservedServer.Unusable _ ->
          report.isEmpty() ? Finding.EMPTY : Finding.UNUSABLE;
      case ObservedServer.Down _ -> Finding.STOPPED;
      case ObservedServer.Unresponsive _ -> Finding.SERVER_SILENT;
      case Primary _ -> view.state().isObserved() ? Finding.PRIMARY : Finding.OTHER_PRIMARY;
      case Standby standby when isStandbyCluster() -> checkInStandbyCluster(standby);
      case Standby standby ->
          findPrimaryServer()
              .map(primary -> checkStandby(report, standby, primary))
              .orElse(Finding.STANDBY);
    };
  }

  /**
   * Checks a node of a standby cluster. No commit waits for such a node, so it may lag, and may
   * stream from any server.
   */
  private Finding checkInStandbyCluster(Standby standby) {
    Optional<Standby> leader = findOnlyPrimary().flatMap(view::runningStandby);
    if (leader.isEmpty() || findSourceObstacle().isPresent()) {
      // The problem is reported once, as an obstacle, and not again for each node.
      return Finding.STANDBY;
    }
    if (hasLeftSource(standby)
        || !leader.get().lineage().withIdsOf(standby.lineage()).contains(standby.end())
        || (!standby.getsWal() && standby.end().lsn().isAfter(leader.get().end().lsn()))) {
      return Finding.DIVERGED;
    }
    return standby.getsWal() || !view.state().isObserved()
        ? Finding.STANDBY
        : Finding.NOT_STREAMING;
  }

  private Finding checkStandby(AgentReport report, Standby standby, Primary primary) {
    boolean streams = standby.receiving() && !standby.lacksWal();
    // A standby that streams may seem ahead only because its report is newer.
    if (!primary.lineage().contains(standby.end())
        || (!streams && standby.end().lsn().isAfter(primary.flushed()))) {
      return Finding.DIVERGED;
    }
    if (!streams) {
      // This also applies to a node that joins a managed cluster: it must catch up before its agent
      // attaches it.
      return Finding.NOT_STREAMING;
    }
    if (!view.state().isObserved()) {
      // In a managed cluster, the lag does not matter. No commit waits for the joining node, and it
      // is attached like any other node.
      return Finding.STANDBY;
    }
    if (followsAnotherStandby(standby, primary)) {
      return isTagged(report.node()) ? Finding.STANDBY : Finding.CASCADING;
    }
    long lag = primary.flushed().bytesSince(standby.end().lsn());
    // Unreplayed WAL counts as lag too, because a standby connects under its new application name
    // only when it has replayed all its WAL.
    boolean isBehind =
        !view.isUsualLagOf(report.node(), standby.unreplayedBytes())
            || lag
                > Math.max(
                    MAX_LAG_BYTES,
                    MAX_LAG_SECONDS * view.progress(report.node()).rate().bytesPerSecond());
    return isBehind && report.settings().acknowledge() ? Finding.FAR_BEHIND : Finding.STANDBY;
  }

  /** Whether the node's tag names another standby. */
  private boolean isTagged(NodeId id) {
    return findOnlyPrimary()
        .filter(primary ->
            !new UpstreamTags(view.state().nodes(), primary).listPossibleUpstreams(id).isEmpty())
        .isPresent();
  }

  private boolean followsAnotherStandby(NodeId id) {
    return view.runningStandby(id)
        .flatMap(standby ->
            findPrimaryServer().filter(primary -> followsAnotherStandby(standby, primary)))
        .isPresent();
  }

  private boolean followsAnotherStandby(Standby standby, Primary primary) {
    String name = applicationNameOf(standby);
    String source = standby.upstream().map(ObservedServer.Upstream::address).orElse("");
    return (name.isEmpty() ? primary.walsenders().isEmpty() : primary.findWalsender(name).isEmpty())
        || listNodes().stream()
            .filter(id -> !listPrimaries().contains(id))
            .flatMap(id -> view.findFreshReport(id).stream())
            .anyMatch(other -> other.settings().replicationAddress().equals(source));
  }

  /** Empty if the standby leaves its name to PostgreSQL. */
  private static String applicationNameOf(Standby standby) {
    return standby.upstream().map(ObservedServer.Upstream::applicationName).orElse("");
  }

  /** Returns the application names of clients that confirm commits now, and no longer would. */
  public List<String> listSyncStandbysWithoutAgent() {
    if (!view.state().isObserved()) {
      return List.of();
    }
    ForeignStandbyNames rule = parseCurrentRule();
    // A "*" in synchronous_standby_names also matches backups and logical consumers. They are
    // listed only if no standby is adopted, because a standby makes them unnecessary.
    boolean anyCounts = rule.contains("*") && listNodesWith(Finding.STANDBY).isEmpty();
    List<String> names =
        new ArrayList<>(
            findPrimaryServer().stream()
                .flatMap(p -> p.walsenders().stream())
                .map(ObservedServer.Walsender::applicationName)
                .filter(name -> anyCounts || rule.contains(name))
                .toList());
    int unnamed = 0;
    for (NodeId id : listNodes()) {
      Optional<String> name = view.runningStandby(id).map(AdoptionPreflight::applicationNameOf);
      name.ifPresent(names::remove);
      // A node whose agent is silent may be one of the remaining clients. Such a node gets a
      // finding of its own.
      unnamed += name.map(String::isEmpty).orElse(view.findFreshReport(id).isEmpty()) ? 1 : 0;
    }
    return names.size() > unnamed ? List.copyOf(names) : List.of();
  }

  /** Returns how many standbys a commit waits for before the adoption. */
  public int countCurrentlyRequiredStandbys() {
    return parseCurrentRule().required();
  }

  /**
   * Returns the standbys of the first durability rule. Without any, commits wait for none until one
   * has caught up.
   */
  public List<NodeId> chooseFirstSyncStandbys() {
    return countCurrentlyRequiredStandbys() == 0 || view.state().policy().synchronousStandbys() == 0
        ? List.of()
        : listNodesWith(Finding.STANDBY).stream()
            .filter(id ->
                findOnlyPrimary().stream()
                    .allMatch(p -> new ZonePromise(view.state()).allows(p, id)))
            .filter(id -> !followsAnotherStandby(id))
            .filter(id ->
                view.findFreshReport(id)
                    .filter(r -> r.settings().acknowledge() && r.facts().fsync())
                    .isPresent())
            .toList();
  }

  public boolean passes() {
    return findObstacle().isEmpty() && listNodes().stream().allMatch(id -> checkNode(id).isSafe());
  }

  /** Whether this very adoption has begun already, so that it needs no further command. */
  public boolean isUnderWay() {
    if (view.state().operation() instanceof Operation.Adopting(var request, _)) {
      return hasPrimaryOf(request)
          && request.discarded().equals(discarded)
          && request.standbys().equals(listFollowers());
    }
    return discarded.isEmpty()
        && !listNodes().isEmpty()
        && listNodes().stream().allMatch(id -> view.state().adoptionToken(id).isPresent());
  }

  /**
   * Returns the command that begins the adoption, or replaces an earlier one; empty if a check
   * fails.
   */
  public Optional<ReplicatedCommand> buildCommand(String requestedBy) {
    if (!passes()) {
      return Optional.empty();
    }
    List<NodeId> replaced =
        view.state().isObserved()
            ? discarded
            : Stream.concat(discarded.stream(), listNodesWith(Finding.EMPTY).stream()).toList();
    return Optional.of(
        new ReplicatedCommand.BeginAdoption(
            new Adoption(
                findOnlyPrimary().orElseThrow(),
                systemId().orElseThrow(),
                findLineage().orElseThrow().current(),
                chooseUnusedToken(),
                listFollowers(),
                replaced,
                requestedBy,
                isStandbyCluster())));
  }

  /**
   * Returns a token above all that the nodes report. Restored data may carry a token of any
   * cluster, and must not be mistaken for data that are ready.
   */
  private long chooseUnusedToken() {
    return 1
        + listFacts()
            .mapToLong(facts -> facts.token().orElse(0))
            .reduce(FIRST_TOKEN + view.state().revision(), Math::max);
  }

  /** Whether the agent has prepared its server for the adoption that is under way. */
  public static boolean isReady(ClusterView view, NodeId id) {
    OptionalLong token = view.state().adoptionToken(id);
    return token.isPresent()
        && view.findFreshReport(id)
            .filter(r ->
                r.memory().goal() instanceof Goal.Adopt
                    && r.memory().token() == token.getAsLong()
                    && r.facts().token().equals(token))
            .isPresent();
  }

  /**
   * Returns the second step of an adoption, once all nodes are ready and still are what the
   * operator saw.
   */
  public static Optional<ReplicatedCommand> buildCompletionCommand(
      ClusterView view, Adoption request) {
    AdoptionPreflight now = new AdoptionPreflight(view, request.discarded());
    boolean isUnchanged =
        now.findObstacle().isEmpty()
            && now.hasPrimaryOf(request)
            && now.checkNode(request.primary()).isSafe()
            && now.listNodesWith(Finding.STANDBY).containsAll(request.standbys());
    if (!isUnchanged
        || !now.listNodes().stream()
            .filter(request::keepsDataOf)
            .allMatch(id -> isReady(view, id))) {
      return Optional.empty();
    }
    List<NodeId> named =
        now.chooseFirstSyncStandbys().stream().filter(request::keepsDataOf).toList();
    return now.findLineage()
        .map(lineage ->
            new ReplicatedCommand.Adopted(
                lineage,
                now.findPrimaryServer().map(Primary::flushed).orElse(Lsn.ZERO),
                named,
                now.listNodesWith(Finding.EMPTY),
                now.findHighestTimeline()));
  }

  /** Like {@link #buildCompletionCommand}, for a node that has joined a managed cluster. */
  public static Optional<ReplicatedCommand> buildNodeCompletionCommand(ClusterView view) {
    AdoptionPreflight now = new AdoptionPreflight(view, List.of());
    return view.state().nodes().ids().stream()
        .filter(id -> isReady(view, id) && now.findOnlyPrimary().isPresent())
        .filter(id -> now.checkNode(id) == Finding.STANDBY)
        .findFirst()
        .map(ReplicatedCommand.NodeAdopted::new);
  }

  /**
   * Whether the primary is still the one that the request names. If not, the adoption continues
   * only after a new request.
   */
  public boolean hasPrimaryOf(Adoption request) {
    return findOnlyPrimary().equals(Optional.of(request.primary()))
        && systemId().equals(OptionalLong.of(request.systemId()))
        && isStandbyCluster() == request.standbyCluster()
        && (isStandbyCluster()
            || findLineage().map(Lineage::current).equals(Optional.of(request.timeline())));
  }

  /**
   * Returns the highest known timeline number. Discarded nodes count too, because the archive may
   * hold their timelines.
   */
  private int findHighestTimeline() {
    return listFacts()
        .filter(facts -> facts.systemId().equals(systemId()))
        .mapToInt(facts ->
            Math.max(
                facts.wal().archivedTimeline(),
                facts
                    .server()
                    .newestTimeline()
                    .or(facts.wal()::storedTimeline)
                    .map(Timeline::number)
                    .orElse(0)))
        .max()
        .orElse(0);
  }

  private Stream<LocalFacts> listFacts() {
    return listNodes().stream()
        .flatMap(id -> view.observations(id).report().stream())
        .map(heard -> heard.report().facts());
  }

  private List<NodeId> listNodesWith(Finding wanted) {
    return listNodes().stream().filter(id -> checkNode(id) == wanted).toList();
  }

  private ForeignStandbyNames parseCurrentRule() {
    return ForeignStandbyNames.parse(findPrimaryServer().map(Primary::standbyNames).orElse(""));
  }

  private OptionalLong systemId() {
    return findOnlyPrimary()
        .flatMap(view::findFreshReport)
        .map(r -> r.facts().systemId())
        .orElse(OptionalLong.empty());
  }

  private Optional<Primary> findPrimaryServer() {
    return findOnlyPrimary()
        .flatMap(view::findFreshReport)
        .map(AgentReport::server)
        .filter(Primary.class::isInstance)
        .map(Primary.class::cast);
  }

  private Optional<Lineage> findLineage() {
    return findPrimaryServer()
        .map(Primary::lineage)
        .or(() -> findOnlyPrimary().flatMap(view::runningStandby).map(Standby::lineage));
  }

  private List<NodeId> listFollowers() {
    return listNodesWith(Finding.STANDBY).stream()
        .filter(id -> !findOnlyPrimary().equals(Optional.of(id)))
        .toList();
  }
}
