package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.view.PoolerHold;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** An event that a cluster's controller must handle. */
public sealed interface ControllerInput {

  /** An agent sent a report over its stream. */
  record Reported(AgentReport report) implements ControllerInput {}

  /** An agent named its slow or failing volumes. An empty list says that all are healthy again. */
  record VolumesReported(NodeId node, List<VolumeSample> slow) implements ControllerInput {}

  /**
   * An agent's stream was opened or closed.
   *
   * @param duplicate whether two different agents hold a stream for this node
   */
  record Connection(NodeId node, boolean open, boolean duplicate) implements ControllerInput {}

  /** This manager or another one tried to connect to a node. */
  record Probed(NodeId node, ProbeResult probe) implements ControllerInput {}

  /** The agent of a standby tried to connect to a node, because a manager had asked it to. */
  record Asked(NodeId node, NodeId standby, ProbeResult.Answer answer) implements ControllerInput {}

  /**
   * The cluster's state after the newest commit. The command itself is not passed on, because after
   * a snapshot there are none to replay.
   */
  record Committed(ClusterState state) implements ControllerInput {}

  /** This manager is now the Raft leader in this term, and ready to act. */
  record LeadershipGained(long term) implements ControllerInput {}

  record LeadershipLost() implements ControllerInput {}

  /**
   * This manager's leadership is confirmed: an entry that it submitted after {@link
   * ControllerOutput.Prove} was committed.
   */
  record Proven(long ticket) implements ControllerInput {}

  /** Leadership could not be confirmed for this ticket. An unknown result counts as a failure. */
  record Unproven(long ticket) implements ControllerInput {}

  /** The last proposal has ended, committed or not. */
  record ProposalEnded() implements ControllerInput {}

  /** The group of managers has grown or shrunk to this number. */
  record ManagersCounted(int managers) implements ControllerInput {}

  /** This manager waits so long for a silent leader before it begins an election. */
  record ElectionTimeoutKnown(Duration timeout) implements ControllerInput {}

  record Tick() implements ControllerInput {}

  /** The poolers of the cluster have come, gone, paused or resumed. */
  record PoolersChanged(PoolerHold pause) implements ControllerInput {}

  /** This manager has a fence command for each of these nodes, with this timeout. */
  record FenceCommandsKnown(SortedMap<NodeId, Duration> timeouts) implements ControllerInput {}

  /**
   * A fence command has ended.
   *
   * @param failure what went wrong, in words; empty only if the host was confirmed to be off
   */
  record SwitchOffEnded(ControllerOutput.SwitchOff request, Optional<String> failure)
      implements ControllerInput {}
}
