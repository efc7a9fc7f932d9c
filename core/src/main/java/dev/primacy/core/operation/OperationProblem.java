package dev.primacy.core.operation;

import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * What went wrong in an operation. The log holds this code and its values, and the command line
 * makes a sentence of them. In a switchover, "primary" and "target" are the nodes of its request.
 *
 * @param verdict the verdict on the primary, for {@link Kind#PRIMARY_NOT_HEALTHY}
 * @param bytes how much WAL the target had to replay, for {@link Kind#TARGET_BEHIND}; otherwise 0
 * @param nodes the nodes that an operator declared lost, for {@link Kind#MANAGERS_LOST}
 * @param heldUpBy the processes that held up the primary's shutdown, in words; mostly empty
 */
public record OperationProblem(
    Kind kind, Optional<Verdict> verdict, long bytes, List<NodeId> nodes, String heldUpBy) {

  /** The kinds of problems. */
  public enum Kind {
    // A check failed for so long that the switchover was cancelled before it changed anything.
    OTHER_OPERATION,
    PRIMARY_NOT_HEALTHY,
    TARGET_NOT_STANDBY,
    TARGET_MUST_NOT_BE_PRIMARY,
    TARGET_NOT_RUNNING,
    TARGET_NOT_STREAMING,
    TARGET_NOT_REACHED,
    TARGET_NOT_SYNC_STANDBY,
    TARGET_BEHIND,
    TARGET_LACKS_SLOTS,
    RULE_CHANGING,
    CHECKPOINT_TOO_SLOW,
    POOLER_NOT_PAUSED,

    /** A cost arose that the operator had not accepted, such as a running backup. */
    NEW_WARNING,

    /** An operator paused the cluster while the switchover was prepared. */
    PAUSED,
    /** An operator promoted the node during a pause, and let it stay primary. */
    PROMOTED_BY_HAND,

    // The switchover went wrong after the old primary was ordered to stop. TARGET_NOT_RUNNING and
    // TARGET_NOT_STREAMING can also happen then.
    PRIMARY_AGENT_SILENT,
    TARGET_AGENT_SILENT,
    PRIMARY_NOT_STOPPED,
    PRIMARY_NOT_STOPPED_CLEANLY,
    TARGET_LACKS_WAL,
    /** The switchover went on, but writes paused for longer than usual. */
    PRIMARY_STOPPED_SLOWLY,

    /** All managers lost the cluster's record. It was recovered without some of the nodes. */
    MANAGERS_LOST,
    /** The standby cluster took the writes over from the other site, with its handover. */
    SITE_SWITCHOVER,
    /** An operator promoted the other site, so this one has stepped down. */
    SITE_REPLACED,
    /** An operator promoted the standby cluster. The source's last commits may be missing. */
    SITE_PROMOTED
  }

  public OperationProblem {
    nodes = List.copyOf(nodes);
  }

  public OperationProblem(Kind kind, Optional<Verdict> verdict, long bytes, List<NodeId> nodes) {
    this(kind, verdict, bytes, nodes, "");
  }

  public static OperationProblem ofStop(Kind kind, String heldUpBy) {
    return new OperationProblem(kind, Optional.empty(), 0, List.of(), heldUpBy);
  }

  public static OperationProblem of(Kind kind) {
    return new OperationProblem(kind, Optional.empty(), 0, List.of());
  }

  public static OperationProblem forUnhealthyPrimary(Verdict verdict) {
    return new OperationProblem(Kind.PRIMARY_NOT_HEALTHY, Optional.of(verdict), 0, List.of());
  }

  public static OperationProblem forLaggingTarget(long bytes) {
    return new OperationProblem(Kind.TARGET_BEHIND, Optional.empty(), bytes, List.of());
  }

  public static OperationProblem forManualPromotion(NodeId node) {
    return new OperationProblem(Kind.PROMOTED_BY_HAND, Optional.empty(), 0, List.of(node));
  }

  public static OperationProblem forLostManagers(List<NodeId> gone) {
    return new OperationProblem(Kind.MANAGERS_LOST, Optional.empty(), 0, gone);
  }

  /** Returns the code and its values, for transcripts and logs of tests. */
  @Override
  public String toString() {
    return kind
        + verdict.map(v -> " " + v).orElse("")
        + (bytes == 0 ? "" : " " + bytes)
        + (nodes.isEmpty() ? "" : " " + nodes);
  }
}
