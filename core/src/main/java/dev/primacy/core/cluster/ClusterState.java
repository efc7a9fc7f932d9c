package dev.primacy.core.cluster;

import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.PENDING;
import static dev.primacy.core.safeguard.Safeguard.COMPARE_AND_SET;
import static dev.primacy.core.safeguard.Safeguard.ONE_CHOICE_PER_EPOCH;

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
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.ForcedFailover;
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
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.rebuild.Rebuilds;
import dev.primacy.core.safeguard.Safeguards;
import java.time.Duration;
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
    UsedTimelines timelines,
    SitePromotions sitePromotions,
    RecentFailovers failovers,
    ClusterConfiguration configuration,
    Pauses pauses,
    long adoptedAt,
    List<OperationRecord> history,
    Rebuilds rebuilds,
    long revision) {

  public ClusterState {
    primaryEpochs = List.copyOf(primaryEpochs);
    history = List.copyOf(history);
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
        UsedTimelines.ONLY_FIRST,
        SitePromotions.NONE,
        RecentFailovers.NONE,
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
   * Whether the primary certainly asks this node before it extends its lease without managers. It
   * does if the node was registered before all of the primary's asynchronous rules: the order that
   * brought the primary such a rule also listed all nodes.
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

  /** Whether the node's tag names a valid upstream other than the last primary. */
  public boolean hasUpstreamTag(NodeId node) {
    return !primaryEpochs.isEmpty() && !upstreamTags().listPossibleUpstreams(node).isEmpty();
  }

  /** The tags under the last primary, which must exist. */
  public UpstreamTags upstreamTags() {
    return new UpstreamTags(nodes, primaryEpochs.getLast().primary());
  }

  /** How many more automatic failovers happen without a delay; may be negative. */
  public int failoversLeft() {
    return policy().budget().maxInARow() - failovers.count();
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
        timelines,
        sitePromotions,
        failovers,
        configuration,
        pauses,
        adoptedAt,
        history.subList(Math.max(0, history.size() - count), history.size()),
        rebuilds.withLast(count),
        revision);
  }

  /** This record, which the agents kept, as the starting point for managers of a new generation. */
  ClusterState applyRecovery(RecoverCluster change, long index, long atMillis) {
    Draft draft =
        new Draft(this, change.generation().toGlobalIndex(index), atMillis, Safeguards.ALL);
    RecoveryTransition.recover(draft, change);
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

  /** Applies a command with some safeguards off, which only the simulator does. */
  public ClusterState apply(
      ReplicatedCommand command, long basis, long index, long atMillis, Safeguards safeguards) {
    // When the simulator allows a second choice in one epoch, it must skip the revision check too.
    // That check would refuse the second choice.
    boolean again = command instanceof Choose && safeguards.isOff(ONE_CHOICE_PER_EPOCH);
    if (basis != revision && safeguards.isOn(COMPARE_AND_SET) && !again) {
      return this;
    }
    if (pauses.forbids(command)) {
      return this;
    }
    Draft draft = new Draft(this, index, atMillis, safeguards);
    switch (command) {
      // Bootstrap, switchover and failover
      case Bootstrap(NodeId node) when !isManaged() && !isObserved() && isStandby(node) ->
          OperationTransitions.bootstrap(draft, node);
      case Bootstrapped(long id) when operation instanceof Bootstrapping ->
          OperationTransitions.completeBootstrap(draft, id);
      case PrepareSwitchover(Switchover request)
          when isFreeFor(request) && isValidSwitchover(request) ->
          OperationTransitions.prepareSwitchover(draft, request);
      case CancelSwitchover(OperationProblem problem)
          when operation instanceof PreparingSwitchover ->
          OperationTransitions.cancelSwitchover(draft, problem);
      case StopPrimary c
          when operation instanceof PreparingSwitchover p && epoch.isBefore(c.epoch()) ->
          OperationTransitions.stopPrimary(draft, p, c);
      case BeginSwitchoverEpoch c
          when operation instanceof StoppingPrimary r
              && isSourceOrTarget(r.request(), c.preferred()) ->
          OperationTransitions.beginSwitchoverEpoch(draft, c);
      case BeginEpoch c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          OperationTransitions.beginEpoch(draft, c);
      case BeginForcedFailover c when hasHadPrimary() && isForceable(c.request()) ->
          OperationTransitions.beginForcedFailover(draft, c);
      case Choose c
          when mayChoose(c, safeguards) && areNodes(c.choice()) && isProven(c, safeguards) ->
          OperationTransitions.choosePrimary(draft, c.choice());
      case Confirm c when operation instanceof Promoting && c.epoch().equals(epoch) ->
          OperationTransitions.confirmPrimary(draft, c);
      case MeasureLoss c when isLossUnmeasured(c) ->
          OperationTransitions.recordMeasuredLoss(draft, c);
      case ResumeFailovers _ when failovers.count() > 0 -> draft.resumeFailovers();

      // Durability rules and configuration
      case ChangeConfiguration c when changesConfiguration(c) -> draft.configure(c);
      case ChangeRule c when hasLivePrimary() && mayAcknowledge(c.rule()) ->
          DurabilityTransitions.changeRule(draft, c);
      case ActivateRule c when hasLivePrimary() && isPending(c.number()) ->
          DurabilityTransitions.activateRule(draft, c);
      case GrantSyncStandby(NodeId node)
          when hasLivePrimary() && isStandby(node) && !isObserved(node) ->
          DurabilityTransitions.issueGrant(draft, node);

      // Nodes
      case Register c -> NodeTransitions.registerNode(draft, c);
      case UpdateSettings c when nodes.find(c.node()).isPresent() ->
          NodeTransitions.updateSettings(draft, c);
      case OrderRebuild c when isObserved(c.node()) -> {
        if (c.reason() != RebuildReason.REQUESTED || !(hasLivePrimary() || isStandbyCluster())) {
          return this;
        }
        NodeTransitions.discard(draft, c.node(), c.justification());
      }
      case OrderRebuild c when (hasLivePrimary() || isStandbyCluster()) && mayLoseData(c.node()) ->
          NodeTransitions.orderRebuild(draft, c);
      case OrderRebuild c when c.reason() == RebuildReason.REQUESTED && isSpare(c.node()) ->
          NodeTransitions.orderRebuild(draft, c);
      case RemoveNode(NodeId node) when isRemovable(node) -> NodeTransitions.remove(draft, node);

      // Pauses
      case BeginPause c when isManaged() && c.node().map(this::isStandby).orElse(true) ->
          PauseTransitions.pause(draft, c);
      case ResumeNode(NodeId node, boolean discardAllowed) when pauses.isNodePaused(node) ->
          PauseTransitions.resumeNode(draft, node, discardAllowed);
      case ResumeCluster c when isPaused() && c.primary().map(this::mayAdopt).orElse(true) ->
          PauseTransitions.resumeCluster(draft, c);

      // Adoption and release
      case BeginAdoption(Adoption request) when mayBegin(request) ->
          AdoptionTransitions.beginAdoption(draft, request);
      case Adopted c
          when operation instanceof Adopting(var request, _) && matchesRequest(c, request) ->
          AdoptionTransitions.completeAdoption(draft, request, c);
      case NodeAdopted(NodeId node) when hasLivePrimary() && adoptionToken(node).isPresent() ->
          AdoptionTransitions.markManaged(draft, node);
      case NodeAdopted(NodeId node) when isStandbyCluster() && adoptionToken(node).isPresent() ->
          AdoptionTransitions.adoptWithoutGrant(draft, node);
      case Release c when isManaged() || operation instanceof Adopting ->
          AdoptionTransitions.release(draft, c);

      // A second site
      case FollowSource c when operation instanceof Following f ->
          SiteTransitions.acceptForks(draft, f, c);
      case FollowSource c
          when source().isConfigured() && (hasHadPrimary() || operation instanceof Created) ->
          SiteTransitions.follow(draft, Optional.empty(), c.acceptedForks());
      case HandOver c
          when operation instanceof StoppingPrimary(var request, _)
              && request.successor().isPresent() ->
          SiteTransitions.handOver(draft, request, c);
      case ChooseStandbyLeader c when operation instanceof Following f && isStandby(c.node()) ->
          SiteTransitions.chooseStandbyLeader(draft, f, c);
      case CompleteRebuild(NodeId node) when isStandbyCluster() ->
          SiteTransitions.completeRebuild(draft, node);
      case BeginDrill(var drill)
          when operation instanceof Following f
              && f.drill().isEmpty()
              && isStandby(drill.node())
              && !isOutOfService(drill.node()) ->
          SiteTransitions.beginDrill(draft, f, drill);
      case EndDrill _ when operation instanceof Following f && f.drill().isPresent() ->
          SiteTransitions.endDrill(draft, f);
      case PromoteSite c
          when isStandbyCluster() && epoch.isBefore(c.epoch()) && isStandby(c.preferred()) ->
          SiteTransitions.promoteSite(draft, c);
      case StepDown c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          SiteTransitions.stepDown(draft, c);
      case TakeWritesBack c when hasHadPrimary() && epoch.isBefore(c.epoch()) ->
          SiteTransitions.takeWritesBack(draft, c);

      // The guard of the command does not hold.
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

  /**
   * Whether this switchover may begin. One that the managers request because of a fault replaces an
   * operator's switchover that is still being prepared.
   */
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
   * Whether the durability rule has enough synchronous standbys without this node. Then an operator
   * may request a rebuild of the standby although its data are evidence. The order removes the
   * standby's grant at once, so the standby leaves the durability rule. Its data are replaced only
   * after that, when {@link #mayLoseData} allows it.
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

  /** The simulator switches a safeguard off to show its effect, which this check would hide. */
  private boolean isProven(Choose c, Safeguards safeguards) {
    return !safeguards.areAllOn()
        || (operation instanceof ChoosingPrimary begun
            && new ChoiceCheck(this, begun.forced(), c.choice()).coversEveryEpoch());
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
}
