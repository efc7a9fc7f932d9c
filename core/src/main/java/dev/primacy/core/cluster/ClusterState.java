package dev.primacy.core.cluster;

import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.ACTIVE;
import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.PENDING;
import static dev.primacy.core.safeguard.Safeguard.ADOPTION_BEGINS_IN_DOUBT;
import static dev.primacy.core.safeguard.Safeguard.COMPARE_AND_SET;
import static dev.primacy.core.safeguard.Safeguard.DISCARD_VOIDS_DATA;
import static dev.primacy.core.safeguard.Safeguard.FORCE_LASTS_ONE_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.ONE_CHOICE_PER_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.UNIQUE_GRANTS;

import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.Adopted;
import dev.primacy.core.cluster.ReplicatedCommand.BeginAdoption;
import dev.primacy.core.cluster.ReplicatedCommand.BeginDrill;
import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.BeginForcedFailover;
import dev.primacy.core.cluster.ReplicatedCommand.BeginPause;
import dev.primacy.core.cluster.ReplicatedCommand.BeginSwitchoverEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.Bootstrap;
import dev.primacy.core.cluster.ReplicatedCommand.Bootstrapped;
import dev.primacy.core.cluster.ReplicatedCommand.CancelSwitchover;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeConfiguration;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.cluster.ReplicatedCommand.Choose;
import dev.primacy.core.cluster.ReplicatedCommand.ChooseStandbyLeader;
import dev.primacy.core.cluster.ReplicatedCommand.CompleteRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.cluster.ReplicatedCommand.EndDrill;
import dev.primacy.core.cluster.ReplicatedCommand.FollowSource;
import dev.primacy.core.cluster.ReplicatedCommand.GrantSyncStandby;
import dev.primacy.core.cluster.ReplicatedCommand.HandOver;
import dev.primacy.core.cluster.ReplicatedCommand.MeasureLoss;
import dev.primacy.core.cluster.ReplicatedCommand.NodeAdopted;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.PrepareSwitchover;
import dev.primacy.core.cluster.ReplicatedCommand.PromoteSite;
import dev.primacy.core.cluster.ReplicatedCommand.Register;
import dev.primacy.core.cluster.ReplicatedCommand.Release;
import dev.primacy.core.cluster.ReplicatedCommand.RemoveNode;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeCluster;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeFailovers;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeNode;
import dev.primacy.core.cluster.ReplicatedCommand.SiteCommand;
import dev.primacy.core.cluster.ReplicatedCommand.StepDown;
import dev.primacy.core.cluster.ReplicatedCommand.StopPrimary;
import dev.primacy.core.cluster.ReplicatedCommand.TakeWritesBack;
import dev.primacy.core.cluster.ReplicatedCommand.UpdateSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Handover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Operation.Adopting;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.Operation.Observing;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.Timeline.PossibleLoss;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The replicated record of one cluster. It changes only in {@link #apply}, which never throws.
 *
 * @param generation the generation of the managers that decide on this cluster
 * @param systemId PostgreSQL's system identifier, once the first node is created
 * @param epoch the newest epoch that was begun
 * @param primaryEpochs the last confirmed primary epoch and each one chosen since, oldest first
 * @param lastGrant the highest grant number given; none is ever given twice
 * @param lastTimeline the highest timeline number that a promotion may have taken
 * @param orderedTimelines those of the last promotions, oldest first; a later one may skip any of
 *     them
 * @param failovers the number of automatic failovers in succession; a primary that lasts or an
 *     operator sets it back to 0 (see {@link Policy.Budget})
 * @param crashes how many of these failovers followed a crash of the server
 * @param adoptedAt the log index at which the cluster was last adopted; 0 if it never was
 * @param history past and present operations, newest last
 * @param revision the log index of the last change, numbered by {@link
 *     RecoveryGeneration#toGlobalIndex}
 */
public record ClusterState(
    ClusterId id,
    RecoveryGeneration generation,
    OptionalLong systemId,
    Epoch epoch,
    Operation operation,
    List<PrimaryEpoch> primaryEpochs,
    Nodes nodes,
    long lastGrant,
    int lastTimeline,
    List<OrderedTimeline> orderedTimelines,
    SitePromotions sitePromotions,
    int failovers,
    int crashes,
    ClusterConfiguration configuration,
    Pauses pauses,
    long adoptedAt,
    List<OperationRecord> history,
    Rebuilds rebuilds,
    long revision) {

  public ClusterState {
    primaryEpochs = List.copyOf(primaryEpochs);
    history = List.copyOf(history);
    orderedTimelines = List.copyOf(orderedTimelines);
  }

  public static ClusterState create(ClusterId id, Policy policy, long index) {
    return create(
        id,
        ClusterConfiguration.createInitial(policy),
        false,
        RecoveryGeneration.FIRST,
        Epoch.NONE,
        index);
  }

  /** A cluster without nodes, whose first primary gets the epoch after {@code epoch}. */
  static ClusterState create(
      ClusterId id,
      ClusterConfiguration configuration,
      boolean observed,
      RecoveryGeneration generation,
      Epoch epoch,
      long index) {
    return new ClusterState(
        id,
        generation,
        OptionalLong.empty(),
        epoch,
        observed ? new Observing(Optional.empty()) : new Created(),
        List.of(),
        Nodes.NONE,
        0,
        Timeline.FIRST.number(),
        List.of(),
        SitePromotions.NONE,
        0,
        0,
        configuration,
        Pauses.NONE,
        0,
        List.of(),
        Rebuilds.NONE,
        generation.toGlobalIndex(index));
  }

  public Policy policy() {
    return configuration.policy();
  }

  /** How long commits wait for missing standbys; empty means for ever. */
  public Optional<Duration> asyncFallbackDelay() {
    return policy().asyncFallbackDelay(nodes.countJoinedStandbys());
  }

  /**
   * The current epoch with its primary. Empty before the first primary, while the cluster is
   * observed, and from the beginning of an epoch until its primary is chosen.
   */
  public Optional<PrimaryEpoch> primaryEpoch() {
    return isObserved() || primaryEpochs.isEmpty() || !primaryEpochs.getLast().epoch().equals(epoch)
        ? Optional.empty()
        : Optional.of(primaryEpochs.getLast());
  }

  /** The node that is, or is about to become, primary in the current epoch. */
  public Optional<NodeId> primary() {
    return primaryEpoch().map(PrimaryEpoch::primary);
  }

  /**
   * The lease that the primary needs: that of its newest rule with W = 0 that may be in effect. A
   * reinstated primary keeps the rules of its earlier primary epoch until it has loaded the new
   * one.
   */
  public Optional<LeaseTerms> findRequiredLease(NodeId primary) {
    return listAsyncRules(primary).reduce((_, newer) -> newer).flatMap(LoggedDurabilityRule::lease);
  }

  public boolean isLeased(NodeId primary) {
    return findRequiredLease(primary).isPresent();
  }

  /** The longest lease that the primary may hold. It may not have heard of a shorter one yet. */
  public Optional<LeaseTerms> findLongestLease(NodeId primary) {
    return listAsyncRules(primary)
        .flatMap(r -> r.lease().stream())
        .max(Comparator.comparing(LeaseTerms::lengthWithMargin));
  }

  /** Whether a watchdog backs every lease under which the primary may acknowledge commits. */
  public boolean isBackedByWatchdog(NodeId primary) {
    return isLeased(primary)
        && listAsyncRules(primary)
            .allMatch(r -> r.lease().flatMap(LeaseTerms::watchdog).isPresent());
  }

  /**
   * Whether the primary certainly asks this node before it extends its lease without managers. Each
   * order names all nodes, and the primary has accepted an order with one of its rules.
   */
  public boolean isInFollowerCheckOf(NodeId primary, NodeId node) {
    return !node.equals(primary)
        && nodes
            .find(node)
            .filter(n -> listAsyncRules(primary).allMatch(r -> n.registrationIndex() < r.number()))
            .isPresent();
  }

  private Stream<LoggedDurabilityRule> listAsyncRules(NodeId primary) {
    return primaryEpochs.stream()
        .filter(r -> r.primary().equals(primary))
        .flatMap(r -> r.rules().stream())
        .filter(r -> r.rule().isAsync());
  }

  /** Whether the node's tag names another upstream than the last primary, and is no mistake. */
  public boolean hasUpstreamTag(NodeId node) {
    return !primaryEpochs.isEmpty() && !upstreamTags().listPossibleUpstreams(node).isEmpty();
  }

  /** The tags under the last primary, which must exist. */
  public UpstreamTags upstreamTags() {
    return new UpstreamTags(nodes, primaryEpochs.getLast().primary());
  }

  /** How many more automatic failovers happen without a delay; may be negative. */
  public int failoversLeft() {
    return policy().budget().failovers() - failovers;
  }

  /** The last confirmed primary epoch, which is the one that subscribers see. */
  public Optional<PrimaryEpoch> lastConfirmedEpoch() {
    return primaryEpochs.isEmpty() || operation instanceof Bootstrapping
        ? Optional.empty()
        : Optional.of(primaryEpochs.getFirst())
            .filter(first -> first.origin() != PrimaryEpoch.Origin.SOURCE);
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
        primaryEpochs,
        nodes,
        lastGrant,
        lastTimeline,
        orderedTimelines,
        sitePromotions,
        failovers,
        crashes,
        configuration,
        pauses,
        adoptedAt,
        history.subList(Math.max(0, history.size() - count), history.size()),
        rebuilds.withLast(count),
        revision);
  }

  /** This record, which the agents kept, as the starting point for managers of a new generation. */
  ClusterState applyRecovery(RecoverCluster change, long index, long atMillis) {
    Draft draft = new Draft(this, change.generation().toGlobalIndex(index), Safeguards.ALL);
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
    if (pauses.forbids(command)) {
      return this;
    }
    Draft draft = new Draft(this, index, safeguards);
    switch (command) {
      case Register c -> draft.registerNode(c, atMillis);
      case UpdateSettings c when nodes.find(c.node()).isPresent() -> draft.updateSettings(c);
      case ChangeConfiguration c when changesConfiguration(c) -> draft.configure(c);
      case Bootstrap(NodeId node) when !isManaged() && !isObserved() && isStandby(node) ->
          draft.bootstrap(node);
      case Bootstrapped(long id) when operation instanceof Bootstrapping ->
          draft.completeBootstrap(id);
      case PrepareSwitchover(Switchover request)
          when isFreeFor(request) && isValidSwitchover(request) ->
          draft.prepareSwitchover(request, atMillis);
      case CancelSwitchover(OperationProblem problem)
          when operation instanceof PreparingSwitchover ->
          draft.cancelSwitchover(problem, atMillis);
      case StopPrimary c
          when operation instanceof PreparingSwitchover p && epoch.isBefore(c.epoch()) ->
          draft.stopPrimary(p, c);
      case BeginSwitchoverEpoch c
          when operation instanceof StoppingPrimary r
              && isSourceOrTarget(r.request(), c.preferred()) ->
          draft.beginSwitchoverEpoch(c);
      case BeginEpoch c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          draft.beginEpoch(c, atMillis);
      case BeginForcedFailover c when hasHadPrimary() && isForceable(c.request()) ->
          draft.beginForcedFailover(c, atMillis);
      case Choose c when mayChoose(c, safeguards) && areNodes(c.choice()) ->
          draft.choosePrimary(c.choice());
      case Confirm c when operation instanceof Promoting && c.epoch().equals(epoch) ->
          draft.confirmPrimary(c, atMillis);
      case ChangeRule c when hasLivePrimary() && mayAcknowledge(c.rule()) -> draft.changeRule(c);
      case ActivateRule c when hasLivePrimary() && isPending(c.number()) -> draft.activateRule(c);
      case GrantSyncStandby(NodeId node)
          when hasLivePrimary() && isStandby(node) && !isObserved(node) ->
          draft.admit(node);
      case MeasureLoss c when isLossUnmeasured(c) -> draft.recordMeasuredLoss(c);
      case OrderRebuild c when isObserved(c.node()) -> {
        if (c.reason() != RebuildReason.REQUESTED || !(hasLivePrimary() || isStandbyCluster())) {
          return this;
        }
        draft.discard(c.node(), c.justification(), atMillis);
      }
      case OrderRebuild c when (hasLivePrimary() || isStandbyCluster()) && mayLoseData(c.node()) ->
          draft.orderRebuild(c, atMillis);
      case OrderRebuild c when c.reason() == RebuildReason.REQUESTED && isSpare(c.node()) ->
          draft.orderRebuild(c, atMillis);
      case ResumeFailovers _ when failovers > 0 -> draft.resumeFailovers();
      case RemoveNode(NodeId node) when isRemovable(node) -> draft.remove(node);
      case BeginPause c when isManaged() && c.node().map(this::isStandby).orElse(true) ->
          draft.pause(c, atMillis);
      case ResumeNode(NodeId node, boolean discardAllowed) when pauses.isNodePaused(node) ->
          draft.resume(node, discardAllowed);
      case ResumeCluster c when isPaused() && c.primary().map(this::mayAdopt).orElse(true) ->
          draft.resume(c, atMillis);
      case BeginAdoption(Adoption request) when mayBegin(request) ->
          draft.beginAdoption(request, atMillis);
      case Adopted c
          when operation instanceof Adopting(var request, _) && matchesRequest(c, request) ->
          draft.completeAdoption(request, c, atMillis);
      case NodeAdopted(NodeId node) when hasLivePrimary() && adoptionToken(node).isPresent() ->
          draft.markManaged(node);
      case NodeAdopted(NodeId node) when isStandbyCluster() && adoptionToken(node).isPresent() ->
          draft.adoptWithoutGrant(node);
      case Release c when isManaged() || operation instanceof Adopting -> draft.release(c);
      case FollowSource c when operation instanceof Following f -> draft.acceptForks(f, c);
      case FollowSource c
          when source().isConfigured() && (hasHadPrimary() || operation instanceof Created) ->
          draft.follow(Optional.empty(), c.acceptedForks(), atMillis);
      case HandOver c
          when operation instanceof StoppingPrimary(var request, _)
              && request.successor().isPresent() ->
          draft.handOver(request, c, atMillis);
      case ChooseStandbyLeader c when operation instanceof Following f && isStandby(c.node()) ->
          draft.chooseStandbyLeader(f, c);
      case CompleteRebuild(NodeId node) when isStandbyCluster() -> draft.completeRebuild(node);
      case BeginDrill(var drill)
          when operation instanceof Following f
              && f.drill().isEmpty()
              && isStandby(drill.node())
              && !isOutOfService(drill.node()) ->
          draft.beginDrill(f, drill, atMillis);
      case EndDrill _ when operation instanceof Following f && f.drill().isPresent() ->
          draft.endDrill(f);
      case PromoteSite c
          when isStandbyCluster() && epoch.isBefore(c.epoch()) && isStandby(c.preferred()) ->
          draft.promoteSite(c, atMillis);
      case StepDown c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          draft.stepDown(c, atMillis);
      case TakeWritesBack c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          draft.takeWritesBack(c, atMillis);
      case UpdateSettings _,
          BeginAdoption _,
          SiteCommand _,
          Adopted _,
          NodeAdopted _,
          Release _,
          ChangeConfiguration _,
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
          BeginPause _,
          ResumeNode _,
          ResumeCluster _,
          ResumeFailovers _ -> {
        return this;
      }
    }
    return draft.build();
  }

  /** Whether the cluster is managed, and has a primary or is to get the next one. */
  public boolean hasHadPrimary() {
    return !(operation instanceof Created
        || operation instanceof Bootstrapping
        || isObserved()
        || isStandbyCluster());
  }

  /** Whether Primacy controls the servers, and they have a database or copy one from the source. */
  public boolean isManaged() {
    return hasHadPrimary() || isStandbyCluster();
  }

  /** Whether the cluster is managed, and no change of the primary is under way. */
  public boolean isSettled() {
    return operation instanceof Steady || isStandbyCluster();
  }

  /** Whether the cluster is observed, and was a standby cluster until its release. */
  public boolean isReleasedStandbyCluster() {
    return isObserved() && primaryEpochs.isEmpty() && systemId.isPresent();
  }

  /** Whether the cluster follows another site. It then has no primary epochs. */
  public boolean isStandbyCluster() {
    return operation instanceof Following;
  }

  /** Whether this site has stepped down for the other one, and does not follow it yet. */
  public boolean isReplaced() {
    return hasHadPrimary() && sitePromotions.isOtherLater();
  }

  /** The node that streams from the other site; empty unless this is a standby cluster. */
  public Optional<NodeId> standbyLeader() {
    return following().flatMap(Following::leader);
  }

  /** Present if this is a standby cluster. */
  public Optional<Following> following() {
    return operation instanceof Following following ? Optional.of(following) : Optional.empty();
  }

  /** Present while a node of this standby cluster serves a drill. */
  public Optional<SiteDrill> drill() {
    return following().flatMap(Following::drill);
  }

  /** Whether this node serves a drill. */
  public boolean isInDrill(NodeId node) {
    return drill().filter(drill -> drill.node().equals(node)).isPresent();
  }

  public SourceSettings source() {
    return configuration.postgres().source();
  }

  /** Whether Primacy controls none of the servers. That includes the first step of an adoption. */
  public boolean isObserved() {
    return operation instanceof Observing || operation instanceof Adopting;
  }

  /** Whether Primacy does not control this node's server. */
  public boolean isObserved(NodeId node) {
    return isObserved() || nodes.find(node).flatMap(Node::observed).isPresent();
  }

  /** The node that was released as the primary; empty unless the cluster is observed. */
  public Optional<NodeId> releasedPrimary() {
    Operation observing = operation instanceof Adopting adopting ? adopting.before() : operation;
    return observing instanceof Observing(var primary) ? primary : Optional.empty();
  }

  /** The token that shows that the node is ready; empty unless it is being adopted. */
  public OptionalLong adoptionToken(NodeId node) {
    if (operation instanceof Adopting(var request, _) && request.keepsDataOf(node)) {
      return OptionalLong.of(request.token());
    }
    return nodes
        .find(node)
        .flatMap(Node::observed)
        .map(Node.Observed::token)
        .orElse(OptionalLong.empty());
  }

  /**
   * The active durability rule, once it also covers the commits from before an adoption or from a
   * pause. From then on, the guarantees of that rule hold.
   */
  public Optional<DurabilityRule> provenRule() {
    return primaryEpoch()
        .filter(last ->
            lastConfirmedEpoch().equals(Optional.of(last))
                && !isPaused()
                && !pauses.leavesInDoubt(last))
        .map(last -> last.rules().getFirst().rule());
  }

  private boolean mayBegin(Adoption request) {
    return (isObserved() || isSettled())
        && nodes.find(request.primary()).isPresent()
        && !request.standbys().contains(request.primary())
        && request.discarded().stream().noneMatch(request::keepsDataOf)
        && Stream.concat(request.standbys().stream(), request.discarded().stream())
            .allMatch(node -> nodes.find(node).isPresent() && isObserved(node));
  }

  private static boolean matchesRequest(Adopted c, Adoption request) {
    return (request.standbyCluster() || c.lineage().current().equals(request.timeline()))
        && request.standbys().containsAll(c.syncStandbys());
  }

  private boolean changesConfiguration(ChangeConfiguration c) {
    return !configuration.withNextVersion(c.policy(), c.postgres()).equals(configuration);
  }

  /** Whether an operator's restart of the primary is under way. */
  public boolean isRestarting() {
    return !history.isEmpty()
        && history.getLast().outcome() == OperationRecord.Outcome.UNDER_WAY
        && history.getLast().planned().filter(Switchover::isRestart).isPresent();
  }

  /** Whether an operator has paused the whole cluster. */
  public boolean isPaused() {
    return pauses.cluster().isPresent();
  }

  /**
   * Whether the node is paused or has joined with its own data, and neither commits nor a failover
   * need it any more. Until then it works as usual, because it may be the only standby with the
   * last commits.
   */
  public boolean isOutOfService(NodeId node) {
    return (pauses.isNodePaused(node) || nodes.find(node).flatMap(Node::observed).isPresent())
        && primaryEpochs.stream()
            .noneMatch(e ->
                e.primary().equals(node)
                    || e.rules().stream().anyMatch(r -> r.rule().includes(node)));
  }

  private boolean mayAdopt(ResumeCluster.PromotedByHand promoted) {
    return nodes
            .find(promoted.node())
            .filter(n -> n.observed().isEmpty() && !n.isDiscarded())
            .isPresent()
        && !isStandbyCluster()
        && epoch.isBefore(promoted.epoch());
  }

  private boolean hasLivePrimary() {
    return operation instanceof Steady
        || operation instanceof PreparingSwitchover
        || operation instanceof Promoting;
  }

  /** A fault does not wait for the preparation of an operator's switchover. */
  private boolean isFreeFor(Switchover request) {
    return operation instanceof Steady
        || (operation instanceof PreparingSwitchover(var earlier, _)
            && request.isForFault()
            && !earlier.isForFault());
  }

  private boolean isValidSwitchover(Switchover request) {
    return primary().filter(request.from()::equals).isPresent()
        && (request.isRestart() || isStandby(request.to()));
  }

  private boolean isForceable(ForcedFailover request) {
    return epoch.isBefore(request.epoch())
        && primaryEpochs.getLast().primary().equals(request.from())
        && nodes.find(request.to()).isPresent();
  }

  private boolean isLossUnmeasured(MeasureLoss c) {
    return history.stream()
        .filter(r -> r.id() == c.operation())
        .flatMap(r -> r.losses().stream())
        .anyMatch(l -> l.primary().equals(c.primary()) && l.bytes().isEmpty());
  }

  private static boolean isSourceOrTarget(Switchover request, NodeId node) {
    return request.from().equals(node) || request.to().equals(node);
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
            || primaryEpoch()
                .map(r -> r.newestRule().rule())
                .filter(rule -> rule.lacksSyncStandbys() && !rule.includes(node))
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
        && primaryEpoch()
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
    long enrolled = nodes.find(node).map(Node::registrationIndex).orElse(0L);
    return primaryEpoch()
        .filter(primaryEpoch ->
            primaryEpoch.rules().stream()
                .anyMatch(r -> r.rule().includes(node) && enrolled <= r.number()))
        .isPresent();
  }

  /** Whether the node is a standby that no operation needs, and for which no commit may wait. */
  public boolean isRemovable(NodeId node) {
    if (operation instanceof Observing) {
      // Subscribers still get the address of the last primary.
      return isStandby(node)
          && lastConfirmedEpoch().filter(last -> last.primary().equals(node)).isEmpty();
    }

    if (isStandbyCluster()) {
      return isStandby(node);
    }
    return operation instanceof Steady
        && isStandby(node)
        && primaryEpochs.getLast().rules().stream().noneMatch(r -> r.rule().includes(node));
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
    return primaryEpoch().stream()
        .flatMap(r -> r.rules().stream())
        .anyMatch(r -> r.number() == number && r.stage() == PENDING);
  }

  /** A mutable copy of a cluster's state, used while one command is applied. */
  private static final class Draft {
    /** The number of operations that the record keeps. */
    private static final int HISTORY = 32;

    /**
     * Numbers skipped when a record is recovered, because nodes that did not answer may know later
     * ones. Ten epochs are far more than a day brings. Each may have taken a timeline number, which
     * costs a history file.
     */
    private static final int EPOCHS_LEFT_FREE = 10;

    private static final int GRANTS_LEFT_FREE = 1000;

    private final ClusterState before;
    private final long index;
    private final Safeguards safeguards;
    private RecoveryGeneration generation;
    private OptionalLong systemId;
    private Epoch epoch;
    private Operation operation;
    private final List<PrimaryEpoch> primaryEpochs;
    private Nodes nodes;
    private long lastGrant;
    private int lastTimeline;
    private final List<OrderedTimeline> orderedTimelines;
    private SitePromotions sitePromotions;
    private int failovers;
    private int crashes;
    private Pauses pauses;
    private long adoptedAt;
    private Rebuilds rebuilds;
    private ClusterConfiguration configuration;
    private final List<OperationRecord> history;

    Draft(ClusterState before, long index, Safeguards safeguards) {
      this.before = before;
      this.index = index;
      this.safeguards = safeguards;
      generation = before.generation();
      systemId = before.systemId();
      epoch = before.epoch();
      configuration = before.configuration();
      operation = before.operation();
      primaryEpochs = new ArrayList<>(before.primaryEpochs());
      nodes = before.nodes();
      lastGrant = before.lastGrant();
      lastTimeline = before.lastTimeline();
      orderedTimelines = new ArrayList<>(before.orderedTimelines());
      sitePromotions = before.sitePromotions();
      failovers = before.failovers();
      crashes = before.crashes();
      pauses = before.pauses();
      adoptedAt = before.adoptedAt();
      rebuilds = before.rebuilds();
      history = new ArrayList<>(before.history());
    }

    void registerNode(Register c, long atMillis) {
      Optional<Node.Rebuild> rebuild =
          nodes.find(c.node()).flatMap(Node::rebuild).filter(Node.Rebuild::voidsData);
      Optional<Node.Observed> observed =
          c.observed()
              ? Optional.of(Node.Observed.UNTIL_ADOPTED)
              : nodes.find(c.node()).flatMap(Node::observed);
      boolean joined = nodes.find(c.node()).filter(Node::joined).isPresent();
      nodes =
          nodes.with(
              c.node(),
              new Node(
                  c.settings(),
                  index,
                  c.enrolmentIndex(),
                  Optional.empty(),
                  rebuild,
                  observed,
                  joined));
      if (c.outdated()) {
        discardData(
            new OrderRebuild(
                c.node(), RebuildReason.MISSED_RECOVERY, RebuildJustification.DISCARDED_BEFORE),
            true,
            atMillis);
      }
    }

    void updateSettings(ReplicatedCommand.UpdateSettings c) {
      nodes = nodes.update(c.node(), node -> node.withSettings(c.settings()));
    }

    /**
     * Makes {@code node} the first primary. This also replaces an earlier choice that was never
     * bootstrapped.
     */
    void bootstrap(NodeId node) {
      primaryEpochs.clear();
      epoch = epoch.next();
      operation = new Bootstrapping();
      LoggedDurabilityRule rule =
          new LoggedDurabilityRule(
              index,
              DurabilityRule.NONE_REQUIRED,
              ACTIVE,
              Optional.of(new LoggedDurabilityRule.Floor.FirstWal(Timeline.FIRST)),
              before.policy().lease());
      primaryEpochs.add(
          new PrimaryEpoch(
              epoch,
              node,
              PrimaryEpoch.Origin.BOOTSTRAPPED,
              index,
              Timeline.FIRST,
              ++lastGrant,
              new Position(Timeline.FIRST, Lsn.ZERO),
              Lineage.FIRST,
              List.of(rule),
              false));
    }

    void completeBootstrap(long id) {
      systemId = OptionalLong.of(id);
      nodes = nodes.update(primaryEpochs.getLast().primary(), Node::asJoined);
      operation = new Steady();
    }

    void prepareSwitchover(Switchover request, long atMillis) {
      failovers += request.isForFault() ? 1 : 0;
      operation = new PreparingSwitchover(request, index);
      addToHistory(OperationRecord.forSwitchover(index, epoch.next(), request, atMillis));
    }

    void cancelSwitchover(OperationProblem problem, long atMillis) {
      operation = new Steady();
      replaceLastRecord(history.getLast().abort(atMillis, problem));
    }

    void stopPrimary(PreparingSwitchover prepared, StopPrimary c) {
      epoch = c.epoch();
      operation = new StoppingPrimary(prepared.request(), index);
      replaceLastRecord(history.getLast().withEpoch(epoch));
    }

    /**
     * Begins the phase in which the standbys, too, stop acknowledging commits of the old primary.
     */
    void beginSwitchoverEpoch(BeginSwitchoverEpoch c) {
      operation =
          new ChoosingPrimary(
              history.getLast().cause(), index, Optional.of(c.preferred()), Optional.empty());
      nodes = nodes.updateAll(Node::withoutGrant);
      replaceLastRecord(history.getLast().withProblem(c.problem()));
    }

    void beginEpoch(BeginEpoch c, long atMillis) {
      // A forced failover covers one epoch only: the operator must accept a loss again for the
      // next.
      Optional<ForcedFailover> stillForced =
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
      operation = new ChoosingPrimary(c.cause(), index, Optional.empty(), stillForced);
      nodes = nodes.updateAll(Node::withoutGrant);
      // Another attempt to promote this site may lack the source's last commits too.
      Optional<OperationProblem> stillPromoted =
          before.lastConfirmedEpoch().isEmpty()
                  && !history.isEmpty()
                  && history.getLast().hasProblem(OperationProblem.Kind.SITE_PROMOTED)
              ? history.getLast().problem()
              : Optional.empty();
      addToHistory(
          OperationRecord.forFailover(index, epoch, c.cause(), stillForced, atMillis)
              .withProblem(stillPromoted));
    }

    void beginForcedFailover(BeginForcedFailover c, long atMillis) {
      Optional<ForcedFailover> request = Optional.of(c.request());
      epoch = c.request().epoch();
      operation = new ChoosingPrimary(c.cause(), index, Optional.of(c.request().to()), request);
      nodes = nodes.updateAll(Node::withoutGrant);
      addToHistory(OperationRecord.forFailover(index, epoch, c.cause(), request, atMillis));
    }

    /**
     * Takes over a record that was recovered from the agents.
     *
     * <p>Nodes that an operator declared lost may know of a later epoch, and of commits
     * acknowledged in it. So a new epoch begins, in which the other nodes must give their evidence.
     * The data of the lost nodes count for nothing.
     */
    void recover(RecoverCluster c, long atMillis) {
      // Managers of each generation in between may have recovered this record too, and gone on.
      long generations = Math.max(1, c.generation().number() - generation.number());
      generation = c.generation();
      lastGrant += generations * GRANTS_LEFT_FREE;
      resumeFailovers(); // an operator has just looked at this cluster
      if (c.gone().isEmpty() || !(before.isManaged() || before.isObserved())) {
        return;
      }
      epoch = new Epoch(epoch.number() + generations * EPOCHS_LEFT_FREE);
      lastTimeline += (int) generations * EPOCHS_LEFT_FREE;
      if (before.isObserved()) {
        return; // the next adoption examines every node
      }

      nodes = nodes.updateAll(Node::withoutGrant);
      for (NodeId node : c.gone()) {
        if (nodes.find(node).filter(n -> !n.isDiscarded() && n.observed().isEmpty()).isPresent()) {
          discardData(
              new OrderRebuild(node, RebuildReason.MISSED_RECOVERY, RebuildJustification.RECOVER),
              true,
              atMillis);
        }
      }
      if (before.isStandbyCluster()) {
        return;
      }
      EpochCause cause =
          new EpochCause(primaryEpochs.getLast().primary(), Verdict.UNKNOWN, List.of());
      operation = new ChoosingPrimary(cause, index, Optional.empty(), Optional.empty());
      addToHistory(
          OperationRecord.forFailover(index, epoch, cause, Optional.empty(), atMillis)
              .withProblem(Optional.of(OperationProblem.forLostManagers(c.gone()))));
    }

    private void addToHistory(OperationRecord record) {
      history.replaceAll(OperationRecord::supersede);
      history.add(record);
      if (history.size() > HISTORY) {
        history.removeFirst();
      }
    }

    private void rememberTimeline(OrderedTimeline ordered) {
      // A promotion that never began has given its number back.
      orderedTimelines.removeIf(earlier -> !earlier.timeline().isBelow(ordered.timeline()));
      orderedTimelines.add(ordered);
      if (orderedTimelines.size() > HISTORY) {
        orderedTimelines.removeFirst();
      }
    }

    void choosePrimary(PrimaryChoice choice) {
      for (FencingEvidence fence : choice.fences()) {
        if (!(fence instanceof FencingEvidence.SelfChosen)) {
          primaryEpochs.replaceAll(r -> r.epoch().equals(fence.epoch()) ? r.asFenced() : r);
        }
      }
      List<Loss> losses = primaryEpochs.stream().flatMap(r -> Loss.of(r, choice).stream()).toList();
      boolean promoted = choice.origin() == PrimaryEpoch.Origin.PROMOTED;
      Timeline timeline =
          promoted
              ? Timeline.ofPromotion(choice.timeline(), index, determinePossibleLoss(choice))
              : choice.position().timeline();
      if (promoted && sitePromotions.underWay()) {
        timeline = timeline.asSitePromotion(sitePromotions.own().isBesidePrimary());
        sitePromotions = sitePromotions.withOwnUnderWay(timeline);
      }
      lastTimeline = Math.max(lastTimeline, timeline.number());
      if (promoted) {
        rememberTimeline(new OrderedTimeline(timeline, choice.position()));
      }
      long own = ++lastGrant;
      List<SyncStandbyGrant> syncStandbys = new ArrayList<>();
      choice.followers().forEach(node -> syncStandbys.add(issueGrant(node)));
      DurabilityRule rule =
          choice.required() == 0
              ? DurabilityRule.NONE_REQUIRED
              : DurabilityRule.anyOf(choice.required(), syncStandbys);
      Optional<LoggedDurabilityRule.Floor> floor =
          rule.isAsync()
              ? Optional.of(
                  promoted
                      ? new LoggedDurabilityRule.Floor.FirstWal(timeline)
                      : new LoggedDurabilityRule.Floor.Marker(epoch))
              : Optional.empty();
      primaryEpochs.add(
          new PrimaryEpoch(
              epoch,
              choice.candidate(),
              choice.origin(),
              index,
              timeline,
              own,
              choice.position(),
              choice.lineage(),
              List.of(
                  new LoggedDurabilityRule(
                      index,
                      rule,
                      ACTIVE,
                      floor,
                      before.policy().leaseFor(rule, findLastLeaseLength()))),
              false));
      operation = new Promoting(choice, index);
      nodes = nodes.update(choice.candidate(), Node::asJoined);
      rebuilds = rebuilds.withoutConsent(List.of(choice.candidate()));
      pauses = pauses.without(choice.candidate()); // it was not out of service yet

      replaceLastRecord(history.getLast().withChoice(choice, losses));
    }

    /** A choice may rest on an unconfirmed one, and then lacks what that one has lost. */
    private PossibleLoss determinePossibleLoss(PrimaryChoice choice) {
      if (choice.completeness().stream().anyMatch(Completeness.LossAccepted.class::isInstance)
          || hasUnconfirmedPromotion(PossibleLoss.ACCEPTED)
          || (sitePromotions.underWay() && before.lastConfirmedEpoch().isPresent()) // taken back
          || mayLackUnknownCommits()) {
        return PossibleLoss.ACCEPTED;
      }
      return choice.completeness().stream().anyMatch(Completeness::mayLoseCommits)
              || hasUnconfirmedPromotion(PossibleLoss.WITHIN_LIMIT)
          ? PossibleLoss.WITHIN_LIMIT
          : PossibleLoss.NONE;
    }

    private boolean hasUnconfirmedPromotion(PossibleLoss loss) {
      return primaryEpochs.stream()
          .skip(1)
          .anyMatch(e ->
              e.origin() == PrimaryEpoch.Origin.PROMOTED && e.timeline().hasPossibleLoss(loss));
    }

    /** No evidence covers a source that has not handed over, or nodes that a recovery left out. */
    private boolean mayLackUnknownCommits() {
      PrimaryEpoch first = primaryEpochs.getFirst();
      boolean isHandedOver =
          history.stream()
              .anyMatch(r ->
                  r.id() == first.decision()
                      && r.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER));
      return (first.origin() == PrimaryEpoch.Origin.SOURCE && !isHandedOver)
          || nodes.byId().values().stream()
              .flatMap(node -> node.rebuild().stream())
              .anyMatch(
                  r -> r.reason() == RebuildReason.MISSED_RECOVERY && r.order() > first.decision());
    }

    /**
     * Forgets all earlier epochs. Their primaries are fenced, and their acknowledged commits
     * precede the epoch marker in the WAL. So evidence for this epoch is now evidence for them too.
     */
    void confirmPrimary(Confirm c, long atMillis) {
      PrimaryEpoch primaryEpoch = primaryEpochs.getLast().withLineage(c.lineage());
      primaryEpochs.clear();
      primaryEpochs.add(primaryEpoch);
      operation = new Steady();
      sitePromotions = sitePromotions.withNoneUnderWay();
      replaceLastRecord(history.getLast().confirm(atMillis, c.phaseTimes()));
    }

    void changeRule(DurabilityRule rule) {
      changeRule(new ChangeRule(rule, Optional.empty(), findLastLeaseLength(), List.of()));
    }

    /** Only the leader knows the election timeout, so only {@link ChangeRule} shortens a lease. */
    private Duration findLastLeaseLength() {
      return before.primaryEpochs().reversed().stream()
          .flatMap(last -> last.newestRule().lease().stream())
          .findFirst()
          .map(LeaseTerms::length)
          .orElse(Duration.ZERO);
    }

    void changeRule(ChangeRule c) {
      DurabilityRule rule = c.rule();
      PrimaryEpoch primaryEpoch = primaryEpochs.getLast();
      for (SyncStandbyGrant a : primaryEpoch.newestRule().rule().syncStandbys()) {
        // A paused node keeps its grant, so that it still streams when its agent lets go of it.
        if (!rule.includes(a.node())
            && !pauses.isNodePaused(a.node())
            && !c.busyStandbys().contains(a.node())
            && nodes.grantOf(a.node()).filter(a::equals).isPresent()) {
          nodes = nodes.update(a.node(), Node::withoutGrant);
        }
      }
      List<LoggedDurabilityRule> rules = new ArrayList<>(primaryEpoch.rules());
      Optional<LeaseTerms> lease =
          before.policy().leaseFor(rule, c.shortestLease()).map(l -> l.withWatchdog(c.watchdog()));
      rules.add(new LoggedDurabilityRule(index, rule, PENDING, Optional.empty(), lease));
      replaceLastPrimaryEpoch(primaryEpoch.withRules(rules));
    }

    void activateRule(ActivateRule c) {
      PrimaryEpoch primaryEpoch = primaryEpochs.getLast();
      List<LoggedDurabilityRule> rules =
          primaryEpoch.rules().stream()
              .filter(r -> r.number() >= c.number())
              .map(r -> r.number() == c.number() ? r.activate(c.floor()) : r)
              .toList();
      replaceLastPrimaryEpoch(primaryEpoch.withRules(rules));
    }

    void configure(ChangeConfiguration c) {
      configuration = configuration.withNextVersion(c.policy(), c.postgres());
    }

    void admit(NodeId node) {
      issueGrant(node);
    }

    void recordMeasuredLoss(MeasureLoss c) {
      history.replaceAll(
          r -> r.id() == c.operation() ? r.withMeasuredLoss(c.primary(), c.bytes()) : r);
    }

    void orderRebuild(OrderRebuild c, long atMillis) {
      discardData(c, false, atMillis);
    }

    /** Gives every order to rebuild. Only the first copy of a new node leaves no entry. */
    private void discardData(OrderRebuild c, boolean voidsData, long atMillis) {
      lastTimeline = Math.max(lastTimeline, c.takenTimeline());
      Node.Rebuild order = new Node.Rebuild(index, c.reason(), voidsData);
      nodes = nodes.update(c.node(), node -> node.withRebuild(order));
      if (c.justification() != RebuildJustification.NO_DATA
          || nodes.find(c.node()).filter(Node::joined).isPresent()) {
        rebuilds =
            rebuilds.with(
                new Rebuilds.Ordered(
                    index, atMillis, c.node(), c.reason(), c.justification(), c.wal()));
      }
    }

    void remove(NodeId node) {
      nodes = nodes.without(node);
      rebuilds = rebuilds.withoutConsent(List.of(node));
      if (operation instanceof Following f) {
        operation =
            f.withLeader(f.leader().filter(leader -> !leader.equals(node)))
                .withDrill(f.drill().filter(drill -> !drill.node().equals(node)));
      }
      pauses = pauses.without(node);
    }

    void pause(BeginPause c, long atMillis) {
      pauses = pauses.with(c.node(), c.pause());
      if (c.node().isEmpty() && operation instanceof PreparingSwitchover) {
        // Otherwise poolers would hold their clients for a switchover that does not come.
        cancelSwitchover(OperationProblem.of(OperationProblem.Kind.PAUSED), atMillis);
      }
    }

    /**
     * Takes the node's grant, so that its WAL is compared with the primary's before it counts
     * again.
     */
    void resume(NodeId node, boolean discardAllowed) {
      rebuilds = rebuilds.withConsent(discardAllowed ? List.of(node) : List.of());
      if (before.isOutOfService(node) && nodes.grantOf(node).isPresent()) {
        nodes = nodes.update(node, Node::withoutGrant);
      }
      pauses = pauses.without(node);
    }

    /** Lets the primary load and prove its rule again: see {@link Pauses#leavesInDoubt}. */
    void resume(ResumeCluster c, long atMillis) {
      pauses = pauses.withClusterResumed(index);
      resumeFailovers();
      c.primary().ifPresent(promoted -> adopt(promoted, atMillis));
      rebuilds = rebuilds.withConsent(c.discardAllowed());
      if (operation instanceof Steady || operation instanceof Promoting) {
        changeRule(primaryEpochs.getLast().newestRule().rule());
      }
    }

    private void adopt(ResumeCluster.PromotedByHand promoted, long atMillis) {
      epoch = promoted.epoch();
      operation = new Steady();
      nodes =
          nodes
              .updateAll(Node::withoutGrant)
              .update(promoted.node(), n -> n.withGrant(Optional.empty()));
      pauses = pauses.without(promoted.node());
      EpochCause cause =
          new EpochCause(primaryEpochs.getLast().primary(), Verdict.REPLACED_ON_REQUEST, List.of());
      addToHistory(
          OperationRecord.forFailover(index, epoch, cause, Optional.empty(), atMillis)
              .withProblem(Optional.of(OperationProblem.forManualPromotion(promoted.node())))
              .confirm(atMillis, List.of()));
      keepRunningPrimary(
          promoted.node(),
          promoted.lineage(),
          promoted.flushed(),
          DurabilityRule.anyOf(configuration.policy().required(), List.of()));
    }

    /**
     * Confirms a primary that no choice has made. Its rule gets an earlier number, so the epoch
     * begins in doubt.
     */
    private void keepRunningPrimary(
        NodeId node, Lineage lineage, Lsn flushed, DurabilityRule rule) {
      nodes = nodes.update(node, Node::asJoined);
      rebuilds = rebuilds.withoutConsent(List.of(node));
      sitePromotions = sitePromotions.withNoneUnderWay();
      Timeline timeline = lineage.current();
      lastTimeline = Math.max(lastTimeline, timeline.number());
      primaryEpochs.clear();
      primaryEpochs.add(
          new PrimaryEpoch(
              epoch,
              node,
              PrimaryEpoch.Origin.REINSTATED,
              index,
              timeline,
              ++lastGrant,
              new Position(timeline, flushed),
              lineage,
              List.of(new LoggedDurabilityRule(before.revision(), rule, ACTIVE, Optional.empty())),
              false));
    }

    void beginAdoption(Adoption request, long atMillis) {
      // The agents void all grants up to this new number. So even a manager that has missed the
      // release sees that the positions which it remembers are those of other data.
      lastGrant++;
      if (before.isObserved()) {
        operation = new Adopting(request, new Observing(before.releasedPrimary()));
        return;
      }
      Optional<Node.Observed> adopting =
          Optional.of(new Node.Observed(OptionalLong.of(request.token())));
      request.standbys().forEach(node -> nodes = nodes.update(node, n -> n.withObserved(adopting)));
      request.discarded().forEach(node -> discard(node, RebuildJustification.ADOPT, atMillis));
    }

    void completeAdoption(Adoption request, Adopted c, long atMillis) {
      boolean isSameDatabase = systemId.equals(OptionalLong.of(request.systemId()));
      lastTimeline = Math.max(isSameDatabase ? lastTimeline : 0, c.takenTimeline());
      orderedTimelines.clear();
      rebuilds = rebuilds.withoutConsent(rebuilds.discardAllowed());
      sitePromotions =
          isSameDatabase ? sitePromotions.withOther(Timeline.FIRST, false) : SitePromotions.NONE;
      systemId = OptionalLong.of(request.systemId());
      adoptedAt = index;
      // Nobody knows by which rules the primary has acknowledged commits so far.
      if (safeguards.isOn(ADOPTION_BEGINS_IN_DOUBT)) {
        pauses = pauses.withClusterResumed(index);
      }
      for (NodeId node : nodes.ids()) {
        if (request.discarded().contains(node)) {
          discard(node, RebuildJustification.ADOPT, atMillis);
        } else if (request.keepsDataOf(node) || c.empty().contains(node)) {
          markManaged(node);
        } else {
          markObserved(node);
        }
      }
      if (request.standbyCluster()) {
        nodes.ids().stream().filter(request::keepsDataOf).forEach(this::adoptWithoutGrant);
        follow(Optional.empty(), List.of(), atMillis);
        operation = ((Following) operation).withLeader(Optional.of(request.primary()));
      } else {
        adoptPrimary(request, c);
      }
    }

    private void adoptPrimary(Adoption request, Adopted c) {
      epoch = epoch.next();
      operation = new Steady();
      request.standbys().forEach(this::admit);
      List<SyncStandbyGrant> named =
          c.syncStandbys().stream()
              .distinct()
              .flatMap(node -> nodes.grantOf(node).stream())
              .toList();
      int required = Math.min(named.size(), configuration.policy().required());
      DurabilityRule rule =
          required == 0 ? DurabilityRule.NONE_REQUIRED : DurabilityRule.anyOf(required, named);
      keepRunningPrimary(request.primary(), c.lineage(), c.flushed(), rule);
      changeRule(rule);
    }

    /** The node must count as joined, or the site's first primary would wait for no standby. */
    void adoptWithoutGrant(NodeId node) {
      markManaged(node);
      nodes = nodes.update(node, Node::asJoined);
    }

    void markManaged(NodeId node) {
      nodes = nodes.update(node, n -> n.withObserved(Optional.empty()));
    }

    private void markObserved(NodeId node) {
      nodes = nodes.update(node, n -> n.withObserved(Optional.of(Node.Observed.UNTIL_ADOPTED)));
    }

    /** Discarded data may hold more WAL than restored ones, and would win the next failover. */
    void discard(NodeId node, RebuildJustification justification, long atMillis) {
      discardData(
          new OrderRebuild(node, RebuildReason.DISCARDED, justification),
          safeguards.isOn(DISCARD_VOIDS_DATA),
          atMillis);
    }

    /** Keeps the primary epochs, so that subscribers keep their topology. */
    void release(Release c) {
      operation = new Observing(c.primary());
      pauses = Pauses.NONE;
      resumeFailovers();
      history.replaceAll(OperationRecord::supersede);
      nodes = nodes.updateAll(Node::withoutGrant);
      for (NodeId node : nodes.ids()) {
        nodes.find(node).flatMap(Node::observed).ifPresent(_ -> markObserved(node));
      }
    }

    /** Forgets all primaries. The clock serves only as a number that no other site has. */
    void follow(Optional<Handover> handover, List<Lsn> acceptedForks, long atMillis) {
      epoch = epoch.next();
      operation =
          new Following(
              (atMillis << 20) + index,
              Optional.empty(),
              handover,
              acceptedForks,
              Optional.empty());
      primaryEpochs.clear();
      orderedTimelines.clear();
      rebuilds = rebuilds.withoutConsent(rebuilds.discardAllowed());
      nodes = nodes.updateAll(Node::withoutGrant);
      history.replaceAll(OperationRecord::supersede);
      resumeFailovers();
    }

    void acceptForks(Following f, FollowSource c) {
      operation = new Following(f.id(), f.leader(), f.handover(), c.acceptedForks(), f.drill());
    }

    void handOver(Switchover request, HandOver c, long atMillis) {
      replaceLastRecord(history.getLast().confirm(atMillis, List.of()));
      Handover handover =
          new Handover(
              request.successor().orElseThrow(),
              epoch.next(),
              primaryEpochs.getLast().lineage(),
              c.end(),
              lastTimeline);
      follow(Optional.of(handover), List.of(), atMillis);
    }

    void chooseStandbyLeader(Following following, ChooseStandbyLeader c) {
      operation = following.withLeader(Optional.of(c.node()));
      systemId = OptionalLong.of(systemId.orElse(c.systemId()));
    }

    void completeRebuild(NodeId node) {
      nodes = nodes.update(node, n -> n.withGrant(Optional.empty()));
    }

    void beginDrill(Following f, SiteDrill drill, long atMillis) {
      operation = f.withDrill(Optional.of(drill));
      discardData(
          new OrderRebuild(drill.node(), RebuildReason.DRILL, RebuildJustification.DRILL),
          true,
          atMillis);
    }

    void endDrill(Following f) {
      operation = f.withDrill(Optional.empty());
    }

    void promoteSite(PromoteSite c, long atMillis) {
      primaryEpochs.add(buildSourceEpoch(c));
      beginSitePromotion(c.takenTimeline(), c.besidePrimary());
      OperationProblem.Kind kind =
          c.handedOver()
              ? OperationProblem.Kind.SITE_SWITCHOVER
              : OperationProblem.Kind.SITE_PROMOTED;
      beginSiteEpoch(c.epoch(), Optional.of(c.preferred()), kind, atMillis);
    }

    private void beginSitePromotion(int takenTimeline, boolean besidePrimary) {
      lastTimeline =
          Math.max(Math.max(lastTimeline, takenTimeline), sitePromotions.other().number());
      sitePromotions =
          sitePromotions.withOwnUnderWay(
              new Timeline(lastTimeline + 1, 0).asSitePromotion(besidePrimary));
    }

    /** Keeps the primary epochs, so that a later primary still holds every commit of this site. */
    void stepDown(StepDown c, long atMillis) {
      sitePromotions = sitePromotions.withOther(c.successor(), c.wasServing());
      beginSiteEpoch(c.epoch(), Optional.empty(), OperationProblem.Kind.SITE_REPLACED, atMillis);
    }

    /** Prefers the last primary, which alone has the unlogged tables and all logical slots. */
    void takeWritesBack(TakeWritesBack c, long atMillis) {
      beginSitePromotion(c.takenTimeline(), false);
      resumeFailovers();
      beginSiteEpoch(
          c.epoch(),
          Optional.of(primaryEpochs.getLast().primary()),
          OperationProblem.Kind.SITE_PROMOTED,
          atMillis);
    }

    private void beginSiteEpoch(
        Epoch next, Optional<NodeId> preferred, OperationProblem.Kind kind, long atMillis) {
      epoch = next;
      EpochCause cause =
          new EpochCause(primaryEpochs.getLast().primary(), Verdict.REPLACED_ON_REQUEST, List.of());
      operation = new ChoosingPrimary(cause, index, preferred, Optional.empty());
      nodes = nodes.updateAll(Node::withoutGrant);
      addToHistory(
          OperationRecord.forFailover(index, epoch, cause, Optional.empty(), atMillis)
              .withProblem(Optional.of(OperationProblem.of(kind))));
    }

    /** No node is evidence for the grant 0. The rule only passes its W on to the first primary. */
    private PrimaryEpoch buildSourceEpoch(PromoteSite c) {
      int required = before.policy().required();
      if (before.asyncFallbackDelay().isPresent()) {
        required = Math.clamp(nodes.countJoinedStandbys(), 0, required);
      }
      Timeline timeline = c.lineage().current();
      return new PrimaryEpoch(
          epoch,
          c.preferred(),
          PrimaryEpoch.Origin.SOURCE,
          index,
          timeline,
          0,
          new Position(timeline, c.end()),
          c.lineage(),
          List.of(
              new LoggedDurabilityRule(
                  index, DurabilityRule.anyOf(required, List.of()), ACTIVE, Optional.empty())),
          true);
    }

    void resumeFailovers() {
      failovers = 0;
      crashes = 0;
    }

    /**
     * Gives a number above all earlier ones. So one comparison tells whether a grant is from before
     * or after the node's data were replaced (see {@link SyncStandbyGrant}).
     */
    private SyncStandbyGrant issueGrant(NodeId id) {
      lastGrant += safeguards.isOn(UNIQUE_GRANTS) ? 1 : 0;
      SyncStandbyGrant grant = new SyncStandbyGrant(id, lastGrant);
      rebuilds = rebuilds.withoutConsent(List.of(id));
      nodes = nodes.update(id, node -> node.withGrant(Optional.of(grant)));
      return grant;
    }

    private void replaceLastPrimaryEpoch(PrimaryEpoch primaryEpoch) {
      primaryEpochs.set(primaryEpochs.size() - 1, primaryEpoch);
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
          primaryEpochs,
          nodes,
          lastGrant,
          lastTimeline,
          orderedTimelines,
          sitePromotions,
          failovers,
          crashes,
          configuration,
          pauses,
          adoptedAt,
          history,
          rebuilds,
          index);
    }
  }
}
