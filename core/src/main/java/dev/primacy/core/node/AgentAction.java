package dev.primacy.core.node;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.Optional;

/**
 * An action that the {@link AgentLoop} requests from the agent's process, because the loop itself
 * does no I/O.
 *
 * <p>Each {@link Observe}, {@link Save} and {@link Perform} is answered by one event. The loop asks
 * for one of them at a time, and other events may wait until then. Only {@link LongRunningEffects}
 * run beside the loop, which keeps observing the server meanwhile.
 */
public sealed interface AgentAction {

  /** Observe the local server. */
  record Observe() implements AgentAction {}

  /**
   * Write the state file. If that fails, the agent's process must end, because it must not answer
   * without it.
   */
  record Save(AgentMemory memory) implements AgentAction {}

  /** Carry out this effect on the local server. */
  record Perform(LocalEffect effect) implements AgentAction {}

  /** End the running effect early. Only {@link LongRunningEffects} are aborted. */
  record CancelEffect() implements AgentAction {}

  /** Send this report to every manager. */
  record Publish(AgentReport report) implements AgentAction {}

  /**
   * Apply this lease from now on. Save it for the agent's next process, and stop the server when
   * the lease expires, even if the loop is waiting for something else.
   */
  record KeepLease(Optional<Lease> lease) implements AgentAction {}

  /**
   * Ask these nodes, beside the loop, whether they still follow this primary.
   *
   * @param primary {@code host:port} of this node's server, where the other agents answer
   * @param accepted the stamp of this node's order
   * @param confirmation the event to send once {@code required} of the nodes have confirmed
   */
  record AskNodes(
      String primary,
      List<LeasePeer> nodes,
      int required,
      OrderStamp accepted,
      MonoTime asked,
      AgentEvent confirmation)
      implements AgentAction {}

  /** Send {@link AgentEvent.TimePassed} at this time. Each request replaces the one before. */
  record WakeAt(MonoTime time) implements AgentAction {}
}
