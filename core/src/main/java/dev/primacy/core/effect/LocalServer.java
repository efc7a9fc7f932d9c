package dev.primacy.core.effect;

import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;

/**
 * The local PostgreSQL server, as the agent observes and changes it. One thread does both, but
 * observations go on while one of the {@link LongRunningEffects} runs. The real server and the
 * simulated one pass the same contract test.
 */
public interface LocalServer {

  /**
   * Reads the state of the server, and changes nothing. It never blocks longer than its own short
   * timeout, and does not throw when the server is in trouble.
   */
  LocalFacts observe();

  /**
   * Observes the server, and then does the reconciliation that needs no order. Only these facts may
   * be reported: the state that they depend on is saved, and settings that endanger commits are
   * reverted.
   */
  default LocalFacts observeAndMaintain() {
    return observe();
  }

  /**
   * Makes one attempt with a deadline.
   *
   * @return whether the effect is known to be done; otherwise (refused, failed, unknown) the next
   *     {@link #observe()} shows the result
   */
  boolean perform(LocalEffect effect);

  /**
   * Asks the running effect to end early, as failed. What it leaves behind is safe: a promotion
   * that was aborted never happens later. Any thread may call this. It does nothing where no effect
   * takes long.
   */
  default void cancelEffect() {}

  /**
   * Tells the server the node's goal before each observation. It decides which changes are allowed.
   */
  default void setGoal(Goal goal) {}
}
