package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;

/**
 * The primary's slots at one moment.
 *
 * @param checkpoint where its last checkpoint began
 * @param known the slots of other tools that it is known to have had
 */
public record OriginalSlots(
    List<Slot> slots, Lsn checkpoint, boolean archives, List<String> known) {

  public Optional<Slot> find(String name) {
    return slots.stream()
        .filter(slot -> slot.physical() && !slot.temporary() && slot.name().equals(name))
        .findAny();
  }

  /** Whether a standby could begin to stream through the slot. */
  public boolean hasUsable(String name) {
    return find(name).filter(slot -> !slot.active() && !slot.lost()).isPresent();
  }

  /** Whether the primary has had this slot of another tool, and no longer has it. */
  public boolean hasDropped(String name) {
    return find(name).isEmpty() && known.contains(name);
  }
}
