package dev.primacy.core.reconciliation.slots;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The slots that the nodes should have. All names are those of slots.
 *
 * @param own this node's slot
 * @param others those of all other nodes; empty until a manager has named the nodes
 * @param successors the slots from before an adoption, each with the one that replaces it
 * @param leads whether this node is a standby leader
 * @param ofOtherSite the slot through which another site follows this one, or would after a move
 */
public record SlotGoal(
    String own,
    Optional<List<String>> others,
    Map<String, String> successors,
    SlotTimers timers,
    boolean leads,
    Optional<String> ofOtherSite) {

  /** Returns the slots of all nodes but this one, in a fixed order. */
  public static List<String> listOthers(String self, Set<String> nodes) {
    return nodes.stream()
        .filter(node -> !node.equals(self))
        .map(SlotNames::forNode)
        .sorted()
        .toList();
  }
}
