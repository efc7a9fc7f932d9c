package dev.primacy.core.view;

import dev.primacy.core.id.NodeId;
import java.util.List;

/**
 * The ordered work that has so far taken no longer than usual. It is only shown, and no decision
 * depends on it.
 *
 * @param isUnderWay whether a requested switchover or a change of the durability rule is such work
 * @param nodes the nodes that have just been sent away from their stream, and are not back yet
 */
public record OrderedWork(boolean isUnderWay, List<NodeId> nodes) {
  public static final OrderedWork NONE = new OrderedWork(false, List.of());

  public OrderedWork {
    nodes = List.copyOf(nodes);
  }
}
