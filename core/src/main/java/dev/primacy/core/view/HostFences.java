package dev.primacy.core.view;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Collections;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The fence commands that this manager has for a cluster, and what they did in this operation.
 *
 * @param timeouts how long the command of each node may take; a node without one is absent
 * @param attempts the last attempt for each node; only the leader has any
 * @param unseenBytes the most bytes of WAL that the last primary may write between its last sample
 *     and the end of its fence command; empty if unknown
 */
public record HostFences(
    SortedMap<NodeId, Duration> timeouts,
    SortedMap<NodeId, Attempt> attempts,
    OptionalLong unseenBytes) {

  public static final HostFences NONE =
      new HostFences(
          Collections.emptySortedMap(), Collections.emptySortedMap(), OptionalLong.empty());

  /** One attempt to switch a host off. */
  public sealed interface Attempt {
    /** The command runs. */
    record Running(MonoTime since) implements Attempt {}

    /** The command has confirmed that the host is off. */
    record Off(MonoTime at) implements Attempt {}

    /** The command has failed or timed out, so the host may be on or off. */
    record Failed(MonoTime at, String reason) implements Attempt {}
  }

  public HostFences {
    timeouts = Collections.unmodifiableSortedMap(new TreeMap<>(timeouts));
    attempts = Collections.unmodifiableSortedMap(new TreeMap<>(attempts));
  }

  public boolean hasCommand(NodeId node) {
    return timeouts.containsKey(node);
  }

  public boolean isRunning(NodeId node) {
    return attempts.get(node) instanceof Attempt.Running;
  }

  /**
   * Whether the host is being switched off, or was so recently that its last report still counts.
   */
  public boolean isGoingOff(NodeId node, MonoTime now, Duration silent) {
    return isRunning(node)
        || (attempts.get(node) instanceof Attempt.Off(MonoTime at)
            && now.since(at).compareTo(silent) <= 0);
  }

  public boolean isOff(NodeId node) {
    return attempts.get(node) instanceof Attempt.Off;
  }

  public boolean hasFailed(NodeId node) {
    return attempts.get(node) instanceof Attempt.Failed;
  }
}
