package dev.primacy.core.decision;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ReplicatedCommand.Bootstrap;
import dev.primacy.core.cluster.ReplicatedCommand.Bootstrapped;
import dev.primacy.core.cluster.ReplicatedCommand.GrantSyncStandby;
import dev.primacy.core.cluster.ReplicatedCommand.MeasureLoss;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.Register;
import dev.primacy.core.cluster.ReplicatedCommand.UpdateSettings;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Loss;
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
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides how nodes join a cluster: registers them, creates the first primary, lets standbys
 * stream, and orders rebuilds.
 */
public final class NodeProvisioning {

  // Before CONFIRM, a clone waits this long for the rewind of another node. After that time, it
  // waits only while the rewind makes progress.
  private static final Duration REWIND_GRACE_PERIOD = Duration.ofMinutes(30);

  private NodeProvisioning() {}

  public static Decision decide(ClusterView view) {
    Optional<ReplicatedCommand> command = register(view).or(() -> decideByOperation(view));
    return command.<Decision>map(Commit::new).orElse(new Hold(NoActionReason.NOTHING_TO_DO));
  }

  private static Optional<ReplicatedCommand> decideByOperation(ClusterView view) {
    return switch (view.state().operation()) {
      case Created _ ->
          bootstrap(view)
              .map(first ->
                  view.state().source().isConfigured()
                      ? new ReplicatedCommand.FollowSource(List.of())
                      : first);
      case Following following ->
          new StandbyCluster(view, following)
              .decide()
              .or(() -> AdoptionPreflight.buildNodeCompletionCommand(view));
      case Bootstrapping _ ->
          completeBootstrap(view)
              .or(() -> isBootstrapNodeLost(view) ? bootstrap(view) : Optional.empty());
      case Adopting(var request, _) -> AdoptionPreflight.buildCompletionCommand(view, request);
      case Observing _, StoppingPrimary _, ChoosingPrimary _ -> Optional.empty();
      case Promoting _ ->
          measureLoss(view)
              .or(() -> grantSyncStandby(view))
              .or(() ->
                  isConfirmable(view) || !hasWaitedLong(view)
                      ? Optional.empty()
                      : orderRebuild(view));
      case Steady _, PreparingSwitchover _ ->
          measureLoss(view)
              .or(() -> grantSyncStandby(view))
              .or(() -> orderRebuild(view))
              .or(() -> AdoptionPreflight.buildNodeCompletionCommand(view));
    };
  }

  /**
   * Registers a node that the log does not know, or whose agent has enrolled again since. Also logs
   * changed settings.
   */
  static Optional<ReplicatedCommand> register(ClusterView view) {
    for (NodeId id : view.observationsByNode().keySet()) {
      Optional<AgentReport> report = view.findFreshReport(id);
      if (report.isEmpty() || report.get().isReplaced(view.state())) {
        continue;
      }
      Optional<Node> node = view.state().nodes().find(id);
      long enrolmentIndex = report.get().memory().enrolmentIndex();
      // The agent may have obeyed a second order to enrol while its first enrolment was being
      // registered. It is then registered again. A primary knows the agent by the
      // registered index, and would not accept its confirmation of the lease.
      if (node.filter(
              n -> n.registrationIndex() > enrolmentIndex && n.enrolmentIndex() >= enrolmentIndex)
          .isEmpty()) {
        boolean isNew = node.isEmpty() && !view.state().isObserved();
        boolean observed = isNew && bringsOwnData(view.state(), report.get());
        boolean outdated = isNew && !observed && hasUnknownData(view, report.get().memory());
        // The enrolment index may come from the log of other managers, and be too high. It is
        // capped at this log's revision, so that agents that enrol later are not refused.
        long since = Math.min(enrolmentIndex, view.state().revision());
        return Optional.of(new Register(id, report.get().settings(), outdated, observed, since));
      }
      if (!node.get().settings().equals(report.get().settings())) {
        return Optional.of(new UpdateSettings(id, report.get().settings()));
      }
    }
    return Optional.empty();
  }

  /**
   * Whether a newcomer has data that its agent has not made, or that the last adoption has not
   * examined. Only an operator may have them replaced.
   */
  private static boolean bringsOwnData(ClusterState state, AgentReport report) {
    AgentMemory memory = report.memory();
    // A node that an adoption has discarded is paused or stopped while it cannot be cloned.
    boolean mayBeDiscarded =
        state.adoptedAt() > 0 && (memory.isPaused() || memory.goal() instanceof Goal.Stopped);
    return report.facts().systemId().isPresent()
        && (!memory.goal().managesServer()
            || memory.accepted().index() < state.adoptedAt()
            || mayBeDiscarded);
  }

  /**
   * Whether the origin of a newcomer's data is unknown. Either the cluster's record was recovered
   * without this node, or the node was removed while it still had to replace its data.
   */
  private static boolean hasUnknownData(ClusterView view, AgentMemory memory) {
    return memory.accepted().generation().isBefore(view.state().generation())
        || (memory.goal() instanceof Goal.Rebuild goal
            && goal.cloneOnly()
            && memory.rebuilt() < goal.order());
  }

  /** Creates the first primary on the node that registered first with an empty data directory. */
  private static Optional<ReplicatedCommand> bootstrap(ClusterView view) {
    return view.state().nodes().byId().entrySet().stream()
        .filter(e ->
            view.findFreshReport(e.getKey())
                .filter(r -> r.server() instanceof ObservedServer.Absent)
                .isPresent())
        .min(
            Comparator.comparingLong(
                    (Map.Entry<NodeId, Node> e) -> e.getValue().registrationIndex())
                .thenComparing(Map.Entry::getKey))
        .map(e -> new Bootstrap(e.getKey()));
  }

  /**
   * Whether the node that should create the first primary has been silent for too long. Then
   * another node takes over, because there is no data yet that could be lost. If the silent node
   * did create a server, its data belongs to no cluster, and an operator must deal with it.
   */
  private static boolean isBootstrapNodeLost(ClusterView view) {
    Duration busyTimeout = view.times().busyTimeout().multipliedBy(2);
    return view.hasOperationLasted(busyTimeout)
        && view.observations(view.state().primaryEpochs().getLast().primary())
            .isSilentFor(view.now(), busyTimeout);
  }

  private static Optional<ReplicatedCommand> completeBootstrap(ClusterView view) {
    OptionalLong systemId =
        view.runningPrimary().isEmpty()
            ? OptionalLong.empty()
            : view.findFreshReport(view.state().primaryEpochs().getLast().primary())
                .map(r -> r.facts().systemId())
                .orElse(OptionalLong.empty());
    return systemId.isPresent()
        ? Optional.of(new Bootstrapped(systemId.getAsLong()))
        : Optional.empty();
  }

  /**
   * Grants a detached standby the right to stream, if its WAL ends on the primary's history. A
   * standby also gets a new grant if another program acknowledges commits under its name.
   */
  private static Optional<ReplicatedCommand> grantSyncStandby(ClusterView view) {
    for (Map.Entry<NodeId, Node> e : view.state().nodes()) {
      if (isGrantNameMisused(view, e)) {
        return Optional.of(new GrantSyncStandby(e.getKey()));
      }
      boolean waits = e.getValue().grant().isEmpty() && isRebuiltAsOrdered(view, e);
      if (waits
          && !RemovedWal.isNeededBy(view, e.getKey())
          && findSettledStandby(view, e.getKey()).filter(s -> isOnHistory(view, s)).isPresent()) {
        return Optional.of(new GrantSyncStandby(e.getKey()));
      }
    }
    return Optional.empty();
  }

  private static boolean isGrantNameMisused(ClusterView view, Map.Entry<NodeId, Node> e) {
    return view.findFreshReport(e.getKey())
            .filter(r -> r.server() instanceof ObservedServer.Standby)
            .isPresent()
        && view.runningPrimary()
            .flatMap(p -> e.getValue().grant().filter(a -> p.hasNonServerClient(a)))
            .isPresent();
  }

  /**
   * Measures what a failover lost, once the old primary is back with its data: the WAL that no
   * other node has.
   */
  private static Optional<ReplicatedCommand> measureLoss(ClusterView view) {
    for (OperationRecord record : view.state().history()) {
      for (Loss loss : record.losses()) {
        Optional<Long> bytes =
            findSettledStandby(view, loss.primary())
                .filter(s -> loss.canBeMeasuredAt(s.end()))
                .filter(_ -> isEvidenceFor(view, loss))
                .map(s -> s.end().lsn().bytesSince(loss.kept()));
        if (bytes.isPresent()) {
          return Optional.of(new MeasureLoss(record.id(), loss.primary(), bytes.get()));
        }
      }
    }
    return Optional.empty();
  }

  private static boolean isEvidenceFor(ClusterView view, Loss loss) {
    return view.findFreshReport(loss.primary())
        .filter(r -> r.memory().isEvidenceFor(loss.grant()))
        .isPresent();
  }

  private static boolean isRebuiltAsOrdered(ClusterView view, Map.Entry<NodeId, Node> e) {
    return e.getValue()
        .rebuild()
        .map(order ->
            view.findFreshReport(e.getKey())
                .filter(r -> r.memory().rebuilt() >= order.order())
                .isPresent())
        .orElse(true);
  }

  /**
   * Whether enough standbys have a grant to acknowledge the epoch marker.
   *
   * <p>If not, data must be rewritten before CONFIRM, which would otherwise never come. That is
   * safe: the new primary holds every acknowledged commit, and only the nodes to be rewritten are
   * left to acknowledge the marker.
   */
  private static boolean isConfirmable(ClusterView view) {
    long granted =
        view.state().nodes().byId().entrySet().stream()
            .filter(e -> e.getValue().grant().isPresent())
            .filter(e -> mayEndWait(view, e.getKey()))
            .filter(
                e -> view.findFreshReport(e.getKey()).filter(r -> r.facts().fsync()).isPresent())
            .filter(e -> !needsCopy(view, e.getKey()))
            .count();
    return granted >= view.state().primaryEpochs().getLast().newestRule().rule().required();
  }

  /** Whether the node could acknowledge the commits that wait for the last primary. */
  static boolean mayEndWait(ClusterView view, NodeId id) {
    return view.canAcknowledgeFor(view.state().primaryEpochs().getLast().primary(), id);
  }

  /**
   * Whether the operation has lasted long enough: a standby that could acknowledge may be silent
   * for a moment only.
   */
  private static boolean hasWaitedLong(ClusterView view) {
    return view.hasOperationLasted(view.times().responseTimeout());
  }

  /**
   * Orders a node to replace its data if it cannot follow the primary. An agent never replaces data
   * without this order.
   */
  private static Optional<ReplicatedCommand> orderRebuild(ClusterView view) {
    if (view.runningPrimary().isEmpty()) {
      return Optional.empty();
    }
    // A node that cannot follow needs a new copy, even if it has a grant or was copied before.
    List<OrderRebuild> orders =
        view.state().nodes().byId().entrySet().stream()
            .filter(e ->
                needsCopy(view, e.getKey())
                    && isRebuiltAsOrdered(view, e)
                    && view.state().mayLoseData(e.getKey()))
            // Before CONFIRM, a node's data are discarded only if that node could then acknowledge
            // the new primary's first commit.
            .filter(e ->
                !(view.state().operation() instanceof Promoting) || mayEndWait(view, e.getKey()))
            .flatMap(e ->
                new RebuildPreflight(view, e.getKey())
                    .buildOrder(determineRebuildReason(view, e.getKey())).stream())
            .toList();
    return orders.stream()
        .filter(order -> order.reason() != RebuildReason.DIVERGED_BUT_NEEDED)
        .findFirst()
        .or(() ->
            isRewindAwaited(view) || isFallbackDue(view)
                ? Optional.empty()
                : orders.stream().findFirst())
        .map(order -> order);
  }

  /**
   * Returns the order for an operator's request to rebuild a node. A node whose rebuild only waited
   * for the operator's consent is rewound instead of cloned.
   */
  public static OrderRebuild buildReinitOrder(ClusterView view, NodeId id) {
    RebuildPreflight preflight = new RebuildPreflight(view, id);
    boolean mayRewind =
        preflight.needsConsent() && !isEmpty(view, id) && view.state().mayLoseData(id);
    return preflight.buildOrder(
        mayRewind ? determineRebuildReason(view, id) : RebuildReason.REQUESTED,
        RebuildJustification.REINIT);
  }

  /**
   * Whether the primary will soon be confirmed without a standby. After that, a diverged node can
   * be rewound instead of cloned.
   */
  private static boolean isFallbackDue(ClusterView view) {
    return view.state()
        .asyncFallbackDelay()
        .filter(delay -> delay.compareTo(view.times().busyTimeout()) <= 0)
        .filter(delay -> !view.hasOperationLasted(delay.plus(view.times().progressTimeout())))
        .isPresent();
  }

  /** Whether a node is being rewound. After that, the next one can be rewound instead of cloned. */
  private static boolean isRewindAwaited(ClusterView view) {
    return view.state().nodes().byId().entrySet().stream()
        .filter(e -> e.getValue().rebuild().filter(r -> r.reason().isUndoneByRewind()).isPresent())
        .filter(e -> mayEndWait(view, e.getKey()))
        .flatMap(e -> view.findFreshReport(e.getKey()).stream())
        .anyMatch(r ->
            !view.hasOperationLasted(REWIND_GRACE_PERIOD)
                || (r.facts().rebuild().advancing() && !r.facts().isBlockedByTrouble()));
  }

  private static RebuildReason determineRebuildReason(ClusterView view, NodeId id) {
    if (isEmpty(view, id)) {
      return RebuildReason.NO_DATA;
    }
    if (RemovedWal.isNeededBy(view, id)) {
      return RebuildReason.WAL_REMOVED;
    }
    boolean needed =
        view.state().operation() instanceof Promoting
            && findSettledStandby(view, id)
                .filter(s -> hasEnoughOtherCopies(view, id, s))
                .isEmpty();
    return needed ? RebuildReason.DIVERGED_BUT_NEEDED : RebuildReason.DIVERGED;
  }

  /** Whether a node can follow the primary only after its data has been replaced. */
  static boolean needsCopy(ClusterView view, NodeId id) {
    if (view.state().pauses().isNodePaused(id)
        || view.state().isObserved(id)
        || view.findFreshReport(id).filter(r -> r.memory().isPassive()).isPresent()) {
      return false;
    }
    return isEmpty(view, id)
        || RemovedWal.isNeededBy(view, id)
        || findSettledStandby(view, id).filter(s -> !isOnHistory(view, s)).isPresent();
  }

  static boolean isEmpty(ClusterView view, NodeId id) {
    return view.findFreshReport(id)
        .filter(r -> r.server() instanceof ObservedServer.Absent)
        .isPresent();
  }

  private static Optional<ObservedServer.Standby> findSettledStandby(ClusterView view, NodeId id) {
    return view.findFreshReport(id)
        .filter(r -> r.hasPromised(view.state()))
        .filter(r -> view.state().primary().filter(id::equals).isEmpty())
        .flatMap(r ->
            r.server() instanceof ObservedServer.Standby s && s.isDetached() && s.settled()
                ? Optional.of(s)
                : Optional.empty());
  }

  static boolean isOnHistory(ClusterView view, ObservedServer.Standby standby) {
    return NodeGoals.computeFollowLimit(view.state())
        .filter(r -> r.includes(standby.end()))
        .isPresent();
  }

  /**
   * Whether W other standbys, running or not, hold all WAL that this node shares with the new
   * primary. Only then may it be rewound before CONFIRM: its data are unusable during a rewind, and
   * the new primary may be destroyed meanwhile.
   */
  private static boolean hasEnoughOtherCopies(
      ClusterView view, NodeId id, ObservedServer.Standby diverged) {
    PrimaryEpoch primaryEpoch = view.state().primaryEpochs().getLast();
    Position shared =
        NodeGoals.computeFollowLimit(view.state())
            .orElseThrow()
            .lineage()
            .findLastSharedPosition(diverged.lineage(), diverged.end());
    long copies =
        view.state().nodes().byId().entrySet().stream()
            .filter(e -> !view.state().isOutOfService(e.getKey()))
            .filter(e -> !e.getKey().equals(id) && !e.getKey().equals(primaryEpoch.primary()))
            .filter(e ->
                e.getValue().rebuild().isEmpty() && !view.observations(e.getKey()).isRestored())
            .flatMap(e -> view.observations(e.getKey()).report().stream())
            .filter(heard ->
                !view.isForeign(heard.report()) && holdsPosition(heard.report().server(), shared))
            .count();
    return copies >= primaryEpoch.newestRule().rule().required();
  }

  private static boolean holdsPosition(ObservedServer server, Position wanted) {
    return switch (server) {
      case ObservedServer.Standby s -> s.lineage().holds(s.end(), wanted);
      // A primary holds all WAL of its timeline, also what it wrote after its last report.
      case ObservedServer.Primary p -> p.lineage().contains(wanted);
      case ObservedServer.Down _,
          ObservedServer.Unresponsive _,
          ObservedServer.Absent _,
          ObservedServer.Unusable _ ->
          false;
    };
  }
}
