package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;

/**
 * The slots of this node's server at one moment.
 *
 * @param shared the slots of other tools that this server has from a primary, or had as one
 * @param senders the walsenders of other nodes on a primary or standby leader, oldest first
 * @param oldestWal where {@code pg_wal} begins; zero if no slot depends on that
 */
public record SlotFacts(
    ServerValues server,
    List<Slot> slots,
    List<String> shared,
    List<Sender> senders,
    Lsn oldestWal) {

  /**
   * What else matters about the server.
   *
   * @param usualBytes how much WAL it may have without any slot
   * @param limitBytes how much WAL a slot may keep; negative without a limit
   * @param diskBytes how much WAL the disk allows for a slot that Primacy has made
   */
  public record ServerValues(
      boolean inRecovery,
      Lsn end,
      String database,
      boolean archives,
      int maxSlots,
      long segmentBytes,
      long usualBytes,
      long limitBytes,
      long diskBytes) {

    public boolean isBeyondDisk(Lsn position) {
      return end.bytesSince(position) > diskBytes;
    }

    boolean isBeyondLimit(Lsn position) {
      return limitBytes >= 0 && end.bytesSince(position) > limitBytes;
    }
  }

  /** A node's walsender. {@code heldSlot} is empty if it streams without a slot. */
  public record Sender(int pid, String ownSlot, Optional<Lsn> flushed, String heldSlot) {}

  public Optional<Slot> find(String name) {
    return slots.stream().filter(slot -> slot.name().equals(name)).findAny();
  }

  /** Whether the slot follows one of the primary. Others on a standby were made there by hand. */
  public boolean isCopy(Slot slot) {
    return server.inRecovery()
        && (slot.isOwn() || (slot.isForeign() && shared.contains(slot.name())));
  }

  boolean isMadeByPrimacy(Slot slot) {
    return slot.isForeign() ? isCopy(slot) : slot.physical() && !slot.temporary();
  }

  /**
   * Whether another tool's slot needs older WAL than this server has. PostgreSQL still calls it
   * reserved. That happens when a clone copies a slot whose reader is far behind.
   */
  public boolean lacksWal(Slot slot) {
    return slot.isForeign() && slot.position().filter(oldestWal::isAfter).isPresent();
  }

  /** Returns the lasting slots, each with the limit that it would reach first. */
  public List<Slot> listWithLimits() {
    return slots.stream()
        .filter(slot -> !slot.temporary())
        .map(slot -> isMadeByPrimacy(slot) ? slot.withLimit(server.diskBytes()) : slot)
        .toList();
  }

  /** Returns the copies of other tools' slots that this standby could serve as a primary. */
  public List<String> listUsableCopies() {
    return slots.stream()
        .filter(slot -> slot.isForeign() && isCopy(slot) && !slot.lost() && !lacksWal(slot))
        .map(Slot::name)
        .toList();
  }
}
