package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.UpstreamTags;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.node.ObservedServer.Primary;
import dev.primacy.core.node.ObservedServer.Standby;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Checks whether the observed nodes are one running primary and its standbys. In a managed cluster,
 * it checks the nodes that have joined with their own data.
 *
 * @param discarded the nodes whose data the operator gives up
 */
public record AdoptionPreflight(ClusterView view, List<NodeId> discarded) {
  /** A standby connects under its new name only when it has replayed all its WAL. */
  private static final long MOST_BACKLOG = 16L << 20;

  /** More than the backlog, because the reports of two nodes are not of the same moment. */
  private static final long MOST_LAG = 128L << 20;

  /** Above every grant and log index, which are tokens too. */
  private static final long FIRST_TOKEN = 1L << 60;

  /** What prevents the adoption, apart from single nodes. */
  public enum Obstacle {
    /** The cluster is managed, and so are all its nodes. */
    NOTHING_TO_ADOPT,
    /** The cluster is managed, and is paused or changes its primary. */
    OTHER_OPERATION,
    NO_PRIMARY,
    SEVERAL_PRIMARIES,
    /** See {@link #syncStandbysWithoutAgent}. */
    SYNC_STANDBY_WITHOUT_AGENT,
    /** Commits wait for standbys now, but {@code synchronous.other_zone} allows none of them. */
    NO_STANDBY_IN_OTHER_ZONE
  }

  /** What was found on one node. */
  public enum Finding {
    PRIMARY(true),
    STANDBY(true),
    /** It has no data, and is cloned afterwards. */
    EMPTY(true),
    DISCARDED(true),
    /** Nothing stops its server before its agent returns. */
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
  public List<NodeId> nodes() {
    Stream<NodeId> joining =
        view.observationsByNode().keySet().stream()
            .filter(
                id -> view.observations(id).fresh(view.now(), view.times().silent()).isPresent());
    return Stream.concat(
            Stream.concat(view.state().nodes().ids().stream(), joining)
                .filter(view.state()::isObserved),
            discarded.stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns the nodes that run as primaries and are not discarded. */
  public List<NodeId> primaries() {
    return view.state().isObserved()
        ? view.nodesRunningAsPrimary().stream().filter(id -> !discarded.contains(id)).toList()
        : view.runningPrimary().flatMap(_ -> view.state().primary()).stream().toList();
  }

  /** Returns the primary; empty unless there is exactly one. */
  public Optional<NodeId> primary() {
    List<NodeId> all = primaries();
    return all.size() == 1 ? Optional.of(all.getFirst()) : Optional.empty();
  }

  public Optional<Obstacle> obstacle() {
    ClusterState state = view.state();
    if (!state.isObserved() && nodes().isEmpty()) {
      return Optional.of(Obstacle.NOTHING_TO_ADOPT);
    }
    if (!state.isObserved()
        && (state.isPaused() || !(state.operation() instanceof Operation.Steady))) {
      return Optional.of(Obstacle.OTHER_OPERATION);
    }
    if (systemId().isEmpty()) {
      return Optional.of(primaries().size() > 1 ? Obstacle.SEVERAL_PRIMARIES : Obstacle.NO_PRIMARY);
    }
    if (!syncStandbysWithoutAgent().isEmpty()) {
      return Optional.of(Obstacle.SYNC_STANDBY_WITHOUT_AGENT);
    }
    return state.isObserved()
            && state.policy().otherZone()
            && requiredNow() > 0
            && firstSyncStandbys().isEmpty()
        ? Optional.of(Obstacle.NO_STANDBY_IN_OTHER_ZONE)
        : Optional.empty();
  }

  public Finding finding(NodeId id) {
    if (discarded.contains(id)) {
      if (view.state().nodes().find(id).isEmpty() || !view.state().isObserved(id)) {
        return Finding.NOT_OBSERVED;
      }
      return view.report(id).isPresent() ? Finding.DISCARDED : Finding.DISCARDED_WHILE_SILENT;
    }
    return view.report(id)
        .filter(r -> r.memory().isObserving() && view.state().nodes().find(id).isPresent())
        .map(this::finding)
        .orElse(Finding.AGENT_SILENT);
  }

  private Finding finding(AgentReport report) {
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
      case Standby standby ->
          server().map(primary -> ofStandby(report, standby, primary)).orElse(Finding.STANDBY);
    };
  }

  private Finding ofStandby(AgentReport report, Standby standby, Primary primary) {
    boolean streams = standby.receiving() && !standby.lacksWal();
    // A standby that streams may seem ahead only because its report is newer.
    if (!primary.lineage().contains(standby.end())
        || (!streams && standby.end().lsn().isAfter(primary.flushed()))) {
      return Finding.DIVERGED;
    }
    if (!view.state().isObserved()) {
      return Finding.STANDBY; // no commit waits for it, and it is attached like any other node
    }
    if (!streams) {
      return Finding.NOT_STREAMING;
    }
    if (followsAnotherStandby(standby, primary)) {
      return isTagged(report.node()) ? Finding.STANDBY : Finding.CASCADING;
    }
    boolean isBehind =
        standby.backlog() > MOST_BACKLOG
            || primary.flushed().bytesSince(standby.end().lsn()) > MOST_LAG;
    return isBehind && report.settings().acknowledge() ? Finding.FAR_BEHIND : Finding.STANDBY;
  }

  /** Whether the node's tag names another standby. */
  private boolean isTagged(NodeId id) {
    return primary()
        .filter(primary -> !new UpstreamTags(view.state().nodes(), primary).choices(id).isEmpty())
        .isPresent();
  }

  private boolean followsAnotherStandby(NodeId id) {
    return view.runningStandby(id)
        .flatMap(standby -> server().filter(primary -> followsAnotherStandby(standby, primary)))
        .isPresent();
  }

  private boolean followsAnotherStandby(Standby standby, Primary primary) {
    String name = nameOf(standby);
    String source = standby.upstream().map(ObservedServer.Upstream::address).orElse("");
    return (name.isEmpty() ? primary.walsenders().isEmpty() : primary.walsender(name).isEmpty())
        || nodes().stream()
            .filter(id -> !primaries().contains(id))
            .flatMap(id -> view.report(id).stream())
            .anyMatch(other -> other.settings().replicationAddress().equals(source));
  }

  /** Empty if the standby leaves its name to PostgreSQL. */
  private static String nameOf(Standby standby) {
    return standby.upstream().map(ObservedServer.Upstream::applicationName).orElse("");
  }

  /** Returns the application names of clients that confirm commits now, and no longer would. */
  public List<String> syncStandbysWithoutAgent() {
    if (!view.state().isObserved()) {
      return List.of();
    }
    ForeignStandbyNames rule = presentRule();
    // A star also matches backups and logical consumers, which nobody misses beside a standby.
    boolean anyCounts = rule.lists("*") && with(Finding.STANDBY).isEmpty();
    List<String> names =
        new ArrayList<>(
            server().stream()
                .flatMap(p -> p.walsenders().stream())
                .map(ObservedServer.Walsender::applicationName)
                .filter(name -> anyCounts || rule.lists(name))
                .toList());
    int unnamed = 0;
    for (NodeId id : nodes()) {
      Optional<String> name = view.runningStandby(id).map(AdoptionPreflight::nameOf);
      name.ifPresent(names::remove);
      // A silent node may be that client. It has a finding of its own.
      unnamed += name.map(String::isEmpty).orElse(view.report(id).isEmpty()) ? 1 : 0;
    }
    return names.size() > unnamed ? List.copyOf(names) : List.of();
  }

  /** Returns how many standbys a commit waits for before the adoption. */
  public int requiredNow() {
    return presentRule().required();
  }

  /**
   * Returns the standbys of the first durability rule. Without any, commits wait for none until one
   * has caught up.
   */
  public List<NodeId> firstSyncStandbys() {
    return requiredNow() == 0 || view.state().policy().required() == 0
        ? List.of()
        : with(Finding.STANDBY).stream()
            .filter(
                id -> primary().stream().allMatch(p -> new ZonePromise(view.state()).allows(p, id)))
            .filter(id -> !followsAnotherStandby(id))
            .filter(id ->
                view.report(id)
                    .filter(r -> r.settings().acknowledge() && r.facts().fsync())
                    .isPresent())
            .toList();
  }

  public boolean passes() {
    return obstacle().isEmpty() && nodes().stream().allMatch(id -> finding(id).isSafe());
  }

  /** Whether this very adoption has begun already, so that it needs no further command. */
  public boolean isUnderWay() {
    if (view.state().operation() instanceof Operation.Adopting(var request, _)) {
      return hasPrimaryOf(request)
          && request.discarded().equals(discarded)
          && request.standbys().equals(with(Finding.STANDBY));
    }
    return discarded.isEmpty()
        && !nodes().isEmpty()
        && nodes().stream().allMatch(id -> view.state().adoptionToken(id).isPresent());
  }

  /**
   * Returns the command that begins the adoption, or replaces an earlier one; empty if a check
   * fails.
   */
  public Optional<ReplicatedCommand> command(String requestedBy) {
    if (!passes()) {
      return Optional.empty();
    }
    List<NodeId> replaced =
        view.state().isObserved()
            ? discarded
            : Stream.concat(discarded.stream(), with(Finding.EMPTY).stream()).toList();
    return Optional.of(
        new ReplicatedCommand.BeginAdoption(
            new Adoption(
                primary().orElseThrow(),
                systemId().orElseThrow(),
                server().orElseThrow().lineage().current(),
                unusedToken(),
                with(Finding.STANDBY),
                replaced,
                requestedBy)));
  }

  /** Restored data may carry a token of any cluster, and must not pass for ready. */
  private long unusedToken() {
    return 1
        + facts()
            .mapToLong(facts -> facts.token().orElse(0))
            .reduce(FIRST_TOKEN + view.state().revision(), Math::max);
  }

  /** Whether the agent has prepared its server for the adoption that is under way. */
  public static boolean isReady(ClusterView view, NodeId id) {
    OptionalLong token = view.state().adoptionToken(id);
    return token.isPresent()
        && view.report(id)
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
  public static Optional<ReplicatedCommand> completion(ClusterView view, Adoption request) {
    AdoptionPreflight now = new AdoptionPreflight(view, request.discarded());
    boolean isUnchanged =
        now.obstacle().isEmpty()
            && now.hasPrimaryOf(request)
            && now.with(Finding.STANDBY).containsAll(request.standbys());
    if (!isUnchanged
        || !now.nodes().stream().filter(request::keepsDataOf).allMatch(id -> isReady(view, id))) {
      return Optional.empty();
    }
    List<NodeId> named = now.firstSyncStandbys().stream().filter(request::keepsDataOf).toList();
    return now.server()
        .map(p ->
            new ReplicatedCommand.Adopted(
                p.lineage(), p.flushed(), named, now.with(Finding.EMPTY), now.takenTimeline()));
  }

  /** Like {@link #completion}, for a node that has joined a managed cluster. */
  public static Optional<ReplicatedCommand> completionOfNode(ClusterView view) {
    return view.state().nodes().ids().stream()
        .filter(id -> isReady(view, id) && view.runningPrimary().isPresent())
        .filter(id -> new AdoptionPreflight(view, List.of()).finding(id) == Finding.STANDBY)
        .findFirst()
        .map(ReplicatedCommand.NodeAdopted::new);
  }

  /** Whether the primary is still that of the request. If not, only a new request goes on. */
  public boolean hasPrimaryOf(Adoption request) {
    return primary().equals(Optional.of(request.primary()))
        && systemId().equals(OptionalLong.of(request.systemId()))
        && server().filter(p -> p.lineage().current().equals(request.timeline())).isPresent();
  }

  /** Discarded nodes count too: the archive may hold their timelines. */
  private int takenTimeline() {
    return facts()
        .filter(facts -> facts.systemId().equals(systemId()))
        .mapToInt(facts ->
            Math.max(
                facts.archivedTimeline(),
                facts
                    .server()
                    .newestTimeline()
                    .or(facts::storedTimeline)
                    .map(Timeline::number)
                    .orElse(0)))
        .max()
        .orElse(0);
  }

  private Stream<LocalFacts> facts() {
    return nodes().stream()
        .flatMap(id -> view.observations(id).report().stream())
        .map(heard -> heard.report().facts());
  }

  private List<NodeId> with(Finding wanted) {
    return nodes().stream().filter(id -> finding(id) == wanted).toList();
  }

  private ForeignStandbyNames presentRule() {
    return ForeignStandbyNames.parse(server().map(Primary::standbyNames).orElse(""));
  }

  private OptionalLong systemId() {
    return primary()
        .flatMap(view::report)
        .map(r -> r.facts().systemId())
        .orElse(OptionalLong.empty());
  }

  private Optional<Primary> server() {
    return primary().flatMap(view::report).map(AgentReport::server).map(Primary.class::cast);
  }
}
