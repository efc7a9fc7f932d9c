package dev.primacy.core.rebuild;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.DivergedWal;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Which data a cluster has discarded.
 *
 * @param history the last orders to rebuild a node, oldest first
 * @param discardAllowed the nodes whose own WAL an operator discarded at the end of a pause. That
 *     consent ends when the node is in use again
 */
public record Rebuilds(List<Ordered> history, List<NodeId> discardAllowed) {
  public static final Rebuilds NONE = new Rebuilds(List.of(), List.of());

  private static final int KEPT = 32;

  /**
   * One order to rebuild a node.
   *
   * @param order its log index
   * @param atMillis the proposer's wall clock, for display
   * @param wal empty if the node had no WAL of its own, or if that is unknown
   */
  public record Ordered(
      long order,
      long atMillis,
      NodeId node,
      RebuildReason reason,
      RebuildJustification justification,
      Optional<DivergedWal> wal) {}

  public Rebuilds {
    history = List.copyOf(history);
    discardAllowed = List.copyOf(discardAllowed);
  }

  public Rebuilds with(Ordered next) {
    return new Rebuilds(Stream.concat(history.stream(), Stream.of(next)).toList(), discardAllowed)
        .withLast(KEPT);
  }

  public Rebuilds withLast(int count) {
    return new Rebuilds(
        history.subList(Math.max(0, history.size() - count), history.size()), discardAllowed);
  }

  public Rebuilds withConsent(List<NodeId> nodes) {
    return new Rebuilds(
        history, Stream.concat(discardAllowed.stream(), nodes.stream()).distinct().toList());
  }

  public Rebuilds withoutConsent(List<NodeId> nodes) {
    return new Rebuilds(
        history, discardAllowed.stream().filter(id -> !nodes.contains(id)).toList());
  }
}
