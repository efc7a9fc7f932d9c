package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.order.Order;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.NoActionReason;

/** An action that a cluster's controller asks for. */
public sealed interface ControllerOutput {

  /** Submit this command, for the Raft term and the revision on which the decision was based. */
  record Propose(long term, long basis, ReplicatedCommand command) implements ControllerOutput {}

  /**
   * Send an order to an agent.
   *
   * @param record the cluster's record from which the order follows; the agent gets a copy
   */
  record Send(NodeId node, Order order, ClusterState record) implements ControllerOutput {}

  /**
   * Confirm the leadership by committing an entry in the current term. Then report {@link
   * ControllerInput.Proven} with this ticket.
   */
  record Prove(long ticket) implements ControllerOutput {}

  /** Try now to reach the node's PostgreSQL over a new connection. */
  record ProbeNow(NodeId node) implements ControllerOutput {}

  /** Ask the agent of {@code standby} to try to connect to the node's PostgreSQL. */
  record Ask(NodeId standby, NodeId node) implements ControllerOutput {}

  /** The leader commits nothing, for this reason. Sent when the reason changes. */
  record Waiting(NoActionReason reason) implements ControllerOutput {}

  /** The verdict on the current primary. Sent when it changes. */
  record Judged(NodeId node, VerdictWithEvidence judgement) implements ControllerOutput {}

  /**
   * Switch the node's host off with its fence command, if this manager still leads and the primary
   * of {@code epoch} is still being chosen. Then report {@link ControllerInput.SwitchOffEnded}.
   *
   * @param at tells this attempt from others
   */
  record SwitchOff(NodeId node, Epoch epoch, MonoTime at) implements ControllerOutput {}

  /** End that fence command, because nothing needs it any more. */
  record CancelSwitchOff(SwitchOff request) implements ControllerOutput {}
}
