package dev.primacy.core.cluster;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What operators have paused: the whole cluster, or single nodes (decision record 0028).
 *
 * @param resumedAt the log index at which the last pause of the whole cluster ended, or at which it
 *     was adopted; 0 for neither
 */
public record Pauses(Optional<Pause> cluster, SortedMap<NodeId, Pause> nodes, long resumedAt) {
  public static final Pauses NONE = new Pauses(Optional.empty(), Collections.emptySortedMap(), 0);

  /**
   * One pause. Its times come from a manager's wall clock, and no decision in {@code core} reads
   * them.
   *
   * @param untilMillis when the leader requests its end; empty if only an operator does
   */
  public record Pause(
      String requestedBy, String reason, long sinceMillis, OptionalLong untilMillis) {}

  public Pauses {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  /**
   * Returns the pause of this node. If no node is given, returns the pause of the whole cluster.
   */
  public Optional<Pause> find(Optional<NodeId> node) {
    return node.isPresent() ? Optional.ofNullable(nodes.get(node.get())) : cluster;
  }

  public boolean isNodePaused(NodeId node) {
    return nodes.containsKey(node);
  }

  /** Whether the log refuses the command, because it would make an agent change its server. */
  public boolean forbids(ReplicatedCommand command) {
    if (command instanceof ReplicatedCommand.OrderRebuild rebuild && isNodePaused(rebuild.node())) {
      return true;
    }
    return cluster.isPresent()
        && !(command instanceof ReplicatedCommand.BeginPause
            || command instanceof ReplicatedCommand.ResumeCluster
            || command instanceof ReplicatedCommand.ResumeNode
            || command instanceof ReplicatedCommand.Release
            || command instanceof ReplicatedCommand.Register
            || command instanceof ReplicatedCommand.UpdateSettings
            || command instanceof ReplicatedCommand.ChangeConfiguration);
  }

  /**
   * Whether the primary may have acknowledged commits that no logged rule covers. During a pause,
   * anybody may have changed {@code synchronous_standby_names}, and no lease stops the server. The
   * doubt ends when a rule from after the pause is active: a rule becomes active only when its
   * standbys hold all earlier WAL, which includes those commits.
   */
  public boolean leavesInDoubt(PrimaryEpoch primaryEpoch) {
    return primaryEpoch.rules().stream().anyMatch(rule -> rule.number() < resumedAt);
  }

  Pauses with(Optional<NodeId> node, Pause pause) {
    TreeMap<NodeId, Pause> next = new TreeMap<>(nodes);
    node.ifPresent(id -> next.put(id, pause));
    return new Pauses(node.isPresent() ? cluster : Optional.of(pause), next, resumedAt);
  }

  Pauses without(NodeId node) {
    TreeMap<NodeId, Pause> next = new TreeMap<>(nodes);
    next.remove(node);
    return new Pauses(cluster, next, resumedAt);
  }

  Pauses withClusterResumed(long index) {
    return new Pauses(Optional.empty(), nodes, index);
  }
}
