package dev.primacy.core.node;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.node.NodeControllerResult.Do;
import dev.primacy.core.node.NodeControllerResult.Remember;
import dev.primacy.core.node.NodeControllerResult.Rest;
import dev.primacy.core.node.NodeControllerResult.Why;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import java.util.OptionalLong;

/**
 * Decides the next step of a node that is observed, adopted or released. None starts or stops a
 * server.
 */
final class AdoptionSteps {
  private AdoptionSteps() {}

  /**
   * Makes the server independent of Primacy, and then forgets the data directory's token. A backup
   * that is restored later may carry the same token, and the agent must not change those data.
   */
  static NodeControllerResult observe(Goal.Observe goal, StepContext context) {
    AgentMemory memory = context.memory();
    if (memory.hasReleasedServer()) {
      return new Rest(Why.OBSERVING);
    }
    long token = context.facts().token().orElse(0);
    return context.hasData() && token != 0 && memory.owns(token)
        ? new Do(
            new LocalEffect.LetGo(
                goal.primary() && !(context.server() instanceof ObservedServer.Standby),
                goal.otherPrimary()))
        : new Remember(memory.withOnlyToken(0));
  }

  static NodeControllerResult adopt(Goal.Adopt goal, StepContext context) {
    OptionalLong token = context.facts().token();
    if (context.memory().token() != goal.token()) {
      return new Remember(
          context.memory().withVoidedGrants(goal.highestGrant(), token, goal.token()));
    }
    var takeOver = new LocalEffect.TakeOver(goal.token(), goal.upstream(), goal.standbyCluster());
    boolean hasItsRole =
        takeOver.isForPrimary()
            ? context.server() instanceof ObservedServer.Primary
            : context.server() instanceof ObservedServer.Standby;
    if (token.equals(OptionalLong.of(goal.token()))
        || !hasItsRole
        || !context.facts().systemId().equals(OptionalLong.of(goal.systemId()))) {
      return new Rest(Why.OBSERVING);
    }
    return context.proven() ? new Do(takeOver) : new Rest(Why.LEADER_UNPROVEN);
  }

  /** Accepts an order, and decides which data belong to the agent from now on. */
  static AgentMemory acceptOrder(AgentMemory memory, Order order, LocalFacts facts) {
    AgentMemory next = memory.withAcceptedOrder(order);
    if (facts.token().equals(OptionalLong.of(memory.token()))) {
      // The new token is in the data directory. From now on, data with the previous token or
      // without a token are an older copy.
      next = next.withOnlyToken(memory.token());
    }
    if (memory.goal() instanceof Goal.Enrol && order.goal() instanceof Goal.Observe) {
      // The agent has never managed these data.
      return next.withOnlyToken(0);
    }
    // Only a node that is empty or discarded is managed without an adoption of its own.
    return memory.goal() instanceof Goal.Observe && !next.isObserving()
        ? next.withOnlyToken(facts.token().orElse(0))
        : next;
  }
}
