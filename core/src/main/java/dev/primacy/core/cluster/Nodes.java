package dev.primacy.core.cluster;

import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** The nodes of one cluster, in order of name. */
public record Nodes(SortedMap<NodeId, Node> byId) implements Iterable<Map.Entry<NodeId, Node>> {

  public static final Nodes NONE = new Nodes(Collections.emptySortedMap());

  public Nodes {
    byId = Collections.unmodifiableSortedMap(new TreeMap<>(byId));
  }

  public Optional<Node> find(NodeId id) {
    return Optional.ofNullable(byId.get(id));
  }

  public List<NodeId> ids() {
    return List.copyOf(byId.keySet());
  }

  public int size() {
    return byId.size();
  }

  public Optional<SyncStandbyGrant> grantOf(NodeId id) {
    return find(id).flatMap(Node::grant);
  }

  /** Whether the node's tag {@code promotion} lets it become primary. */
  public boolean mayBePromoted(NodeId id) {
    return find(id)
        .filter(node -> node.settings().promotion() != PromotionPriority.MUST_NOT)
        .isPresent();
  }

  /**
   * Counts the standbys for {@code synchronous.fallback=auto}. A new node counts once it has its
   * first copy. Neither a tag nor a fault lowers this number, because that would weaken durability.
   */
  public int countJoinedStandbys() {
    return (int) byId.values().stream().filter(Node::joined).count() - 1;
  }

  /** The node's zone; empty if it has none. */
  public String zoneOf(NodeId id) {
    return find(id).map(node -> node.settings().zone()).orElse("");
  }

  /** A node without a zone may be anywhere, so it never counts as being in a different zone. */
  public boolean areInDifferentZones(NodeId one, NodeId other) {
    return !zoneOf(one).isEmpty() && !zoneOf(other).isEmpty() && !zoneOf(one).equals(zoneOf(other));
  }

  /** The zones that have a node, in order of name. */
  public List<String> zones() {
    return ids().stream().map(this::zoneOf).filter(z -> !z.isEmpty()).distinct().sorted().toList();
  }

  @Override
  public Iterator<Map.Entry<NodeId, Node>> iterator() {
    return byId.entrySet().iterator();
  }

  Nodes with(NodeId id, Node node) {
    TreeMap<NodeId, Node> next = new TreeMap<>(byId);
    next.put(id, node);
    return new Nodes(next);
  }

  public Nodes without(NodeId id) {
    TreeMap<NodeId, Node> next = new TreeMap<>(byId);
    next.remove(id);
    return new Nodes(next);
  }

  Nodes update(NodeId id, UnaryOperator<Node> change) {
    return find(id).map(node -> with(id, change.apply(node))).orElse(this);
  }

  Nodes updateAll(UnaryOperator<Node> change) {
    TreeMap<NodeId, Node> next = new TreeMap<>(byId);
    next.replaceAll((_, node) -> change.apply(node));
    return new Nodes(next);
  }
}
