package dev.primacy.core.view;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.operation.Operation;
import java.util.List;
import java.util.Optional;

/**
 * The standby for which writes wait in a switchover. If it falls silent, the managers wait for it
 * no longer than they would for a silent primary.
 */
public record SwitchoverTarget(ClusterView view, NodeId node) {

  /** Returns the target from the stop of the old primary until the choice. */
  public static Optional<SwitchoverTarget> find(ClusterView view) {
    Operation operation = view.state().operation();
    Optional<NodeId> target = Optional.empty();
    if (operation instanceof Operation.StoppingPrimary stopping) {
      target = Optional.of(stopping.request().to());
    } else if (operation instanceof Operation.ChoosingPrimary begun && begun.isPlanned()) {
      target = begun.preferred();
    }
    return target
        .filter(node -> !node.equals(view.state().primaryEpochs().getLast().primary()))
        .map(node -> new SwitchoverTarget(view, node));
  }

  /** Whether its report is overdue, so that the managers should probe it. */
  public boolean isSuspected() {
    return view.observations(node).isSilentFor(view.now(), view.times().suspectAfter());
  }

  /**
   * Whether its agent is silent, and no manager can connect to its server. A host that is only slow
   * still accepts connections.
   */
  private boolean isLost() {
    NodeObservations seen = view.observations(node);
    List<ProbeResult.Answer> answers =
        seen.probes().values().stream()
            .filter(probe -> seen.isSilentFor(probe.at(), view.times().suspectAfter()))
            .map(ProbeResult::answer)
            .toList();
    return seen.isSilentFor(view.now(), view.times().failoverDelay())
        && !answers.isEmpty()
        && answers.stream()
            .noneMatch(answer -> answer.isFromServer() || answer == ProbeResult.Answer.MUTE);
  }

  /** Whether there is a target, and it is lost. */
  public static boolean isLostIn(ClusterView view) {
    return find(view).filter(SwitchoverTarget::isLost).isPresent();
  }
}
