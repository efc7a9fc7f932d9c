package dev.primacy.manager.operator;

import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.LastResort;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.Optional;

/**
 * Explains why there is no automatic failover: what evidence is missing for the best remaining
 * standby, with figures.
 */
final class NoFailoverExplanation {

  private NoFailoverExplanation() {}

  /**
   * Returns empty if the primary has not failed, if everything can be proven, or if no standby is
   * left.
   */
  static Optional<FailoverResponse> explain(ClusterView view) {
    return isLost(view)
        ? LastResort.findBestNode(view)
            .map(node -> ForcedFailoverPreflight.of(view, node))
            .filter(
                p -> !p.losesNothing() || p.fencing() != ForcedFailoverPreflight.Fencing.PROVABLE)
            .map(plan -> ForcedFailoverHandler.buildResponse(plan, view, 0))
        : Optional.empty();
  }

  // Uses what every manager observes, because only the leader knows what it waits for.
  private static boolean isLost(ClusterView view) {
    return switch (view.state().operation()) {
      case Operation.Created _,
          Operation.Observing _,
          Operation.Adopting _,
          Operation.Following _,
          Operation.Bootstrapping _,
          Operation.StoppingPrimary _ ->
          false;
      case Operation.ChoosingPrimary _ -> true;
      case Operation.Steady _, Operation.PreparingSwitchover _, Operation.Promoting _ ->
          NoActionReason.forVerdict(view.judgement().verdict()).isEmpty();
    };
  }
}
