package dev.primacy.core.decision;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentReport;
import java.util.Optional;

/**
 * Whether the managers accept an agent that connects, or why they reject it.
 *
 * <p>An agent without a state file is no evidence and may be configured with the wrong name.
 * Rejecting it before it enrols changes nothing.
 *
 * <p>An agent with a state file is accepted, because its data may be needed, unless a later one has
 * been registered under its name. If two accepted agents claim the same name, a host was copied,
 * and the managers trust neither.
 */
public enum AgentAcceptance {
  OPEN,
  /** The node already has a live agent. */
  CLAIMED,

  /** Another host has joined under this name since, whether it runs now or not. */
  REPLACED,
  /** The agent brings data of another cluster. */
  FOREIGN_DATA;

  /**
   * @param claimed whether another live agent has the same name and either came earlier or has a
   *     state file
   */
  public static AgentAcceptance of(ClusterState state, AgentReport report, boolean claimed) {
    if (report.memory().enrolled()) {
      return report.isReplaced(state) ? REPLACED : OPEN;
    }
    if (claimed) {
      return CLAIMED;
    }
    // If the data of a known node was exchanged, the node's status shows that instead.
    boolean unknown = state.nodes().find(report.node()).isEmpty();
    boolean hasData = report.facts().systemId().isPresent();
    boolean ours = report.facts().systemId().equals(state.systemId());
    return unknown && hasData && !ours && !state.isObserved() ? FOREIGN_DATA : OPEN;
  }

  /**
   * Returns the only order for a replaced agent: to keep its server stopped, or, if it does not
   * manage that server, to send no clients there. Any manager may send it, because a replacement is
   * never undone.
   *
   * <p>The report may be a late one of the registered agent itself, from before it enrolled again.
   * That agent refuses this order, like any other up to its enrolment index.
   */
  public static Order buildOrderForReplacedAgent(ClusterState state, AgentReport report) {
    OrderStamp last = report.memory().accepted();
    long index =
        Math.max(last.index(), state.nodes().find(report.node()).orElseThrow().enrolmentIndex());
    return new Order(
        new OrderStamp(last.generation(), last.epoch(), last.term(), index),
        report.memory().managesServer() ? new Goal.Stopped() : new Goal.Observe(false, false),
        Optional.empty());
  }
}
