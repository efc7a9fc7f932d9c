package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.reconciliation.Change;
import dev.primacy.core.reconciliation.ChangeKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Decides what PostgreSQL needs in order to copy logical slots, without any I/O. */
public final class LogicalSlotPlan {

  /** One step. It is made only if all earlier steps of its plan were made. */
  public sealed interface Step extends Change {
    @Override
    default ChangeKind kind() {
      return this instanceof Configure ? ChangeKind.SETTINGS : ChangeKind.SLOTS;
    }
  }

  /** Drops a former primary's own slot, because the sync worker refuses to overwrite it. */
  public record DropOriginal(String name) implements Step {}

  /** Wakes the sync worker, and lets the primary write the WAL record that a copy waits for. */
  public record HurryCopies() implements Step {}

  /** Sets the defaults of {@code hot_standby_feedback} and {@code sync_replication_slots}. */
  public record Configure(boolean feedback, boolean sync) implements Step {}

  /** Where the server gets its WAL. */
  public enum Source {
    NONE,
    PRIMARY,
    STANDBY
  }

  private LogicalSlotPlan() {}

  /**
   * @param ofPrimary the primary's failover slots; empty unless this server streams
   */
  public static List<Step> plan(
      SlotSupport support,
      Source source,
      List<LogicalSlot> slots,
      Optional<List<String>> ofPrimary) {
    boolean canCopy = support == SlotSupport.FAILOVER;
    if (!canCopy || source == Source.NONE) {
      // Slot synchronization is turned off. Without an upstream, PostgreSQL would log a complaint
      // about it at each new connection.
      return List.of(new Configure(canCopy && !LogicalSlot.listReady(slots).isEmpty(), false));
    }
    List<String> wanted = ofPrimary.orElse(List.of());
    List<Step> changes = new ArrayList<>();
    slots.stream()
        .filter(slot -> slot.failover() && slot.isUnreadOriginal() && wanted.contains(slot.name()))
        .forEach(slot -> changes.add(new DropOriginal(slot.name())));
    if (source == Source.STANDBY) {
      changes.addFirst(new Configure(false, false)); // PostgreSQL copies slots only from a primary
    } else if (ofPrimary.isPresent()) {
      List<LogicalSlot> copies = slots.stream().filter(LogicalSlot::synced).toList();
      // hot_standby_feedback delays vacuum on the primary, so it is on only while slots need it.
      // Leftover copies count too, because only the sync worker drops a copy.
      boolean isNeeded = !wanted.isEmpty() || !copies.isEmpty();
      changes.add(new Configure(isNeeded, isNeeded));
      if (!LogicalSlot.listReady(copies).equals(wanted)) {
        changes.add(new HurryCopies());
      }
    }
    return List.copyOf(changes);
  }
}
