package dev.primacy.wire;

import dev.primacy.api.v1.AgentState;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentMemory.DataTokens;
import dev.primacy.core.report.AgentMemory.Enrolment;
import dev.primacy.core.report.AgentMemory.ReplacedData;
import java.util.Optional;

/**
 * Converts an agent's persistent state to and from protobuf messages: for its reports, and for its
 * state file.
 */
public final class AgentMemoryMapper {

  private AgentMemoryMapper() {}

  /** Returns the content of a state file. Unlike a report, it holds the cluster's record. */
  public static AgentState write(AgentMemory memory, ClusterId cluster, NodeId node) {
    return AgentState.newBuilder()
        .setCluster(cluster.name())
        .setNode(node.name())
        .setMemory(write(memory))
        .setRecord(memory.record().text())
        .build();
  }

  /** Returns empty if this build does not know a value of the state. */
  public static Optional<AgentMemory> read(AgentState state) {
    try {
      return read(state.getMemory(), new RecordCopy(state.getRecord()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Leaves out the cluster's record, which managers ask for only when they have lost it. */
  static dev.primacy.api.v1.AgentMemory write(AgentMemory memory) {
    return dev.primacy.api.v1.AgentMemory.newBuilder()
        .setEnrolled(memory.enrolled())
        .setAccepted(OrderMapper.write(memory.accepted()))
        .setGoal(OrderMapper.write(memory.goal()))
        .setEnrolmentIndex(memory.enrolmentIndex())
        .setHighestVoidGrant(memory.replaced().highestVoidGrant())
        .setRebuilt(memory.rebuilt())
        .setAttempted(memory.attempted().number())
        .setToken(memory.token())
        .setPreviousToken(memory.tokens().previous())
        .build();
  }

  /**
   * Returns empty if this build does not know the kind of goal.
   *
   * @throws IllegalArgumentException if it does not know another value
   */
  static Optional<AgentMemory> read(dev.primacy.api.v1.AgentMemory memory) {
    return read(memory, RecordCopy.NONE);
  }

  private static Optional<AgentMemory> read(
      dev.primacy.api.v1.AgentMemory memory, RecordCopy record) {
    return OrderMapper.read(memory.getGoal())
        .map(goal ->
            new AgentMemory(
                new Enrolment(memory.getEnrolled(), memory.getEnrolmentIndex()),
                OrderMapper.read(memory.getAccepted()),
                goal,
                new ReplacedData(memory.getHighestVoidGrant(), memory.getRebuilt()),
                new Epoch(memory.getAttempted()),
                new DataTokens(memory.getToken(), memory.getPreviousToken()),
                record));
  }
}
