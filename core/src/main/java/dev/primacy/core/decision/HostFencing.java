package dev.primacy.core.decision;

import static dev.primacy.core.safeguard.Safeguard.FENCE_COMMAND_BEFORE_LEASE;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.HostFences;
import dev.primacy.core.view.HostFences.Attempt;
import dev.primacy.core.view.NoActionReason;
import java.util.List;

/** Decides which hosts the leader switches off with their fence command (decision record 0039). */
public final class HostFencing {

  private HostFencing() {}

  /**
   * Returns the old primaries whose fence command must start now. That is the last resort: the
   * epoch has begun, the failover lacks nothing else, and it has no other fence or only an expired
   * lease.
   */
  public static List<NodeId> listNodesToFence(ClusterView view) {
    if (view.hostFences().timeouts().isEmpty()
        || !(view.state().operation() instanceof ChoosingPrimary begun)
        || view.state().isPaused()
        || view.isSuperseded()) {
      return List.of();
    }
    List<FailoverCandidate> candidates = FailoverCandidate.of(view, begun);
    PrimaryChoiceResult result = PrimaryChoiceResult.of(view, begun, candidates);
    if (result.choice().isPresent()) {
      return listUnconfirmedStops(view, result.choice().get()).stream()
          .filter(node -> mayStart(view, node))
          .toList();
    }
    if (begun.isPlanned() || result.reason() != NoActionReason.OLD_PRIMARY_NOT_FENCED) {
      return List.of();
    }
    return PrimaryChoiceResult.listPrimariesToSwitchOff(view, begun, candidates).stream()
        .filter(node -> mayStart(view, node) && !mayStopByItself(view, begun, node))
        .toList();
  }

  /**
   * Returns the old primaries whose fence command the choice waits for. Their lease has expired,
   * but an agent that hangs has stopped nothing.
   *
   * <p>The command does not run earlier, because a primary that wakes up within its lease keeps its
   * role. If the command fails, the lease counts, as the policy says.
   */
  static List<NodeId> listUnconfirmedStops(ClusterView view, PrimaryChoice choice) {
    if (view.safeguards().isOff(FENCE_COMMAND_BEFORE_LEASE)) {
      return List.of();
    }
    HostFences fences = view.hostFences();
    return choice.fences().stream()
        .filter(fence -> fence instanceof FencingEvidence.LeaseExpired lease && !lease.watchdog())
        .map(FencingEvidence::primary)
        .distinct()
        .filter(node ->
            fences.hasCommand(node) && !fences.hasFailed(node) && !isReportedDown(view, node))
        .toList();
  }

  /**
   * Whether the agent reports that no process of its server is left. The report counts even before
   * the agent has promised the new epoch, so that a host which has just returned is not switched
   * off.
   */
  private static boolean isReportedDown(ClusterView view, NodeId node) {
    return view.findFreshReport(node)
        .filter(report ->
            report.server() instanceof ObservedServer.Down(boolean attached, _) && !attached)
        .isPresent();
  }

  private static boolean mayStart(ClusterView view, NodeId node) {
    return switch (view.hostFences().attempts().get(node)) {
      case null -> true;
      case Attempt.Failed(MonoTime at, _) ->
          !view.now().isBefore(at.plus(view.times().progressTimeout()));
      case Attempt.Running _, Attempt.Off _ -> false;
    };
  }

  /**
   * Whether the host shows signs of life, so that its agent may yet stop the server or have it
   * reinstated. The wait has a time limit if the agent was ordered to stop the server and cannot,
   * as on a hung disk. It also has a limit if the agent has lost its data directory.
   */
  private static boolean mayStopByItself(ClusterView view, ChoosingPrimary begun, NodeId node) {
    boolean overdue = view.hasOperationLasted(view.times().progressTimeout());
    return view.observations(node)
        .findFreshReport(view.now(), view.times().failoverDelay())
        .map(report ->
            !(overdue
                && report.obeys(view.state().epoch(), begun.index())
                && (report.memory().goal() instanceof Goal.Stopped
                    || (report.server().lacksData()
                        && view.hasOperationLasted(view.times().busyTimeout())))))
        .orElse(!overdue && view.judgement().reachedByOthers());
  }

  static boolean isAnyCommandRunning(ClusterView view) {
    return view.hostFences().attempts().keySet().stream().anyMatch(view.hostFences()::isRunning);
  }

  static boolean hasAnyCommandFailed(ClusterView view) {
    return view.hostFences().attempts().keySet().stream().anyMatch(view.hostFences()::hasFailed);
  }
}
