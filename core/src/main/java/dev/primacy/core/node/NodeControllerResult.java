package dev.primacy.core.node;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.report.AgentMemory;

/**
 * The decision of the {@link NodeController} after each observation of the server: exactly one next
 * step.
 */
public sealed interface NodeControllerResult {

  /** Save this memory, then observe again. */
  record Remember(AgentMemory memory) implements NodeControllerResult {}

  /** Carry out this effect, then observe again. */
  record Do(LocalEffect effect) implements NodeControllerResult {}

  /** Do nothing but report, and wait for an order or a change. */
  record Rest(Why why) implements NodeControllerResult {}

  /** Why the agent does nothing. */
  enum Why {
    AS_ORDERED,
    PAUSED,
    OBSERVING,
    NOT_ENROLLED,
    NO_DATA,
    UNUSABLE_DATA,
    FOREIGN_DATA,
    DATA_MISSED,
    NO_ANSWER,
    REPLAYING,
    LEADER_UNPROVEN,
    NO_LEASE,
    NO_WATCHDOG,
    DIVERGED,
    BELOW_CHOICE,
    MARKER_UNACKNOWLEDGED,
    PROMOTION_FAILED,
    NOT_PRIMARY_ANY_MORE
  }
}
