package dev.primacy.core.cluster;

import static dev.primacy.core.cluster.LoggedDurabilityRule.Stage.PENDING;
import static dev.primacy.core.safeguard.Safeguard.COMPARE_AND_SET;
import static dev.primacy.core.safeguard.Safeguard.ONE_CHOICE_PER_EPOCH;

import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.cluster.Operation.Bootstrapping;
import dev.primacy.core.cluster.Operation.ChoosingPrimary;
import dev.primacy.core.cluster.Operation.Created;
import dev.primacy.core.cluster.Operation.PreparingSwitchover;
import dev.primacy.core.cluster.Operation.Promoting;
import dev.primacy.core.cluster.Operation.Steady;
import dev.primacy.core.cluster.Operation.StoppingPrimary;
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
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The replicated record of one cluster. It changes only in {@link #apply}, which never throws.
 *
 * @param generation the generation of the managers that decide on this cluster
 * @param systemId PostgreSQL's system identifier, once the first node is created
 * @param epoch the newest epoch that was begun
 * @param reigns the last confirmed reign and each one chosen since, oldest first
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
    return new ClusterState(
        id,
        RecoveryGeneration.FIRST,
        OptionalLong.empty(),
        Epoch.NONE,
        new Created(),
        List.of(),
        Nodes.NONE,
        0,
        0,
        0,
        policy,
        List.of(),
        index);
  }

  /**
   * The reign of the current epoch. Empty before the first primary, and from the beginning of an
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
   * A reinstated primary keeps the rules of its earlier reign until it has loaded the new one.
   */
  public boolean isLeased(NodeId primary) {
    return policy.lease().isPresent()
        && reigns.stream().filter(r -> r.primary().equals(primary)).anyMatch(Reign::mayBeAsync);
  }

  /** How many more automatic failovers happen without a delay; may be negative. */
  public int failoversLeft() {
    return policy.budget().failovers() - failovers;
  }

  /** The last confirmed reign, which is the one that subscribers see. */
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
    ClusterDraft draft =
        new ClusterDraft(this, change.generation().numberOf(index), Safeguards.ALL);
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
    ClusterDraft draft = new ClusterDraft(this, index, safeguards);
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
   * Whether commits can wait for enough other standbys. Then an operator may order a rebuild of a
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
}
