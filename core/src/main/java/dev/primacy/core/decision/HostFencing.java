package dev.primacy.core.decision;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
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
   * epoch has begun, no other fence is to be expected, and the failover lacks nothing else.
   */
  public static List<NodeId> listNodesToFence(ClusterView view) {
    if (view.hostFences().timeouts().isEmpty()
        || !(view.state().operation() instanceof ChoosingPrimary begun)
        || begun.isPlanned()
        || view.state().isPaused()
        || view.isSuperseded()) {
      return List.of();
    }
    List<FailoverCandidate> candidates = FailoverCandidate.of(view, begun);
    if (PrimaryChoiceResult.of(view, begun, candidates).reason()
        != NoActionReason.OLD_PRIMARY_NOT_FENCED) {
      return List.of();
    }
    return PrimaryChoiceResult.findFencesWithHostsOff(view, begun, candidates).stream()
        .filter(FencingEvidence.HostOff.class::isInstance)
        .map(FencingEvidence::primary)
        .distinct()
        .filter(node -> mayStart(view, node) && !mayStopByItself(view, begun, node))
        .toList();
  }

  private static boolean mayStart(ClusterView view, NodeId node) {
    return switch (view.hostFences().attempts().get(node)) {
      case null -> true;
      case Attempt.Failed(MonoTime at, _) -> !view.now().isBefore(at.plus(view.times().stuck()));
      case Attempt.Running _, Attempt.Off _ -> false;
    };
  }

  /**
   * Whether the host shows signs of life, so that its agent may yet stop the server or have it
   * reinstated. An agent that was ordered to stop the server and cannot, as on a hung disk, is
   * waited for only so long.
   */
  private static boolean mayStopByItself(ClusterView view, ChoosingPrimary begun, NodeId node) {
    boolean overdue = view.hasOperationLasted(view.times().stuck());
    return view.observations(node)
        .findFreshReport(view.now(), view.times().silent())
        .map(report ->
            !(overdue
                && report.obeys(view.state().epoch(), begun.index())
                && report.memory().goal() instanceof Goal.Stopped))
        .orElse(!overdue && view.judgement().reachedByOthers());
  }

  /** Returns why a failover waits that lacks a fence. */
  static NoActionReason explainWait(ClusterView view) {
    HostFences fences = view.hostFences();
    if (fences.attempts().keySet().stream().anyMatch(fences::isRunning)) {
      return NoActionReason.WAITING_FOR_FENCE_COMMAND;
    }
    return fences.attempts().keySet().stream().anyMatch(fences::hasFailed)
        ? NoActionReason.FENCE_COMMAND_FAILED
        : NoActionReason.OLD_PRIMARY_NOT_FENCED;
  }
}
