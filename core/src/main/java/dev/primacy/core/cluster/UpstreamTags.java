package dev.primacy.core.cluster;

import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Says what the nodes' tags {@code upstream} ask for while {@code primary} is the primary. */
public record UpstreamTags(Nodes nodes, NodeId primary) {
  /** Why a tag cannot be followed. Its node then streams from the primary. */
  public enum Mistake {
    ITSELF,
    UNKNOWN_NODE,
    CYCLE
  }

  /** Returns the node's tag; empty if it has none, names the primary, or is the primary's own. */
  public Optional<NodeId> findUpstream(NodeId id) {
    return nodes
        .find(id)
        .flatMap(node -> node.settings().upstream())
        .filter(upstream -> !id.equals(primary) && !upstream.equals(primary));
  }

  public Optional<Mistake> findMistake(NodeId id) {
    Optional<NodeId> tag = findUpstream(id);
    if (tag.equals(Optional.of(id))) {
      return Optional.of(Mistake.ITSELF);
    }
    if (tag.filter(upstream -> nodes.find(upstream).isEmpty()).isPresent()) {
      return Optional.of(Mistake.UNKNOWN_NODE);
    }
    Optional<NodeId> next = tag;
    for (int step = 0; step < nodes.size() && !next.equals(Optional.of(id)); step++) {
      next = next.flatMap(this::findUpstream);
    }
    return next.filter(id::equals).map(_ -> Mistake.CYCLE);
  }

  /**
   * Returns the standbys that the node may stream from, best first: the one that its tag names, and
   * then those of its zone with the same tag. Of these, only nodes whose names sort before its own
   * count, so no cycle can form.
   */
  public List<NodeId> listPossibleUpstreams(NodeId id) {
    Optional<NodeId> tag = findUpstream(id);
    if (tag.isEmpty() || findMistake(id).isPresent()) {
      return List.of();
    }
    Stream<NodeId> siblings =
        nodes.ids().stream()
            .takeWhile(other -> !other.equals(id))
            .filter(other ->
                findUpstream(other).equals(tag) && nodes.zoneOf(other).equals(nodes.zoneOf(id)));
    return Stream.concat(tag.stream(), siblings).distinct().toList();
  }
}
