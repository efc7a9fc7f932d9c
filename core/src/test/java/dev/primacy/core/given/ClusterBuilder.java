package dev.primacy.core.given;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.UsedTimelines;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule.Floor;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Builds a cluster, and what one manager sees of it. Only real commands change its record. By
 * default the cluster is steady, all nodes are healthy, and each standby is in the durability rule.
 */
public final class ClusterBuilder {

  private boolean keepsTimelineIds;
  private ClusterState state;
  private final ObservationFixtures observationsByNode = new ObservationFixtures();
  private final ViewBuilder view = new ViewBuilder();

  private ClusterBuilder(Policy policy) {
    state = ClusterState.create(new ClusterId("orders"), policy, 1);
  }

  /** Creates a cluster that requires one acknowledgement per commit and has no nodes yet. */
  private long chosenProcess = 1;

  public static ClusterBuilder aCluster() {
    return aCluster(Policy.QUORUM);
  }

  public static ClusterBuilder aCluster(Policy policy) {
    return new ClusterBuilder(policy);
  }

  /** Makes this node the primary of epoch 1, at 1:100. */
  public ClusterBuilder withPrimary(String name) {
    withNode(name, PrimaryBuilder.aPrimary().marker(1).build());
    apply(new ReplicatedCommand.Bootstrap(Texts.node(name)));
    return apply(new ReplicatedCommand.Bootstrapped(FactsBuilder.SYSTEM_ID)).loaded(100);
  }

  /** Adds a standby that streams, holds all WAL, and is in the active durability rule. */
  public ClusterBuilder withStandby(String name) {
    String primary = state.primaryEpochs().getLast().primary().name();
    withNode(name, StandbyBuilder.aStandby().build());
    grantSyncStandby(name);
    sees(
        name,
        StandbyBuilder.aStandby()
            .streamingFrom(address(primary), grant(name).applicationName())
            .build());
    if (state.policy().synchronousStandbys() > 0) {
      TreeSet<SyncStandbyGrant> all =
          new TreeSet<>(state.primaryEpochs().getLast().newestRule().rule().syncStandbys());
      all.add(grant(name));
      apply(
          new ReplicatedCommand.ChangeRule(
              DurabilityRule.anyOf(state.policy().synchronousStandbys(), all)));
      activate();
    } else if (state.isLeased(Texts.node(primary))) {
      // The same rule again shows that the primary has heard of the node.
      var floor = state.primaryEpochs().getLast().newestRule().floor();
      pendingRule(0, "");
      apply(new ReplicatedCommand.ActivateRule(state.revision(), floor));
    }
    return primary(p -> p.walsender(grant(name).applicationName(), 100)).loaded(100);
  }

  /** Adds a registered node that has no grant and reports this server. */
  public ClusterBuilder withNode(String name, ObservedServer server) {
    apply(new ReplicatedCommand.Register(Texts.node(name), NodeSettings.forAddress(address(name))));
    observationsByNode.add(name, server);
    return this;
  }

  /** Adds a node that reports this server and that the log does not know. */
  public ClusterBuilder withUnregisteredNode(String name, ObservedServer server) {
    observationsByNode.add(name, server);
    return this;
  }

  /** Changes the settings that the node reports, but not those in the log. */
  public ClusterBuilder says(String name, NodeSettings settings) {
    observationsByNode.settings(name, settings);
    return this;
  }

  public ClusterBuilder settings(String name, UnaryOperator<NodeSettings> change) {
    NodeSettings settings =
        change.apply(state.nodes().find(Texts.node(name)).orElseThrow().settings());
    observationsByNode.settings(name, settings);
    return apply(new ReplicatedCommand.UpdateSettings(Texts.node(name), settings));
  }

  public ClusterBuilder promotion(String name, PromotionPriority promotion) {
    return settings(
        name,
        s ->
            new NodeSettings(
                s.address(),
                s.replicationAddress(),
                s.acknowledge(),
                s.reads(),
                s.upstream(),
                s.cloneSource(),
                promotion,
                s.zone()));
  }

  /** Puts the nodes into these zones, in order of name. A dash stands for no zone. */
  public ClusterBuilder inZones(String zones) {
    List<String> each = Texts.words(zones);
    List<NodeId> ids = state.nodes().ids();
    for (int i = 0; i < ids.size(); i++) {
      String zone = each.get(i).replace("-", "");
      settings(
          ids.get(i).name(),
          s ->
              new NodeSettings(
                  s.address(),
                  s.replicationAddress(),
                  s.acknowledge(),
                  s.reads(),
                  s.upstream(),
                  s.cloneSource(),
                  s.promotion(),
                  zone));
    }
    return this;
  }

  public ClusterBuilder neverAcknowledges(String name) {
    return settings(
        name,
        s ->
            new NodeSettings(
                s.address(),
                s.replicationAddress(),
                false,
                s.reads(),
                s.upstream(),
                s.cloneSource(),
                s.promotion(),
                s.zone()));
  }

  public ClusterBuilder policy(Policy changed) {
    return apply(
        new ReplicatedCommand.ChangeConfiguration(changed, state.configuration().postgres()));
  }

  public ClusterBuilder grantSyncStandby(String name) {
    return apply(new ReplicatedCommand.GrantSyncStandby(Texts.node(name)));
  }

  /** Logs a durability rule that the primary has not loaded. */
  public ClusterBuilder pendingRule(int required, String names) {
    List<SyncStandbyGrant> named = Texts.words(names).stream().map(this::grant).toList();
    return apply(new ReplicatedCommand.ChangeRule(DurabilityRule.anyOf(required, named)));
  }

  public ClusterBuilder activate() {
    return apply(
        new ReplicatedCommand.ActivateRule(
            state.primaryEpochs().getLast().newestRule().number(), Optional.empty()));
  }

  /**
   * Sets the durability rules that may be in effect in the last primary epoch, without commands.
   */
  public ClusterBuilder inQuestion(List<LoggedDurabilityRule> rules) {
    return changePrimaryEpoch(state.primaryEpochs().getLast().timeline(), rules);
  }

  private ClusterBuilder changePrimaryEpoch(Timeline timeline, List<LoggedDurabilityRule> rules) {
    List<PrimaryEpoch> primaryEpochs = new ArrayList<>(state.primaryEpochs());
    PrimaryEpoch last = primaryEpochs.removeLast();
    primaryEpochs.add(
        new PrimaryEpoch(
            last.epoch(),
            last.primary(),
            last.origin(),
            last.decision(),
            timeline,
            last.grant(),
            last.start(),
            last.lineage(),
            rules,
            last.fenced()));
    state =
        new ClusterState(
            state.id(),
            state.generation(),
            state.systemId(),
            state.epoch(),
            state.operation(),
            primaryEpochs,
            state.nodes(),
            state.lastGrant(),
            new UsedTimelines(
                state.timelines().last(),
                state.timelines().ordered().stream()
                    .map(t ->
                        t.timeline().equals(last.timeline())
                            ? new OrderedTimeline(timeline, t.fork())
                            : t)
                    .toList()),
            state.sitePromotions(),
            state.failovers(),
            state.configuration(),
            state.pauses(),
            state.adoptedAt(),
            state.history(),
            state.rebuilds(),
            state.revision());
    return this;
  }

  public ClusterBuilder begin() {
    return apply(
        new ReplicatedCommand.BeginEpoch(
            state.epoch().next(),
            new EpochCause(state.primaryEpochs().getLast().primary(), Verdict.CRASHED, List.of())));
  }

  /** Logs a promotion of {@code candidate} at this position of timeline 1. */
  public ClusterBuilder choosePromotion(
      String candidate, String position, String followers, int required) {
    return choose(PrimaryEpoch.Origin.PROMOTED, candidate, position, followers, required);
  }

  /** Logs a choice with fencing evidence against every earlier primary. */
  public ClusterBuilder choose(
      PrimaryEpoch.Origin origin,
      String candidate,
      String position,
      String followers,
      int required) {
    List<FencingEvidence> fences = new ArrayList<>();
    List<Completeness> completeness = new ArrayList<>();
    for (PrimaryEpoch primaryEpoch : state.primaryEpochs()) {
      completeness.add(
          new Completeness.FinalPosition(
              primaryEpoch.epoch(), Texts.node(candidate), Texts.at(position)));
      fences.add(
          origin == PrimaryEpoch.Origin.REINSTATED
                  && primaryEpoch.primary().name().equals(candidate)
              ? new FencingEvidence.SelfChosen(primaryEpoch.epoch(), primaryEpoch.primary())
              : new FencingEvidence.AgentConfirmed(primaryEpoch.epoch(), primaryEpoch.primary()));
    }
    return apply(
        new ReplicatedCommand.Choose(
            state.epoch(),
            new PrimaryChoice(
                Texts.node(candidate),
                origin,
                Texts.at(position),
                Texts.lineage(position.substring(0, position.indexOf(':'))),
                fences,
                completeness,
                List.of(),
                Texts.nodes(followers),
                required,
                origin == PrimaryEpoch.Origin.PROMOTED
                    ? state.timelines().last() + 1
                    : Texts.at(position).timeline().number(),
                chosenProcess)));
  }

  /** Lets the next choices name another process of the agent than the one that reports. */
  public ClusterBuilder choosesEarlierProcess() {
    chosenProcess = 0;
    return this;
  }

  public ClusterBuilder confirm(String lineage) {
    return apply(new ReplicatedCommand.Confirm(state.epoch(), Texts.lineage(lineage), List.of()));
  }

  /** Applies a command, and fails if the log would refuse it. */
  public ClusterBuilder apply(ReplicatedCommand command) {
    ClusterState next = state.apply(command, state.revision(), state.revision() + 1, 0);
    if (next.equals(state)) {
      throw new IllegalStateException(command + " does not fit " + state);
    }
    state = next;
    return command instanceof ReplicatedCommand.Choose && !keepsTimelineIds
        ? withTimelineOfTests()
        : this;
  }

  /** Lets later choices keep the id that the log gives their timeline. */
  public ClusterBuilder keepTimelineIds() {
    keepsTimelineIds = true;
    return this;
  }

  /** Tests write a timeline as its number, so the chosen one gets the id that they assume. */
  private ClusterBuilder withTimelineOfTests() {
    PrimaryEpoch last = state.primaryEpochs().getLast();
    Timeline timeline = Texts.timeline(last.timeline().number());
    List<LoggedDurabilityRule> rules =
        last.rules().stream()
            .map(r ->
                new LoggedDurabilityRule(
                    r.number(),
                    r.rule(),
                    r.stage(),
                    r.floor()
                        .map(floor ->
                            floor instanceof Floor.FirstWal ? new Floor.FirstWal(timeline) : floor),
                    r.lease()))
            .toList();
    return changePrimaryEpoch(timeline, rules);
  }

  /** New managers have recovered the cluster's record, and an operator has given up these nodes. */
  public ClusterBuilder recovered(String gone) {
    Entry.Change change =
        new Entry.Change.RecoverCluster(state, state.generation().next(0), Texts.nodes(gone));
    state = AllClusters.NONE.apply(new Entry(change, 0), 1).states().find(state.id()).orElseThrow();
    return this;
  }

  /** Makes the node's agent find this server from now on. */
  public ClusterBuilder sees(String name, ObservedServer server) {
    observationsByNode.facts(name, f -> f.server(server));
    return this;
  }

  public ClusterBuilder facts(String name, Consumer<FactsBuilder> change) {
    observationsByNode.facts(name, change);
    return this;
  }

  public ClusterBuilder memory(String name, Consumer<MemoryBuilder> change) {
    observationsByNode.memory(name, change);
    return this;
  }

  /** Changes the server of the current primary. */
  public ClusterBuilder primary(Consumer<PrimaryBuilder> change) {
    String name = state.primaryEpochs().getLast().primary().name();
    view.primary(change);
    return sees(name, view.primary());
  }

  /** The primary has loaded the newest durability rule, with its barrier at this LSN. */
  public ClusterBuilder loaded(long barrier) {
    return primary(p -> p.loaded(state.primaryEpochs().getLast().newestRule(), barrier));
  }

  /** The nodes' agents have accepted an order that follows from the newest log entry. */
  public ClusterBuilder promised(String names) {
    Texts.words(names)
        .forEach(n ->
            memory(
                n,
                m ->
                    m.accepted(state.epoch().number(), 1, state.revision())
                        .generation(state.generation().number())));
    return this;
  }

  /**
   * Makes the node a failover candidate: it has promised the new epoch, receives no WAL, and ends
   * at this position.
   */
  public ClusterBuilder candidate(String name, String position) {
    return promised(name).sees(name, StandbyBuilder.aStandby().at(position).build());
  }

  /** The node's agent has been silent for this long. */
  public ClusterBuilder silent(String name, long millis) {
    observationsByNode.silent(name, millis);
    return this;
  }

  /** The node's agent still reports, but its volume has completed no write for a minute. */
  public ClusterBuilder hungVolume(String name) {
    observationsByNode.slowVolume(name, Duration.ofMinutes(1), Duration.ofMinutes(1), 0);
    return this;
  }

  /** So long ago, the node's test write waited in a queue that advanced. */
  public ClusterBuilder busyVolume(String name, long millisAgo) {
    observationsByNode.slowVolume(name, Duration.ofSeconds(1), Duration.ZERO, millisAgo);
    return this;
  }

  /** This manager has never heard of the node's agent. */
  public ClusterBuilder unheard(String name) {
    observationsByNode.unheard(name);
    return this;
  }

  public ClusterBuilder duplicate(String name) {
    observationsByNode.duplicate(name);
    return this;
  }

  /** The node's agent has opened a new stream, but not reported over it yet. */
  public ClusterBuilder reconnected(String name) {
    observationsByNode.reconnected(name);
    return this;
  }

  /** The node's host was restored: the agent once accepted a newer order than it remembers now. */
  public ClusterBuilder setBack(String name) {
    observationsByNode.setBack(name);
    return this;
  }

  /** The primary has had no walsender for the node's grant for this long. */
  public ClusterBuilder missing(String name, long millis) {
    SyncStandbyGrant grant = grant(name);
    return given(v -> v.missing(grant, millis));
  }

  /** The node's agent lost its state file, enrolled, and is registered again. */
  public ClusterBuilder reenrolled(String name) {
    memory(name, m -> m.enrolmentIndex(state.revision()).highestVoidGrant(state.lastGrant()));
    return apply(
        new ReplicatedCommand.Register(
            Texts.node(name),
            state.nodes().find(Texts.node(name)).orElseThrow().settings(),
            false,
            false,
            state.revision()));
  }

  /** Changes the parts of the view that are neither in the record nor in the reports. */
  public ClusterBuilder given(Consumer<ViewBuilder> change) {
    change.accept(view);
    return this;
  }

  public SyncStandbyGrant grant(String name) {
    return state.nodes().grantOf(Texts.node(name)).orElseThrow();
  }

  public ClusterState state() {
    return state;
  }

  public ObservationFixtures observationsByNode() {
    return observationsByNode;
  }

  public ClusterView view() {
    return view.build(state, observationsByNode);
  }

  public static String address(String name) {
    return name + ".example:5432";
  }

  public NodeId lastPrimary() {
    return state.primaryEpochs().getLast().primary();
  }

  /** Pauses the cluster, and all agents confirm it. */
  public ClusterBuilder paused() {
    return paused(Optional.empty());
  }

  public ClusterBuilder paused(String name) {
    return paused(Optional.of(Texts.node(name)));
  }

  private ClusterBuilder paused(Optional<NodeId> node) {
    apply(
        new ReplicatedCommand.BeginPause(
            node, new Pauses.Pause("an operator", "", 0, OptionalLong.empty())));
    state.nodes().ids().forEach(id -> promised(id.name()));
    return this;
  }

  public ClusterBuilder resumed() {
    return apply(new ReplicatedCommand.ResumeCluster(Optional.empty()));
  }
}
