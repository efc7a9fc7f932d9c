package dev.primacy.core.cluster;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.durability.Reign;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.wal.Position;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.wal.Lsn;
import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.ACTIVE;
import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.PENDING;
import static dev.primacy.core.safeguard.Safeguard.COMPARE_AND_SET;
import static dev.primacy.core.safeguard.Safeguard.FORCE_LASTS_ONE_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.ONE_CHOICE_PER_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.UNIQUE_GRANTS;

import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.BeginForcedFailover;
import dev.primacy.core.cluster.ReplicatedCommand.BeginSwitchoverEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.Bootstrap;
import dev.primacy.core.cluster.ReplicatedCommand.Bootstrapped;
import dev.primacy.core.cluster.ReplicatedCommand.CancelSwitchover;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.cluster.ReplicatedCommand.Choose;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.cluster.ReplicatedCommand.GrantSyncStandby;
import dev.primacy.core.cluster.ReplicatedCommand.MeasureLoss;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.PrepareSwitchover;
import dev.primacy.core.cluster.ReplicatedCommand.Register;
import dev.primacy.core.cluster.ReplicatedCommand.RemoveNode;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeFailovers;
import dev.primacy.core.cluster.ReplicatedCommand.StopPrimary;
import dev.primacy.core.cluster.ReplicatedCommand.UpdateSettings;
import dev.primacy.core.safeguard.Safeguards;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The replicated record of one cluster. It changes only in {@link #apply}, which never throws.
 *
 * @param generation the generation of the managers that decide on this cluster
 * @param systemId PostgreSQL's system identifier, once the first node is created
 * @param epoch the newest epoch that was begun
 * @param reigns the last confirmed primary epoch and each one chosen since, oldest first
 * @param lastGrant the highest grant number given; none is ever given twice
 * @param failovers the number of automatic failovers in succession; a primary that lasts or an
 *     operator sets it back to 0 (see {@link Policy.Budget})
 * @param crashes how many of these failovers followed a crash of the server
 * @param history past and present operations, newest last
 * @param revision the log index of the last change, numbered by {@link RecoveryGeneration#numberOf}
 */
public record ClusterState(
    ClusterId id,
    RecoveryGeneration generation,
    OptionalLong systemId,
    Epoch epoch,
    Operation operation,
    List<Reign> reigns,
    Nodes nodes,
    long lastGrant,
    int failovers,
    int crashes,
    Policy policy,
    List<OperationRecord> history,
    long revision) {

  public ClusterState {
    reigns = List.copyOf(reigns);
    history = List.copyOf(history);
  }

  public static ClusterState created(ClusterId id, Policy policy, long index) {
    return created(id, policy, RecoveryGeneration.FIRST, Epoch.NONE, index);
  }

  /** A cluster without nodes, whose first primary gets the epoch after {@code epoch}. */
  static ClusterState created(
      ClusterId id, Policy policy, RecoveryGeneration generation, Epoch epoch, long index) {
    return new ClusterState(
        id,
        generation,
        OptionalLong.empty(),
        epoch,
        new Created(),
        List.of(),
        Nodes.NONE,
        0,
        0,
        0,
        policy,
        List.of(),
        generation.numberOf(index));
  }

  /**
   * The current epoch with its primary. Empty before the first primary, and from the beginning of an
   * epoch until its primary is chosen.
   */
  public Optional<Reign> reign() {
    return reigns.isEmpty() || !reigns.getLast().epoch().equals(epoch)
        ? Optional.empty()
        : Optional.of(reigns.getLast());
  }

  /** The node that is, or is about to become, primary in the current epoch. */
  public Optional<NodeId> primary() {
    return reign().map(Reign::primary);
  }

  /**
   * Whether the primary needs a lease: the policy has one, and a rule with W = 0 may be in effect.
   * A reinstated primary keeps the rules of its earlier primary epoch until it has loaded the new one.
   */
  public boolean isLeased(NodeId primary) {
    return policy.lease().isPresent()
        && reigns.stream().filter(r -> r.primary().equals(primary)).anyMatch(Reign::mayBeAsync);
  }

  /** How many more automatic failovers happen without a delay; may be negative. */
  public int failoversLeft() {
    return policy.budget().failovers() - failovers;
  }

  /** The last confirmed primary epoch, which is the one that subscribers see. */
  public Optional<Reign> confirmed() {
    return reigns.isEmpty() || operation instanceof Bootstrapping
        ? Optional.empty()
        : Optional.of(reigns.getFirst());
  }

  /**
   * A copy with only the last {@code count} operations in its history. No decision depends on older
   * ones.
   */
  public ClusterState withLastOperations(int count) {
    return new ClusterState(
        id,
        generation,
        systemId,
        epoch,
        operation,
        reigns,
        nodes,
        lastGrant,
        failovers,
        crashes,
        policy,
        history.subList(Math.max(0, history.size() - count), history.size()),
        revision);
  }

  /** This record, which the agents kept, as the starting point for managers of a new generation. */
  ClusterState recovered(RecoverCluster change, long index, long atMillis) {
    Draft draft = new Draft(this, change.generation().numberOf(index), Safeguards.ALL);
    draft.recover(change, atMillis);
    return draft.build();
  }

  /**
   * Returns the state after {@code command}, or this state if the command no longer fits it.
   *
   * <p>A command carries the revision that its proposer saw, as {@code basis}, and applies to no
   * other. The evidence for a command was checked against that revision only. Otherwise a delayed
   * order to rebuild a standby could take effect in a later epoch, and destroy data that were never
   * examined.
   */
  public ClusterState apply(ReplicatedCommand command, long basis, long index, long atMillis) {
    return apply(command, basis, index, atMillis, Safeguards.ALL);
  }

  ClusterState apply(
      ReplicatedCommand command, long basis, long index, long atMillis, Safeguards safeguards) {
    // To allow a second choice, the simulator must skip the revision check too, which would refuse
    // it.
    boolean again = command instanceof Choose && safeguards.isOff(ONE_CHOICE_PER_EPOCH);
    if (basis != revision && safeguards.isOn(COMPARE_AND_SET) && !again) {
      return this;
    }
    Draft draft = new Draft(this, index, safeguards);
    switch (command) {
      case Register c -> draft.register(c);
      case UpdateSettings c when nodes.find(c.node()).isPresent() -> draft.describe(c);
      case Bootstrap(NodeId node) when !hasHadPrimary() && isStandby(node) -> draft.found(node);
      case Bootstrapped(long id) when operation instanceof Bootstrapping -> draft.founded(id);
      case PrepareSwitchover(Switchover order)
          when operation instanceof Steady && isPlannable(order) ->
          draft.prepare(order, atMillis);
      case CancelSwitchover(OperationProblem problem)
          when operation instanceof PreparingSwitchover ->
          draft.cancel(problem, atMillis);
      case StopPrimary c
          when operation instanceof PreparingSwitchover p && epoch.isBefore(c.epoch()) ->
          draft.retire(p, c);
      case BeginSwitchoverEpoch c
          when operation instanceof StoppingPrimary r && isParty(r.order(), c.preferred()) ->
          draft.candidate(c);
      case BeginEpoch c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          draft.begin(c, atMillis);
      case BeginForcedFailover c when hasHadPrimary() && isForceable(c.order()) ->
          draft.force(c, atMillis);
      case Choose c when mayChoose(c, safeguards) && areNodes(c.choice()) ->
          draft.choose(c.choice());
      case Confirm c when operation instanceof Promoting && c.epoch().equals(epoch) ->
          draft.confirm(c, atMillis);
      case ChangeRule(DurabilityRule rule) when hasLivePrimary() && mayAcknowledge(rule) ->
          draft.changeRule(rule);
      case ActivateRule c when hasLivePrimary() && isPending(c.number()) -> draft.activate(c);
      case GrantSyncStandby(NodeId node) when hasLivePrimary() && isStandby(node) ->
          draft.admit(node);
      case MeasureLoss c when isUnmeasured(c) -> draft.measure(c);
      case OrderRebuild c when hasLivePrimary() && mayLoseData(c.node()) -> draft.rebuild(c);
      case OrderRebuild c when c.reason() == RebuildReason.ORDERED && isSpare(c.node()) ->
          draft.rebuild(c);
      case ResumeFailovers _ when failovers > 0 -> draft.resumeFailovers();
      case RemoveNode(NodeId node) when isRemovable(node) -> draft.remove(node);
      case UpdateSettings _,
          Bootstrap _,
          Bootstrapped _,
          PrepareSwitchover _,
          CancelSwitchover _,
          StopPrimary _,
          BeginSwitchoverEpoch _,
          BeginEpoch _,
          BeginForcedFailover _,
          Choose _,
          Confirm _,
          ChangeRule _,
          ActivateRule _,
          GrantSyncStandby _,
          MeasureLoss _,
          OrderRebuild _,
          RemoveNode _,
          ResumeFailovers _ -> {
        return this;
      }
    }
    return draft.build();
  }

  /** Whether the cluster has, or had, a primary, so that there are data to lose. */
  public boolean hasHadPrimary() {
    return !(operation instanceof Created || operation instanceof Bootstrapping);
  }

  private boolean hasLivePrimary() {
    return operation instanceof Steady
        || operation instanceof PreparingSwitchover
        || operation instanceof Promoting;
  }

  private boolean isPlannable(Switchover order) {
    return primary().filter(order.from()::equals).isPresent() && isStandby(order.to());
  }

  private boolean isForceable(ForcedFailover order) {
    return epoch.isBefore(order.epoch())
        && reigns.getLast().primary().equals(order.from())
        && nodes.find(order.to()).isPresent();
  }

  private boolean isUnmeasured(MeasureLoss c) {
    return history.stream()
        .filter(r -> r.id() == c.operation())
        .flatMap(r -> r.losses().stream())
        .anyMatch(l -> l.primary().equals(c.primary()) && l.bytes().isEmpty());
  }

  private static boolean isParty(Switchover order, NodeId node) {
    return order.from().equals(node) || order.to().equals(node);
  }

  private boolean isStandby(NodeId node) {
    return nodes.find(node).isPresent() && primary().filter(node::equals).isEmpty();
  }

  /**
   * Whether a node's data may be replaced by a copy of the primary's.
   *
   * <p>This is allowed if the data are not needed as evidence ({@link #isEvidence}). It is also
   * allowed if the newest rule has too few synchronous standbys to become active: only a fresh copy
   * can then become one.
   */
  public boolean mayLoseData(NodeId node) {
    return isStandby(node)
        && (!isEvidence(node)
            || reign()
                .map(r -> r.newestRule().rule())
                .filter(rule -> rule.lacksSyncStandbys() && !rule.names(node))
                .isPresent());
  }

  /**
   * Whether commits can wait for enough other standbys. Then an operator may request a rebuild of a
   * standby although its data are evidence. The order takes its grant at once, so it leaves the
   * durability rule. Its data are replaced only after that, when {@link #mayLoseData} allows it.
   */
  public boolean isSpare(NodeId node) {
    return operation instanceof Steady
        && isStandby(node)
        && reign()
            .map(r -> r.newestRule().rule())
            .filter(rule ->
                rule.syncStandbys().stream().filter(a -> !a.node().equals(node)).count()
                    >= rule.required())
            .isPresent();
  }

  /**
   * Whether a node's data are evidence of acknowledged commits. They are if a rule that may be in
   * effect names the node, unless the node has since registered again without its memory.
   */
  public boolean isEvidence(NodeId node) {
    long enrolled = nodes.find(node).map(Node::enrolled).orElse(0L);
    return reign()
        .filter(reign ->
            reign.rules().stream().anyMatch(r -> r.rule().names(node) && enrolled <= r.number()))
        .isPresent();
  }

  /** Whether the node is a standby that no operation needs, and for which no commit may wait. */
  public boolean isRemovable(NodeId node) {
    return operation instanceof Steady
        && isStandby(node)
        && reigns.getLast().rules().stream().noneMatch(r -> r.rule().names(node));
  }

  private boolean mayAcknowledge(DurabilityRule rule) {
    return rule.syncStandbys().stream()
        .allMatch(a -> nodes.grantOf(a.node()).filter(a::equals).isPresent());
  }

  /**
   * An epoch has one choice (I1). The chosen node may be promoted as soon as the choice is logged,
   * and agents can be bound against it only by a higher epoch. So another choice needs a new BEGIN.
   */
  private boolean mayChoose(Choose c, Safeguards safeguards) {
    return c.epoch().equals(epoch)
        && (operation instanceof ChoosingPrimary
            || (operation instanceof Promoting && safeguards.isOff(ONE_CHOICE_PER_EPOCH)));
  }

  private boolean areNodes(PrimaryChoice choice) {
    return nodes.find(choice.candidate()).isPresent()
        && choice.followers().stream().allMatch(node -> nodes.find(node).isPresent());
  }

  private boolean isPending(long number) {
    return reign().stream()
        .flatMap(r -> r.rules().stream())
        .anyMatch(r -> r.number() == number && r.stage() == PENDING);
  }

  /** A mutable copy of a cluster's state, used while one command is applied. */
  private static final class Draft {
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

    Draft(ClusterState before, long index, Safeguards safeguards) {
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

    /**
     * Begins the phase in which the standbys, too, stop acknowledging commits of the old primary.
     */
    void candidate(BeginSwitchoverEpoch c) {
      operation =
          new ChoosingPrimary(
              history.getLast().cause(), index, Optional.of(c.preferred()), Optional.empty());
      nodes = nodes.each(Node::withoutRights);
      replaceLastRecord(history.getLast().troubled(c.problem()));
    }

    void begin(BeginEpoch c, long atMillis) {
      // A forced failover covers one epoch only: the operator must accept a loss again for the
      // next.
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
     * <p>Nodes that an operator gave up may know of a later epoch, and of commits acknowledged in
     * it. So a new epoch begins, in which the other nodes must give their evidence. The data of the
     * nodes given up count for nothing.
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
     * Forgets all earlier epochs. Their primaries are fenced, and their acknowledged commits
     * precede the epoch marker in the WAL. So evidence for this epoch is now evidence for them too.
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
}
