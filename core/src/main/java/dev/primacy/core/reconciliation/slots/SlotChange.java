package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.reconciliation.Change;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.wal.Lsn;
import java.util.Optional;

/** One change that {@link SlotPlan} asks for. */
public sealed interface SlotChange extends Change {

  /** A slot without a position keeps no WAL until it is read or moved. */
  record Create(String name, Optional<Lsn> position) implements SlotChange {}

  record Advance(String name, Lsn position) implements SlotChange {}

  /** Moves a slot in either direction, and releases the rows that it holds. */
  record Reset(String name, Lsn position) implements SlotChange {}

  record Drop(String name, String reason) implements SlotChange {}

  /**
   * Drops a copy whose original still exists. It is not recorded as dropped, or the other standbys
   * would drop their good copies after this node's promotion.
   */
  record Discard(String name) implements SlotChange {}

  /** Drops a slot that is about to fill the disk, even if a program reads it. */
  record DropForDiskSpace(String name, long keptBytes) implements SlotChange {}

  record TerminateWalsender(int pid) implements SlotChange {}

  /** Forgets a slot from before the adoption, so that a later slot of that name stays. */
  record ForgetReplaced(String name) implements SlotChange {}

  /** Forgets the slot that this standby used before its adoption. */
  record ForgetUsed() implements SlotChange {}

  @Override
  default ChangeKind kind() {
    return this instanceof Advance || this instanceof DropForDiskSpace
        ? ChangeKind.WAL_RETENTION
        : ChangeKind.SLOTS;
  }
}
