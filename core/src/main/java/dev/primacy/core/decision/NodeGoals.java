package dev.primacy.core.decision;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.candidate.TimelineNumbers;
import dev.primacy.core.candidate.UnfollowedPrimary;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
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
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.preflight.ReleasePreflight;
import dev.primacy.core.preflight.StopMethod;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.MaxWalEndToFollow;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Derives the goal of each node from the log, for example to be primary or to be a standby. So a
 * new leader gives the same goals. A manager's own observations only select among goals that the
 * log permits.
 */
public final class NodeGoals {

  private NodeGoals() {}

  /** Returns the goal of one node; empty if the node should stay as it is. */
  public static Optional<Goal> computeGoal(ClusterView view, NodeId id) {
    if (view.observations(id).duplicate()) {
      return Optional.empty();
    }
    boolean paused = view.state().isPaused() || view.state().isOutOfService(id);
    if (needsEnrolment(view, id)) {
      // An enrolment would end the pause of a node whose data an operator has just restored.
      boolean staysPaused =
          paused
              && view.observations(id)
                  .report()
                  .filter(h -> h.report().memory().isPaused())
                  .isPresent();
      return staysPaused || view.isMemoryExpected(id)
          ? Optional.empty()
          : Optional.of(new Goal.Enrol(view.state().lastGrant()));
    }
    Optional<AgentReport> report = view.findFreshReport(id);
    Optional<Node> node = view.state().nodes().find(id);
    if (report.isEmpty()
        || node.isEmpty()
        || node.get().registrationIndex() <= report.get().memory().enrolmentIndex()) {
      return Optional.empty();
    }
    if (view.state().isObserved(id)) {
      return computeForObservedNode(view, node.get(), report.get());
    }
    if (paused) {
      return Optional.of(
          hasMissedItsReplacement(view.state(), report.get())
              ? new Goal.Stopped()
              : new Goal.Paused(determineServingRole(view.state(), id)));
    }
    return switch (view.state().operation()) {
      case Created _, Observing _, Adopting _ -> Optional.empty();
      case Following following ->
          Optional.of(new StandbyCluster(view, following).computeGoal(node.get(), report.get()));
      case Bootstrapping _ -> computeForBootstrap(view.state(), id);
      case PreparingSwitchover switchover ->
          Optional.of(computeForSwitchover(view, switchover, id, node.get()));
      // Only the old primary gets a goal. The standbys keep acknowledging under the last epoch.
      case StoppingPrimary switchover ->
          switchover.request().from().equals(id)
              ? Optional.of(
                  new Goal.StopPrimary(new StopMethod(view, switchover.request()).findDrain()))
              : Optional.empty();
      case ChoosingPrimary begun ->
          Optional.of(computeWhileChoosing(view, begun, id, report.get()));
      case Promoting _ -> Optional.of(computeWhilePromoting(view, id, node.get()));
      case Steady _ -> Optional.of(computeForSteadyState(view, id, node.get()));
    };
  }

  private static Optional<Goal> computeForObservedNode(
      ClusterView view, Node node, AgentReport report) {
    ClusterState state = view.state();
    OptionalLong token = state.adoptionToken(report.node());
    if (token.isPresent()) {
      return computeForAdoption(view, report.node(), token.getAsLong());
    }
    boolean isPrimary = state.releasedPrimary().equals(Optional.of(report.node()));
    return Optional.of(
        hasMissedItsReplacement(state, report)
            ? new Goal.Stopped()
            : new Goal.Observe(
                isPrimary,
                node.observed().isEmpty() && !view.hasVoidData(report),
                findOtherPrimary(view, report)));
  }

  /**
   * Returns the primary that the goal of a released node names. Once the agent has accepted such a
   * goal, the answer is copied from that goal, because the managers forget where an observed node's
   * WAL ends.
   */
  private static Optional<Goal.OtherPrimary> findOtherPrimary(
      ClusterView view, AgentReport report) {
    if (report.memory().goal() instanceof Goal.Observe accepted) {
      return view.hasVoidData(report) ? Optional.empty() : accepted.otherPrimary();
    }
    ClusterState state = view.state();
    NodeId id = report.node();
    return state
        .releasedPrimary()
        .filter(primary -> !primary.equals(id) && report.memory().managesServer())
        .flatMap(primary ->
            state
                .nodes()
                .find(primary)
                .map(node ->
                    new Goal.OtherPrimary(
                        node.settings().replicationAddress(),
                        new ReleasePreflight(view).canFollow(id, primary)
                            ? Optional.of(findReleasedStandbyName(state, id))
                            : Optional.empty())));
  }

  /**
   * Returns the node's {@code application_name} in the last durability rule that names the node. If
   * no rule does, returns the node's own name.
   */
  private static String findReleasedStandbyName(ClusterState state, NodeId id) {
    return state.primaryEpochs().reversed().stream()
        .flatMap(epoch -> epoch.newestRule().rule().syncStandbys().stream())
        .filter(grant -> grant.node().equals(id))
        .findFirst()
        .map(SyncStandbyGrant::applicationName)
        .orElse(id.name());
  }

  /** A standby waits for the primary, which creates the role with which it must log in. */
  private static Optional<Goal> computeForAdoption(ClusterView view, NodeId id, long token) {
    ClusterState state = view.state();
    if (state.operation() instanceof Adopting(var request, _)) {
      Optional<String> upstream =
          request.primary().equals(id)
              ? Optional.empty()
              : state
                  .nodes()
                  .find(request.primary())
                  .map(primary -> primary.settings().replicationAddress());
      return upstream.isEmpty() || AdoptionPreflight.isReady(view, request.primary())
          ? Optional.of(
              new Goal.Adopt(
                  token, upstream, request.systemId(), state.lastGrant(), request.standbyCluster()))
          : Optional.empty();
    }
    if (state.isPaused()) {
      return Optional.empty();
    }
    return state
        .primary()
        .or(state::standbyLeader)
        .flatMap(state.nodes()::find)
        .map(upstream ->
            new Goal.Adopt(
                token,
                Optional.of(upstream.settings().replicationAddress()),
                state.systemId().orElseThrow(),
                state.lastGrant(),
                state.isStandbyCluster()));
  }

  /**
   * Whether the node may still run as the primary of an earlier epoch, for example after a stall of
   * its host. No operator has promoted that server, so it is stopped even in a pause. Otherwise
   * clients could still reach it.
   */
  private static boolean hasMissedItsReplacement(ClusterState state, AgentReport report) {
    return report.memory().goal().mayLeavePrimaryRunning()
        && (report.server() instanceof ObservedServer.Primary
            || report.server() instanceof ObservedServer.Unresponsive)
        && state
            .releasedPrimary()
            .map(Stream::of)
            .orElseGet(() -> state.primaryEpochs().stream().map(PrimaryEpoch::primary))
            .noneMatch(report.node()::equals);
  }

  private static Goal.Paused.Serving determineServingRole(ClusterState state, NodeId id) {
    if (state.operation() instanceof Steady && state.primary().filter(id::equals).isPresent()) {
      return Goal.Paused.Serving.WRITES;
    }
    return state.pauses().isNodePaused(id)
            || state.nodes().find(id).flatMap(Node::rebuild).isPresent()
        ? Goal.Paused.Serving.NOTHING
        : Goal.Paused.Serving.READS;
  }

  private static boolean needsEnrolment(ClusterView view, NodeId id) {
    return view.observations(id)
        .findFreshReport(view.now(), view.times().failoverDelay())
        .filter(r -> !r.memory().enrolled() || view.observations(id).isRestored())
        .filter(r -> !view.isForeign(r))
        .isPresent();
  }

  private static Optional<Goal> computeForBootstrap(ClusterState state, NodeId id) {
    PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
    return primaryEpoch.primary().equals(id)
        ? Optional.of(new Goal.Bootstrap(primaryEpoch.grant()))
        : Optional.empty();
  }

  private static Goal computeForSwitchover(
      ClusterView view, PreparingSwitchover switchover, NodeId id, Node node) {
    Goal steady = computeForSteadyState(view, id, node);
    StopMethod method = new StopMethod(view, switchover.request());
    return steady instanceof Goal.BePrimary primaryGoal && method.needsPreparation()
        ? new Goal.PrepareSwitchover(
            primaryGoal,
            method.computeCheckpointNumber(switchover.index()),
            method.findDrain().isPresent())
        : steady;
  }

  private static Goal computeWhileChoosing(
      ClusterView view, ChoosingPrimary begun, NodeId id, AgentReport report) {
    if (view.hasDiscardedData(report)) {
      return new Goal.Stopped(); // as a standby, it would show the discarded rows
    }
    if (view.state().isReplaced()) {
      return computeAtReplacedSite(report);
    }
    Optional<PrimaryEpoch> old =
        PrimaryChoiceResult.listReinstatableEpochs(view).stream()
            .filter(r -> r.primary().equals(id))
            .findFirst();
    if (report.server() instanceof ObservedServer.Standby && !view.hasVoidData(report)) {
      return computeForCandidate(view, begun, id);
    }
    // A standby that accepts no connections reports its progress only after a detach has restarted
    // it.
    if (report.server() instanceof ObservedServer.Unresponsive closed
        && closed.isCatchingUp()
        && report.memory().goal() instanceof Goal.CatchUp ongoing
        && report.hasPromised(view.state())
        && !view.progress(id)
            .catchUp()
            .isStalledFor(view.times().responseTimeout(), view.state().epoch())) {
      return ongoing;
    }
    if (old.isEmpty() || view.hasVoidData(report)) {
      return new Goal.Detached();
    }
    boolean isPassedOver = UnfollowedPrimary.isPassedOver(view, begun, id);
    return switch (report.server()) {
      case ObservedServer.Primary p
          when mayBeReinstated(view, old.get(), report, p)
              && !isPassedOver
              && !isReinstatementOverdue(view, begun)
              && begun.forced().isEmpty() ->
          new Goal.PromiseOnly();
      // The old primary was started as a standby because the failover needs it, and is still in
      // recovery. That may take long after a crash.
      case ObservedServer.Unresponsive _
          when !isPassedOver
              && !isRecoveryOverdue(view, begun)
              && report.memory().goal().detachesStandby()
              && report.obeys(view.state().epoch(), begun.index()) ->
          new Goal.Detached();
      case ObservedServer.Primary _, ObservedServer.Unresponsive _ -> new Goal.Stopped();
      case ObservedServer.Down _ ->
          !isPassedOver && !isRecoveryOverdue(view, begun) && isNeeded(view, begun)
              ? new Goal.Detached()
              : new Goal.Stopped();
      case ObservedServer.Standby _, ObservedServer.Absent _, ObservedServer.Unusable _ ->
          new Goal.Detached();
    };
  }

  /** The primary stops cleanly. All nodes then run as standbys, so that their rows can be read. */
  private static Goal computeAtReplacedSite(AgentReport report) {
    boolean hasStopped =
        report.server() instanceof ObservedServer.Standby
            || !(ClusterView.isRunning(report.server()) || report.facts().isStopping());
    Goal last = report.memory().goal();
    if (hasStopped || !last.mayLeavePrimaryRunning()) {
      return new Goal.Detached();
    }
    return last instanceof Goal.Stopped ? last : Goal.StopPrimary.CLEANLY;
  }

  private static Goal computeForCandidate(ClusterView view, ChoosingPrimary begun, NodeId id) {
    PrimaryChoiceResult result =
        PrimaryChoiceResult.of(view, begun, FailoverCandidate.of(view, begun));
    Optional<Goal.CatchUp.Source> source =
        result
            .catchUp()
            .filter(catchUp -> catchUp.node().equals(id))
            .map(PrimaryChoiceResult.CatchUp::source)
            .map(from ->
                new Goal.CatchUp.Source(
                    view.state()
                        .nodes()
                        .find(from.node())
                        .orElseThrow()
                        .settings()
                        .replicationAddress(),
                    from.end(),
                    from.lineage()));
    boolean goesOn =
        result.reason() == NoActionReason.CATCHING_UP
            || result.reason() == NoActionReason.WAITING_FOR_LEASE;
    return source.isPresent() || (!goesOn && DelayedStandbys.isNeededAsCandidate(view, id))
        ? new Goal.CatchUp(source)
        : new Goal.Detached();
  }

  /** A standby gets a grant only when the end of its WAL is known. */
  private static Goal computeWithoutGrant(ClusterView view, NodeId id) {
    return DelayedStandbys.isNeededForCommits(view, id)
        ? new Goal.CatchUp(Optional.empty())
        : new Goal.Detached();
  }

  /**
   * Whether a running old primary can be reinstated. It must be evidence for its own primary epoch,
   * be on that primary epoch's timeline, and still be able to write to its disk.
   */
  private static boolean mayBeReinstated(
      ClusterView view,
      PrimaryEpoch primaryEpoch,
      AgentReport report,
      ObservedServer.Primary primary) {
    return report.memory().isEvidenceFor(primaryEpoch.grant())
        && primary.lineage().current().equals(primaryEpoch.timeline())
        && view.state().sitePromotions().allowsReinstating(primaryEpoch.timeline())
        && !view.isStuck(report.node(), primary);
  }

  /**
   * Whether the old primary runs and has promised the new epoch, but cannot be reinstated. Then it
   * only delays the failover.
   */
  private static boolean isReinstatementOverdue(ClusterView view, ChoosingPrimary begun) {
    return PrimaryChoiceResult.findPromisedPrimary(view, begun).isPresent()
        && view.hasOperationLasted(view.times().responseTimeout())
        && PrimaryChoiceResult.of(view, begun, FailoverCandidate.of(view, begun))
            .choice()
            .filter(c -> c.origin() == PrimaryEpoch.Origin.REINSTATED)
            .isEmpty();
  }

  /**
   * Whether to start a crashed old primary as a standby. That is done only if the other nodes
   * cannot manage without it. The start takes ten times as long as promoting a complete standby,
   * and competes with that standby for the disk.
   */
  private static boolean isNeeded(ClusterView view, ChoosingPrimary begun) {
    if (isOldPrimaryPreferred(view, begun)) {
      return true;
    }
    List<FailoverCandidate> candidates = FailoverCandidate.of(view, begun);
    PrimaryChoiceResult result = PrimaryChoiceResult.of(view, begun, candidates);
    if (result.reason() == NoActionReason.CATCHING_UP) {
      return view.hasOperationLasted(view.times().responseTimeout());
    }
    boolean enough =
        result
            .choice()
            .map(choice -> new ProvisionalChoice(view, begun, candidates, choice))
            .filter(
                choice -> !choice.lacksStandbys() && !BetterChoiceWait.KNOWN_WAL.applies(choice))
            .isPresent();
    boolean othersAreCandidates =
        view.state().nodes().ids().stream()
            .filter(n -> !n.equals(view.state().primaryEpochs().getLast().primary()))
            .filter(n -> !view.state().isOutOfService(n))
            .flatMap(n -> view.findFreshReport(n).stream())
            .filter(r -> r.server() instanceof ObservedServer.Standby)
            .allMatch(r -> isCandidate(view, begun, r));
    return !enough
        && (othersAreCandidates || view.hasOperationLasted(view.times().responseTimeout()));
  }

  private static boolean isOldPrimaryPreferred(ClusterView view, ChoosingPrimary begun) {
    return begun
        .preferred()
        .or(() -> FailoverBackoff.findRestartingPrimary(view, begun))
        .filter(view.state().primaryEpochs().getLast().primary()::equals)
        .isPresent();
  }

  /**
   * Whether to abort the crash recovery of the old primary, because a standby is within the limit
   * on the lag. A server that does not answer yet is not fenced, so it must stop again. If even
   * that brings no choice, it gets another start.
   */
  private static boolean isRecoveryOverdue(ClusterView view, ChoosingPrimary begun) {
    return view.state().policy().lossInForce().limitsOnlyLag()
        && view.state().primaryEpochs().getLast().mayBeAsync()
        && view.hasOperationLasted(view.times().knownWalTimeout())
        && !view.hasOperationLasted(view.times().busyTimeout())
        && !isOldPrimaryPreferred(view, begun)
        && PrimaryChoiceResult.couldServeOnceFenced(view, begun);
  }

  private static boolean isCandidate(ClusterView view, ChoosingPrimary begun, AgentReport report) {
    return report.obeys(view.state().epoch(), begun.index())
        && report.server() instanceof ObservedServer.Standby s
        && s.isDetached()
        && s.settled();
  }

  private static Goal computeWhilePromoting(ClusterView view, NodeId id, Node node) {
    ClusterState state = view.state();
    PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
    if (primaryEpoch.primary().equals(id)) {
      return buildPrimaryGoal(state, primaryEpoch);
    }
    if (node.grant().isPresent()) {
      return buildStandbyGoal(view, node.grant().get());
    }
    if (node.rebuild().isPresent()) {
      Node.Rebuild order = node.rebuild().get();
      // A node without data has nothing to keep intact, and may repeat an interrupted rewind.
      boolean mayRewind = order.reason().isUndoneByRewind() || NodeProvisioning.isEmpty(view, id);
      return buildRebuildGoal(view, id, order, !mayRewind);
    }
    // A stopped old primary stays stopped while the new primary starts, unless it is needed to
    // acknowledge commits.
    boolean wasPrimary = state.primaryEpochs().stream().anyMatch(r -> r.primary().equals(id));
    boolean lacksSyncStandbys =
        primaryEpoch.newestRule().rule().syncStandbys().size()
            < primaryEpoch.newestRule().rule().required();
    return wasPrimary
            && !lacksSyncStandbys
            && !isStandby(view, id)
            && !view.hasOperationLasted(view.times().responseTimeout())
        ? new Goal.Stopped()
        : computeWithoutGrant(view, id);
  }

  private static boolean isStandby(ClusterView view, NodeId id) {
    return view.findFreshReport(id)
        .filter(r -> r.server() instanceof ObservedServer.Standby)
        .isPresent();
  }

  private static Goal computeForSteadyState(ClusterView view, NodeId id, Node node) {
    ClusterState state = view.state();
    PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
    if (primaryEpoch.primary().equals(id)) {
      return buildPrimaryGoal(state, primaryEpoch);
    }
    if (node.rebuild().isPresent()) {
      return buildRebuildGoal(view, id, node.rebuild().get(), false);
    }
    return node.grant().isPresent()
        ? buildStandbyGoal(view, node.grant().get())
        : computeWithoutGrant(view, id);
  }

  private static Goal buildRebuildGoal(
      ClusterView view, NodeId id, Node.Rebuild rebuild, boolean keepsData) {
    ClusterState state = view.state();
    if (rebuild.reason() == RebuildReason.REQUESTED && !state.mayLoseData(id)) {
      // A durability rule still names the node. The rebuild waits until no rule does.
      return new Goal.Detached();
    }
    String source = replicationAddress(state, state.primaryEpochs().getLast());
    boolean needed = keepsData || state.isEvidence(id);
    // A rewind relies on the timelines of the old data. Those of void data prove nothing. A rewind
    // does not help a node that only lacks WAL, either: it has nothing to rewind.
    boolean cloneOnly =
        needed
            || (rebuild.voidsData() && !rebuild.reason().isUndoneByRewind())
            || rebuild.reason() == RebuildReason.WAL_REMOVED
            || rebuild.reason() == RebuildReason.REQUESTED;
    return new Goal.Rebuild(
        rebuild.order(),
        source,
        state.lastGrant(),
        cloneOnly,
        chooseCloneOptions(view, id, rebuild, needed));
  }

  /**
   * Chooses how the node is cloned. Its old data are overwritten only while the primary and another
   * standby still have their data.
   */
  private static CloneOptions chooseCloneOptions(
      ClusterView view, NodeId id, Node.Rebuild rebuild, boolean needed) {
    ClusterState state = view.state();
    List<NodeSettings> standbys =
        state.nodes().byId().entrySet().stream()
            .filter(e -> e.getValue().grant().isPresent() && !state.isOutOfService(e.getKey()))
            .filter(e -> !e.getKey().equals(state.primaryEpochs().getLast().primary()))
            .filter(e -> isStandby(view, e.getKey())) // a lost host keeps its grant
            // A copy would end where its replay has paused.
            .filter(e ->
                view.findFreshReport(e.getKey()).filter(r -> r.facts().limits().tooLow()).isEmpty())
            .map(e -> e.getValue().settings())
            .toList();
    boolean hasCommand = state.configuration().postgres().cloning().command().isPresent();
    boolean anyStandby =
        state.configuration().postgres().cloning().from() == CloneSettings.From.STANDBY;
    // A copy from the node's own upstream stays within its site.
    Optional<NodeSettings> upstream =
        state.upstreamTags().listPossibleUpstreams(id).stream()
            .findFirst()
            .flatMap(state.nodes()::find)
            .map(Node::settings);
    Predicate<NodeSettings> isUpstream = standby -> upstream.equals(Optional.of(standby));
    return new CloneOptions(
        rebuild.reason() == RebuildReason.WAL_REMOVED,
        hasCommand && !needed && !rebuild.voidsData() && !standbys.isEmpty(),
        standbys.stream()
            .filter(standby -> anyStandby || standby.cloneSource() || isUpstream.test(standby))
            .sorted(
                Comparator.comparing(isUpstream.negate()::test)
                    .thenComparing(standby -> !standby.cloneSource()))
            .map(NodeSettings::replicationAddress)
            .toList());
  }

  private static Goal.BePrimary buildPrimaryGoal(ClusterState state, PrimaryEpoch primaryEpoch) {
    LoggedDurabilityRule rule = primaryEpoch.newestRule();
    return new Goal.BePrimary(
        primaryEpoch.epoch(),
        primaryEpoch.origin(),
        primaryEpoch.timeline(),
        primaryEpoch.start(),
        rule.number(),
        rule.rule(),
        primaryEpoch.decision(),
        state.findRequiredLease(primaryEpoch.primary()).map(LeaseTerms::length),
        state.findRequiredLease(primaryEpoch.primary()).flatMap(LeaseTerms::watchdog),
        state.policy().isolationLimitInForce(),
        state.policy().remoteApply(),
        TimelineNumbers.listSkippedBy(state, primaryEpoch),
        listNodesToAsk(state));
  }

  /**
   * Lists the nodes that a primary asks while no manager answers. The list must have every node,
   * because {@link ClusterState#isInFollowerCheckOf} relies on that.
   */
  private static List<LeasePeer> listNodesToAsk(ClusterState state) {
    return state.nodes().byId().entrySet().stream()
        .map(e ->
            new LeasePeer(
                e.getKey(),
                e.getValue().settings().replicationAddress(),
                e.getValue().grant(),
                e.getValue().enrolmentIndex()))
        .toList();
  }

  private static Goal buildStandbyGoal(ClusterView view, SyncStandbyGrant grant) {
    ClusterState state = view.state();
    Upstreams upstreams = new Upstreams(view);
    if (upstreams.awaitsUpstream(grant.node()) || new LimitRestarts(view).isDue(grant.node())) {
      return new Goal.Detached();
    }
    String primary = replicationAddress(state, state.primaryEpochs().getLast());
    Optional<String> standby =
        upstreams
            .chooseFor(grant.node())
            .flatMap(state.nodes()::find)
            .map(n -> n.settings().replicationAddress());
    return new Goal.BeStandby(
        standby.orElse(primary),
        grant,
        computeFollowLimit(state).orElseThrow(),
        standby.map(_ -> primary),
        DelayedStandbys.isNeededForCommits(view, grant.node()));
  }

  /**
   * Returns how far a node's WAL may go for the node to follow the primary.
   *
   * <p>Before CONFIRM, the node must have left the old timeline by the position that CHOOSE
   * recorded; afterwards, by the fork. WAL on the primary's own timeline is always allowed, because
   * it can only come from that primary. A promotion's timeline number is used once, and a
   * reinstated primary never stopped writing its timeline.
   *
   * <p>Without this exception, a standby that lost its connection before CONFIRM could not come
   * back to acknowledge the epoch marker, for which CONFIRM waits.
   */
  static Optional<MaxWalEndToFollow> computeFollowLimit(ClusterState state) {
    return state
        .primaryEpoch()
        .map(primaryEpoch ->
            state.operation() instanceof Promoting
                    && primaryEpoch.origin() == PrimaryEpoch.Origin.PROMOTED
                ? new MaxWalEndToFollow(
                    primaryEpoch
                        .lineage()
                        .forkAt(primaryEpoch.start().lsn(), primaryEpoch.timeline()),
                    Optional.empty())
                : new MaxWalEndToFollow(primaryEpoch.lineage(), Optional.empty()));
  }

  private static String replicationAddress(ClusterState state, PrimaryEpoch primaryEpoch) {
    return state
        .nodes()
        .find(primaryEpoch.primary())
        .map(n -> n.settings().replicationAddress())
        .orElseThrow();
  }
}
