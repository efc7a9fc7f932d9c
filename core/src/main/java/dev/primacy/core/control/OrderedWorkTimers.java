package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.OrderedWork;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Times the {@link OrderedWork} from the moment at which the log orders it. The agents report it
 * later, and until then an order looks like a fault.
 */
final class OrderedWorkTimers {

  // A step that hangs is a problem before the alert PrimacyNoPrimary fires.
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(10);
  // An agent gives its standby as long to connect. It reports longer work itself.
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(15);

  private final SortedMap<NodeId, MonoTime> nodeDeadlines = new TreeMap<>();
  private Optional<MonoTime> stepDeadline = Optional.empty();

  /** All phases of a switchover without a primary count as one step. */
  void onStateChanged(ClusterState from, ClusterState to, MonoTime now) {
    boolean hasChanged =
        !from.operation().equals(to.operation())
            || !findNewestRule(from).equals(findNewestRule(to))
            || from.isPaused();
    if (hasChanged) {
      recordProgress(from, now);
      recordProgress(to, now);
    }
    boolean stopsPrimary = hasPrimary(from) && !hasPrimary(to) && isSwitchingOver(to);
    for (NodeId id : to.nodes().ids()) {
      Optional<Node.Rebuild> rebuild = findRebuild(to, id);
      if (isPaused(to, id)) {
        nodeDeadlines.remove(id);
      } else if (stopsPrimary
          || isPaused(from, id)
          || (rebuild.isPresent() && !rebuild.equals(findRebuild(from, id)))) {
        nodeDeadlines.put(id, now.plus(NODE_TIMEOUT));
      }
    }
  }

  /** Progress excuses a long step only while the primary takes writes. */
  void recordProgress(ClusterState state, MonoTime now) {
    if (hasPrimary(state)) {
      stepDeadline = Optional.of(now.plus(STEP_TIMEOUT));
    }
  }

  OrderedWork find(ClusterState state, MonoTime now) {
    nodeDeadlines.values().removeIf(deadline -> !now.isBefore(deadline));
    return new OrderedWork(
        stepDeadline.filter(now::isBefore).isPresent()
            && (isSwitchingOver(state) || isChangingRule(state)),
        List.copyOf(nodeDeadlines.keySet()));
  }

  /** Whatever happens to a node after its return is a fault at once. */
  void forgetReturnedNodes(ClusterView view) {
    nodeDeadlines.keySet().removeIf(id -> hasReturned(view, id));
  }

  private static boolean hasReturned(ClusterView view, NodeId id) {
    ClusterState state = view.state();
    return (hasPrimary(state) || state.isStandbyCluster())
        && findRebuild(state, id).isEmpty()
        && view.findFreshReport(id).filter(r -> r.memory().goal().followsUpstream()).isPresent()
        && state.primaryEpoch().stream()
            .map(epoch -> epoch.newestRule().rule())
            .allMatch(rule -> rule.isAsync() || rule.includes(id) || !view.canAcknowledge(id))
        && DisplayedNode.of(view, id).state() == DisplayedNode.State.STREAMING;
  }

  private static boolean isSwitchingOver(ClusterState state) {
    if (state.history().isEmpty()) {
      return false;
    }
    OperationRecord last = state.history().getLast();
    return last.outcome() == OperationRecord.Outcome.UNDER_WAY
        && last.isRequestedSwitchover()
        && last.problem().isEmpty();
  }

  /** The end of a pause needs a new rule too. */
  private static boolean isChangingRule(ClusterState state) {
    return hasPrimary(state)
        && state
            .primaryEpoch()
            .filter(epoch ->
                epoch.newestRule().stage() == LoggedDurabilityRule.Stage.PENDING
                    || state.pauses().leavesInDoubt(epoch))
            .isPresent();
  }

  private static boolean hasPrimary(ClusterState state) {
    return state.operation() instanceof Operation.Steady
        || state.operation() instanceof Operation.PreparingSwitchover;
  }

  private static boolean isPaused(ClusterState state, NodeId id) {
    return state.isPaused() || state.pauses().isNodePaused(id);
  }

  private static Optional<Long> findNewestRule(ClusterState state) {
    return state.primaryEpoch().map(epoch -> epoch.newestRule().number());
  }

  private static Optional<Node.Rebuild> findRebuild(ClusterState state, NodeId id) {
    return state.nodes().find(id).flatMap(Node::rebuild);
  }
}
