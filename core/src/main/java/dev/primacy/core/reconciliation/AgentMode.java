package dev.primacy.core.reconciliation;

import dev.primacy.core.order.Goal;

/** How much an agent may change on its server. {@link ChangeKind} has the table. */
public enum AgentMode {
  /** Before the first order, before an adoption and after a release. */
  OBSERVED,
  /** While an operator works by hand. */
  PAUSED,
  MANAGED;

  public static AgentMode of(Goal goal) {
    if (goal.isPaused()) {
      return PAUSED;
    }
    return goal.managesServer() ? MANAGED : OBSERVED;
  }
}
