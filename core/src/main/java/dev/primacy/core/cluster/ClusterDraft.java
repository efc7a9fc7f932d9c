package dev.primacy.core.cluster;

import static dev.primacy.core.cluster.LoggedDurabilityRule.Stage.ACTIVE;
import static dev.primacy.core.cluster.LoggedDurabilityRule.Stage.PENDING;
import static dev.primacy.core.safeguard.Safeguard.FORCE_LASTS_ONE_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.UNIQUE_GRANTS;

import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.cluster.Operation.Bootstrapping;
import dev.primacy.core.cluster.Operation.ChoosingPrimary;
import dev.primacy.core.cluster.Operation.PreparingSwitchover;
import dev.primacy.core.cluster.Operation.Promoting;
import dev.primacy.core.cluster.Operation.Steady;
import dev.primacy.core.cluster.Operation.StoppingPrimary;
import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.BeginForcedFailover;
import dev.primacy.core.cluster.ReplicatedCommand.BeginSwitchoverEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.cluster.ReplicatedCommand.MeasureLoss;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.Register;
import dev.primacy.core.cluster.ReplicatedCommand.StopPrimary;
import dev.primacy.core.safeguard.Safeguards;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A mutable copy of a cluster's state, used while one command is applied. */
final class ClusterDraft {
  /** The number of operations that the record keeps. */
  private static final int HISTORY = 32;

  /**
   * Numbers skipped when a record is recovered, because nodes that did not answer may know later
   * ones. Ten epochs are far more than a day brings. They are also few enough for the neutral
   * history files that a promotion writes for each skipped epoch.
   */
  private static final int EPOCHS_LEFT_FREE = 10;

  private static final int ADMISSIONS_LEFT_FREE = 1000;

  private final ClusterState before;
  private final long index;
  private final Safeguards safeguards;
  private RecoveryGeneration generation;
  private OptionalLong systemId;
  private Epoch epoch;
  private Operation operation;
  private final List<Reign> reigns;
  private Nodes nodes;
  private long lastGrant;
  private int failovers;
  private int crashes;
  private final List<OperationRecord> history;

  ClusterDraft(ClusterState before, long index, Safeguards safeguards) {
    this.before = before;
    this.index = index;
    this.safeguards = safeguards;
    generation = before.generation();
    systemId = before.systemId();
    epoch = before.epoch();
    operation = before.operation();
    reigns = new ArrayList<>(before.reigns());
    nodes = before.nodes();
    lastGrant = before.lastGrant();
    failovers = before.failovers();
    crashes = before.crashes();
    history = new ArrayList<>(before.history());
  }

  void register(Register c) {
    Optional<Node.Rebuild> rebuild =
        c.outdated()
            ? Optional.of(new Node.Rebuild(index, RebuildReason.MISSED_RECOVERY, true))
            : nodes.find(c.node()).flatMap(Node::rebuild).filter(Node.Rebuild::voidsData);
    nodes = nodes.with(c.node(), new Node(c.settings(), index, Optional.empty(), rebuild));
  }

  void describe(ReplicatedCommand.UpdateSettings c) {
    nodes = nodes.changed(c.node(), node -> node.withSettings(c.settings()));
  }

  /**
   * Makes {@code node} the first primary. This also replaces an earlier choice that was never
   * bootstrapped.
   */
  void found(NodeId node) {
    reigns.clear();
    epoch = epoch.next();
    operation = new Bootstrapping();
    LoggedDurabilityRule rule =
        new LoggedDurabilityRule(
            index,
            DurabilityRule.NONE_REQUIRED,
            ACTIVE,
            Optional.of(new LoggedDurabilityRule.Floor.FirstWal(Timeline.FIRST)));
    reigns.add(
        new Reign(
            epoch,
            node,
            Reign.Origin.BOOTSTRAPPED,
            index,
            Timeline.FIRST,
            ++lastGrant,
            new Position(Timeline.FIRST, Lsn.ZERO),
            Lineage.FIRST,
            List.of(rule),
            false));
  }

  void founded(long id) {
    systemId = OptionalLong.of(id);
    operation = new Steady();
  }

  void prepare(Switchover order, long atMillis) {
    operation = new PreparingSwitchover(order, index);
    remember(OperationRecord.planned(index, epoch.next(), order, atMillis));
  }

  void cancel(OperationProblem problem, long atMillis) {
    operation = new Steady();
    replaceLastRecord(history.getLast().aborted(atMillis, problem));
  }

  void retire(PreparingSwitchover prepared, StopPrimary c) {
    epoch = c.epoch();
    operation = new StoppingPrimary(prepared.order(), index);
    replaceLastRecord(history.getLast().begins(epoch));
  }

  /** Begins the phase in which the standbys, too, stop acknowledging commits of the old primary. */
  void candidate(BeginSwitchoverEpoch c) {
    operation =
        new ChoosingPrimary(
            history.getLast().cause(), index, Optional.of(c.preferred()), Optional.empty());
    nodes = nodes.each(Node::withoutRights);
    replaceLastRecord(history.getLast().troubled(c.problem()));
  }

  void begin(BeginEpoch c, long atMillis) {
    // A forced failover covers one epoch only: the operator must accept a loss again for the next.
    Optional<ForcedFailover> still =
        safeguards.isOn(FORCE_LASTS_ONE_EPOCH) || history.isEmpty()
            ? Optional.empty()
            : history.getLast().forced();
    // If the last epoch was not confirmed, this one is another attempt at the same failover.
    // Only a further crash counts then.
    if (operation instanceof Promoting
        ? c.cause().isCrash()
        : !(operation instanceof ChoosingPrimary)) {
      failovers++;
      crashes += c.cause().isCrash() ? 1 : 0;
    }
    epoch = c.epoch();
    operation = new ChoosingPrimary(c.cause(), index, Optional.empty(), still);
    nodes = nodes.each(Node::withoutRights);
    remember(OperationRecord.begun(index, epoch, c.cause(), still, atMillis));
  }

  void force(BeginForcedFailover c, long atMillis) {
    Optional<ForcedFailover> order = Optional.of(c.order());
    epoch = c.order().epoch();
    operation = new ChoosingPrimary(c.cause(), index, Optional.of(c.order().to()), order);
    nodes = nodes.each(Node::withoutRights);
    remember(OperationRecord.begun(index, epoch, c.cause(), order, atMillis));
  }

  /**
   * Takes over a record that was recovered from the agents.
   *
   * <p>Nodes that an operator gave up may know of a later epoch, and of commits acknowledged in it.
   * So a new epoch begins, in which the other nodes must give their evidence. The data of the nodes
   * given up count for nothing.
   */
  void recover(RecoverCluster c, long atMillis) {
    // Managers of each generation in between may have recovered this record too, and gone on.
    long generations = Math.max(1, c.generation().number() - generation.number());
    generation = c.generation();
    lastGrant += generations * ADMISSIONS_LEFT_FREE;
    resumeFailovers(); // an operator has just looked at this cluster
    if (c.gone().isEmpty() || !before.hasHadPrimary()) {
      return;
    }
    epoch = new Epoch(epoch.number() + generations * EPOCHS_LEFT_FREE);
    EpochCause cause = new EpochCause(reigns.getLast().primary(), Verdict.UNKNOWN, List.of());
    operation = new ChoosingPrimary(cause, index, Optional.empty(), Optional.empty());
    nodes = nodes.each(Node::withoutRights);
    Node.Rebuild order = new Node.Rebuild(index, RebuildReason.MISSED_RECOVERY, true);
    c.gone().forEach(node -> nodes = nodes.changed(node, n -> n.withRebuild(order)));
    remember(
        OperationRecord.begun(index, epoch, cause, Optional.empty(), atMillis)
            .troubled(Optional.of(OperationProblem.managersLost(c.gone()))));
  }

  private void remember(OperationRecord record) {
    history.replaceAll(OperationRecord::superseded);
    history.add(record);
    if (history.size() > HISTORY) {
      history.removeFirst();
    }
  }

  void choose(PrimaryChoice choice) {
    for (FencingEvidence fence : choice.fences()) {
      if (!(fence instanceof FencingEvidence.SelfChosen)) {
        reigns.replaceAll(r -> r.epoch().equals(fence.epoch()) ? r.asFenced() : r);
      }
    }
    List<Loss> losses = reigns.stream().flatMap(r -> Loss.of(r, choice).stream()).toList();
    boolean promoted = choice.origin() == Reign.Origin.PROMOTED;
    Timeline timeline = promoted ? Timeline.of(epoch, index) : choice.position().timeline();
    long own = ++lastGrant;
    List<SyncStandbyGrant> acknowledgers = new ArrayList<>();
    choice.followers().forEach(node -> acknowledgers.add(grant(node)));
    DurabilityRule rule =
        choice.required() == 0
            ? DurabilityRule.NONE_REQUIRED
            : DurabilityRule.any(choice.required(), acknowledgers);
    Optional<LoggedDurabilityRule.Floor> floor =
        rule.isAsync()
            ? Optional.of(
                promoted
                    ? new LoggedDurabilityRule.Floor.FirstWal(timeline)
                    : new LoggedDurabilityRule.Floor.Marker(epoch))
            : Optional.empty();
    reigns.add(
        new Reign(
            epoch,
            choice.candidate(),
            choice.origin(),
            index,
            timeline,
            own,
            choice.position(),
            choice.lineage(),
            List.of(new LoggedDurabilityRule(index, rule, ACTIVE, floor)),
            false));
    operation = new Promoting(choice, index);
    replaceLastRecord(history.getLast().chosen(choice, losses));
  }

  /**
   * Forgets all earlier epochs. Their primaries are fenced, and their acknowledged commits precede
   * the epoch marker in the WAL. So evidence for this epoch is now evidence for them too.
   */
  void confirm(Confirm c, long atMillis) {
    Reign reign = reigns.getLast().withLineage(c.lineage());
    reigns.clear();
    reigns.add(reign);
    operation = new Steady();
    replaceLastRecord(history.getLast().confirmed(atMillis, c.phaseTimes()));
  }

  void changeRule(DurabilityRule rule) {
    Reign reign = reigns.getLast();
    for (SyncStandbyGrant a : reign.newestRule().rule().syncStandbys()) {
      if (!rule.names(a.node()) && nodes.grantOf(a.node()).filter(a::equals).isPresent()) {
        nodes = nodes.changed(a.node(), Node::withoutRights);
      }
    }
    List<LoggedDurabilityRule> rules = new ArrayList<>(reign.rules());
    rules.add(new LoggedDurabilityRule(index, rule, PENDING, Optional.empty()));
    replaceLastReign(reign.withRules(rules));
  }

  void activate(ActivateRule c) {
    Reign reign = reigns.getLast();
    List<LoggedDurabilityRule> rules =
        reign.rules().stream()
            .filter(r -> r.number() >= c.number())
            .map(r -> r.number() == c.number() ? r.activated(c.floor()) : r)
            .toList();
    replaceLastReign(reign.withRules(rules));
  }

  void admit(NodeId node) {
    grant(node);
  }

  void measure(MeasureLoss c) {
    history.replaceAll(r -> r.id() == c.operation() ? r.measured(c.primary(), c.bytes()) : r);
  }

  void rebuild(OrderRebuild c) {
    Node.Rebuild order = new Node.Rebuild(index, c.reason(), false);
    nodes = nodes.changed(c.node(), node -> node.withRebuild(order));
  }

  void remove(NodeId node) {
    nodes = nodes.without(node);
  }

  void resumeFailovers() {
    failovers = 0;
    crashes = 0;
  }

  /**
   * Gives a number above all earlier ones. So one comparison tells whether a grant is from before
   * or after the node's data were replaced (see {@link SyncStandbyGrant}).
   */
  private SyncStandbyGrant grant(NodeId id) {
    lastGrant += safeguards.isOn(UNIQUE_GRANTS) ? 1 : 0;
    SyncStandbyGrant grant = new SyncStandbyGrant(id, lastGrant);
    nodes = nodes.changed(id, node -> node.withGrant(Optional.of(grant)));
    return grant;
  }

  private void replaceLastReign(Reign reign) {
    reigns.set(reigns.size() - 1, reign);
  }

  private void replaceLastRecord(OperationRecord record) {
    history.set(history.size() - 1, record);
  }

  ClusterState build() {
    return new ClusterState(
        before.id(),
        generation,
        systemId,
        epoch,
        operation,
        reigns,
        nodes,
        lastGrant,
        failovers,
        crashes,
        before.policy(),
        history,
        index);
  }
}
