package dev.primacy.simulation.outage;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.wal.Position;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import dev.primacy.simulation.scenario.HostSettings;
import dev.primacy.simulation.search.Excuse;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds out why a simulated cluster is right to stay down. It reads the hosts, their files and the
 * entries of the log. It calls no decision of the product, because too much caution there would
 * excuse itself.
 */
public record ExcuseFinder(World world) {
  /** Returns empty if the cluster must take writes without an operator. */
  public Optional<Excuse> find() {
    if (world.raft().isLost()) {
      return when(
          Excuse.NEWEST_RECORD_LOST,
          world.present().stream()
              .map(node -> world.agent(node).stateFile().record())
              .noneMatch(copy ->
                  copy.isPresent() && world.records().isNewest(world.records().read(copy))));
    }
    if (state().systemId().isEmpty() || state().primaryEpochs().isEmpty()) {
      return Optional.empty();
    }
    if (listNodesWithData().isEmpty()) {
      return Optional.of(Excuse.ALL_DATA_LOST);
    }
    PrimaryEpoch last = state().primaryEpochs().getLast();
    if (last.epoch().equals(state().epoch())
        && world.host(last.primary()).isPrimary()
        && hasItsPrimary(last)) {
      return findLackOfStandbys().filter(_ -> !mustYield(last.primary()));
    }
    return findLackOfEvidence()
        .or(this::findExcludingTag)
        .or(() ->
            when(
                Excuse.TOO_FEW_STANDBYS,
                (!world.agent(last.primary()).isPowered()
                        || state().operation() instanceof Operation.Promoting)
                    && wouldAllLackStandbys()));
  }

  /** Returns why the last primary cannot commit, even if all remaining nodes follow it. */
  public Optional<Excuse> findLackOfStandbys() {
    return when(
        wouldAllLackStandbys() ? Excuse.TOO_FEW_STANDBYS : Excuse.STANDBYS_EXCLUDED,
        lacksStandbys(state().primaryEpochs().getLast().primary()));
  }

  /**
   * The managers must correct their own choice, if a node that follows it would have enough
   * standbys.
   */
  private boolean mustYield(NodeId primary) {
    return state().operation() instanceof Operation.Promoting
        && state().history().getLast().forced().filter(ForcedFailover::isByOperator).isEmpty()
        && listNodesWithData().stream()
            .filter(node -> mayBePromoted(node) && !world.hostSettings(node).delayed())
            .anyMatch(
                node -> !lacksStandbys(node) && world.host(primary).canSendWalTo(world.host(node)));
  }

  private boolean wouldAllLackStandbys() {
    return world.present().stream().filter(this::mayBePromoted).allMatch(this::lacksStandbys);
  }

  private boolean lacksStandbys(NodeId primary) {
    Policy policy = state().policy();
    boolean fallsBack =
        switch (policy.synchronousFallback()) {
          case AsyncFallbackPolicy.Never _ -> false;
          case AsyncFallbackPolicy.After _ -> true;
          case AsyncFallbackPolicy.BySize _ ->
              !policy.otherZone()
                  && state().nodes().byId().values().stream().filter(Node::joined).count() <= 2;
        };
    String zone = world.hostSettings(primary).zone();
    return !fallsBack
        && world.present().stream()
                .filter(node -> !node.equals(primary) && canAcknowledge(node))
                .filter(
                    node -> !policy.otherZone() || !world.hostSettings(node).zone().equals(zone))
                .count()
            < policy.synchronousStandbys();
  }

  /** Whether the settings of its host let the node acknowledge commits. */
  public boolean canAcknowledge(NodeId node) {
    HostSettings host = world.hostSettings(node);
    return host.acknowledge() && !(host.delayed() && state().policy().remoteApply());
  }

  private Optional<Excuse> findExcludingTag() {
    List<NodeId> all = listNodesWithData();
    Position newest = all.stream().map(this::findOrderedEnd).max(Position::compareTo).orElseThrow();
    List<NodeId> holders = all.stream().filter(n -> findOrderedEnd(n).equals(newest)).toList();
    // A primary that serves without its state file is not stopped for its own promotion.
    boolean isSteady = state().operation() instanceof Operation.Steady;
    List<NodeId> allowed =
        all.stream()
            .filter(this::mayBePromoted)
            .filter(node -> !(isSteady && world.host(node).isPrimary()))
            .toList();
    return when(
        allowed.isEmpty() ? Excuse.NONE_MAY_BE_PROMOTED : Excuse.NEWEST_WAL_EXCLUDED,
        allowed.stream()
            .noneMatch(node ->
                holders.contains(node)
                    || holders.stream()
                        .anyMatch(holder -> world.host(holder).canSendWalTo(world.host(node)))));
  }

  /**
   * Returns the node's last record on a timeline of the log. A promotion by hand does not count.
   */
  private Position findOrderedEnd(NodeId node) {
    return findOrderedEnd(world.host(node).wal().orElseThrow());
  }

  private Position findOrderedEnd(SimulatedWalRecord end) {
    SimulatedWalRecord at = end;
    while (at.parent() != null && !isOrdered(at.position())) {
      at = at.parent();
    }
    return at.position();
  }

  private boolean isOrdered(Position position) {
    return state().primaryEpochs().stream()
        .anyMatch(epoch ->
            epoch.timeline().equals(position.timeline()) || epoch.lineage().contains(position));
  }

  /** Goes back through the epochs, until a node holds the WAL with which one was promoted. */
  private Optional<Excuse> findLackOfEvidence() {
    for (PrimaryEpoch epoch : state().primaryEpochs().reversed()) {
      if (epoch.origin() == PrimaryEpoch.Origin.SOURCE) {
        return when(Excuse.SITE_WAL_LOST, !hasHolderOf(epoch.start()));
      }
      Optional<Excuse> excuse = hasItsPrimary(epoch) ? Optional.empty() : judgeLostPrimary(epoch);
      if (excuse.isPresent()
          || (epoch.origin() == PrimaryEpoch.Origin.PROMOTED && hasKnownHolderOf(epoch.start()))) {
        return excuse;
      }
    }
    return Optional.empty();
  }

  private Optional<Excuse> judgeLostPrimary(PrimaryEpoch epoch) {
    if (epoch.rules().getFirst().number() < state().pauses().resumedAt()) {
      return Optional.of(Excuse.LOST_AFTER_PAUSE);
    }
    return when(Excuse.TOO_FEW_WITNESSES, couldLostStandbysAcknowledge(epoch))
        .or(() ->
            epoch.rules().stream()
                .filter(logged -> logged.rule().required() == 0)
                .flatMap(logged -> judgeCommitsAlone(epoch, logged).stream())
                .findFirst());
  }

  /** During a reload, PostgreSQL may combine the number of one rule with the names of another. */
  private boolean couldLostStandbysAcknowledge(PrimaryEpoch epoch) {
    List<DurabilityRule> rules =
        state().primaryEpochs().stream()
            .filter(each -> each.timeline().equals(epoch.timeline()))
            .flatMap(each -> each.rules().stream())
            .map(LoggedDurabilityRule::rule)
            .filter(rule -> !rule.syncStandbys().isEmpty())
            .toList();
    long lost =
        rules.stream()
            .flatMap(rule -> rule.syncStandbys().stream())
            .filter(grant ->
                !isWitness(grant.node(), grant.number())
                    || world.faultScheduler().wasNameTaken(grant))
            .map(SyncStandbyGrant::node)
            .distinct()
            .count();
    return rules.stream().anyMatch(rule -> lost >= rule.required());
  }

  private Optional<Excuse> judgeCommitsAlone(PrimaryEpoch epoch, LoggedDurabilityRule rule) {
    // An agent cannot vouch for a server whose directory has vanished. A lease ends only through a
    // node that the primary asks.
    boolean isFenced =
        epoch.fenced()
            || (world.agent(epoch.primary()).isPowered()
                && world.host(epoch.primary()).hasData()
                && !world.host(epoch.primary()).isPrimary())
            || (world.scenario().fenceCommands() && !isInSwitchover())
            || (rule.lease().isPresent()
                && listNodesWithData().stream()
                    .filter(node -> !node.equals(epoch.primary()))
                    .flatMap(node -> state().nodes().find(node).stream())
                    .anyMatch(node -> node.registrationIndex() < rule.number()));
    if (!isFenced) {
      return Optional.of(Excuse.NO_FENCE);
    }
    LossPolicy limits = state().policy().loss();
    boolean countsUnseen =
        limits.maxDataLoss().isPresent()
            || (limits.maxLagLastSeen().isEmpty() && state().policy().synchronousStandbys() > 0);
    long limit =
        limits.maxDataLoss().or(limits::maxLagLastSeen).orElse(countsUnseen ? 0L : 1 << 20);
    long held =
        listNodesWithData().stream()
            .map(this::findCountedWal)
            .map(this::findOrderedEnd)
            .max(Position::compareTo)
            .orElseThrow()
            .lsn()
            .value();
    long lost = world.losses().findReportedEnd(epoch.timeline()) - held;
    // What a later promotion has kept is a floor too, and no node holds that.
    boolean isReplaced = !epoch.timeline().equals(state().primaryEpochs().getLast().timeline());
    if (lost > limit || isReplaced || lacksEarlierCommits(epoch, rule, countsUnseen)) {
      return Optional.of(Excuse.LOSS_ABOVE_LIMIT);
    }
    return when(
        Excuse.LOSS_UNKNOWN,
        countsUnseen && world.losses().mayHaveWrittenUnseen(epoch, limit - lost));
  }

  /**
   * A standby that cannot acknowledge keeps its apply delay, unless it has been primary, a rule has
   * named it, or the WAL that it knows of is enough for its promotion.
   */
  private SimulatedWalRecord findCountedWal(NodeId node) {
    boolean mustReplay =
        canAcknowledge(node)
            || state().primaryEpochs().stream()
                .anyMatch(epoch ->
                    epoch.primary().equals(node)
                        || epoch.rules().stream().anyMatch(logged -> logged.rule().includes(node)));
    SimulatedHost host = world.host(node);
    return (mustReplay ? host.wal() : host.findKnownWal()).orElseThrow();
  }

  /** A switchover switches no host off. */
  private boolean isInSwitchover() {
    return state().operation() instanceof Operation.ChoosingPrimary begun
        && begun.preferred().isPresent()
        && begun.forced().isEmpty();
  }

  /** The limit does not cover the commits from before the rule. */
  private boolean lacksEarlierCommits(
      PrimaryEpoch epoch, LoggedDurabilityRule rule, boolean countsUnseen) {
    return switch (rule.floor().orElse(null)) {
      case null -> countsUnseen;
      case LoggedDurabilityRule.Floor.At(Position floor) -> !hasKnownHolderOf(floor);
      case LoggedDurabilityRule.Floor.FirstWal _ ->
          epoch.origin() == PrimaryEpoch.Origin.PROMOTED && !hasKnownHolderOf(epoch.start());
      case LoggedDurabilityRule.Floor.Marker(Epoch marker) ->
          listWalEnds().noneMatch(wal -> wal.marker().equals(marker));
    };
  }

  /** After a start, a delayed standby knows the end of its WAL only when the delay is over. */
  private boolean hasKnownHolderOf(Position wanted) {
    return listNodesWithData().stream()
        .map(world::host)
        .flatMap(host -> host.findKnownWal().stream())
        .anyMatch(wal -> wal.lineage().holds(wal.position(), wanted));
  }

  /** Whether a node whose data count has the WAL up to this position. */
  public boolean hasHolderOf(Position wanted) {
    return listWalEnds().anyMatch(wal -> wal.lineage().holds(wal.position(), wanted));
  }

  /** Leaves out the nodes that are lost or given up. */
  public Stream<SimulatedWalRecord> listWalEnds() {
    return listNodesWithData().stream().flatMap(node -> world.host(node).wal().stream());
  }

  private List<NodeId> listNodesWithData() {
    return world.present().stream()
        .filter(node -> world.host(node).hasDataOf(state().systemId()) && !isDiscarded(node))
        .toList();
  }

  private boolean isDiscarded(NodeId id) {
    long rebuilt = world.agent(id).stateFile().rebuilt();
    return state()
        .nodes()
        .find(id)
        .filter(node ->
            node.observed().isPresent()
                || node.rebuild()
                    .filter(order -> order.voidsData() && rebuilt < order.order())
                    .isPresent())
        .isPresent();
  }

  /** Whether the epoch's primary has lost neither its host, nor its data, nor its state file. */
  public boolean hasItsPrimary(PrimaryEpoch epoch) {
    return isWitness(epoch.primary(), epoch.grant());
  }

  /**
   * A primary without its state file may go on committing, but must be replaced if there is another
   * node.
   */
  public boolean isPrimaryIntactOrAlone() {
    return hasItsPrimary(state().primaryEpochs().getLast()) || world.present().size() == 1;
  }

  private boolean isWitness(NodeId node, long grant) {
    return listNodesWithData().contains(node) && world.losses().isIntactSince(node, grant);
  }

  private boolean mayBePromoted(NodeId node) {
    return world.hostSettings(node).promotion() != PromotionPriority.MUST_NOT;
  }

  private ClusterState state() {
    return world.raft().state();
  }

  private static Optional<Excuse> when(Excuse excuse, boolean holds) {
    return holds ? Optional.of(excuse) : Optional.empty();
  }
}
