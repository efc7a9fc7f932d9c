package dev.primacy.core.decision;

import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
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
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.List;

/**
 * Decides what the leader does next. Failover comes first, then durability, then membership; the
 * first one that returns a command wins.
 */
public final class DecisionMaker {

  private DecisionMaker() {}

  public static Decision decide(ClusterView view) {
    if (view.isSuperseded()) {
      return new Hold(NoActionReason.SUPERSEDED);
    }
    if (view.state().isPaused()) {
      // Only a registered agent gets orders, and so learns of the pause.
      return NodeProvisioning.register(view)
          .<Decision>map(Commit::new)
          .orElse(new Hold(NoActionReason.PAUSED));
    }
    Decision first = Failover.decide(view);
    if (first instanceof Commit) {
      return first;
    }
    List<Decision> others =
        switch (view.state().operation()) {
          case Created _,
              Observing _,
              Adopting _,
              Following _,
              Bootstrapping _,
              ChoosingPrimary _ ->
              List.of(NodeProvisioning.decide(view));
          // The durability rule must not change while the primary stops, because the next choice of
          // a primary is checked against it.
          case StoppingPrimary _ -> List.of();
          case Steady _, PreparingSwitchover _, Promoting _ ->
              List.of(DurabilityRuleUpdater.decide(view), NodeProvisioning.decide(view));
        };
    return others.stream()
        .filter(d -> d instanceof Commit)
        .findFirst()
        .orElseGet(() -> pickMostInformative(first, others));
  }

  private static Decision pickMostInformative(Decision first, List<Decision> others) {
    return first.equals(new Hold(NoActionReason.PRIMARY_HEALTHY)) ? others.getFirst() : first;
  }
}
