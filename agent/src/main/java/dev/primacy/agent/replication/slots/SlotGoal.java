package dev.primacy.agent.replication.slots;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The slots that the nodes should have. All names are those of slots.
 *
 * @param own this node's slot
 * @param others those of all other nodes; empty until a manager has named the nodes
 * @param successors see {@link ReplacedSlots}
 * @param postponed given up a moment ago; a slow standby would take a new one and be cut off again
 * @param abandoned unread for so long that they must no longer hold back vacuum
 * @param leads whether this node is a standby leader
 * @param ofOtherSite the slot through which another site follows this one, or would after a move
 */
record SlotGoal(
    String own,
    Optional<List<String>> others,
    Map<String, String> successors,
    Set<String> postponed,
    Set<String> abandoned,
    boolean leads,
    Optional<String> ofOtherSite) {}
