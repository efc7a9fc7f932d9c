package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.wal.Lsn;
import java.util.Optional;

/**
 * A replication slot of a server.
 *
 * @param position from where it keeps WAL; empty if it keeps none
 * @param lost whether PostgreSQL has invalidated it
 * @param holdsRows whether it keeps vacuum from removing old rows
 * @param synced whether PostgreSQL itself copies it from the primary
 * @param safeBytes how much more WAL may be written until it is lost; empty without a limit
 */
public record Slot(
    String name,
    boolean physical,
    boolean temporary,
    boolean active,
    Optional<Lsn> position,
    boolean lost,
    boolean holdsRows,
    boolean synced,
    long keptBytes,
    Optional<Long> safeBytes) {

  /** Whether it is the slot of a node or of the archive. */
  boolean isOwn() {
    return physical && !temporary && (SlotNames.isOfNode(name) || name.equals(SlotNames.ARCHIVE));
  }

  /** Whether it is a lasting physical slot of another tool. */
  public boolean isForeign() {
    return physical && !temporary && !SlotNames.isOwn(name);
  }

  /** Returns this slot under a second limit for its WAL. */
  Slot withLimit(long bytes) {
    long safe = Math.min(bytes - keptBytes, safeBytes.orElse(Long.MAX_VALUE));
    return new Slot(
        name,
        physical,
        temporary,
        active,
        position,
        lost,
        holdsRows,
        synced,
        keptBytes,
        Optional.of(safe));
  }

  /** Whether it keeps more than half of what it may. */
  public boolean isNearLimit() {
    return position.isPresent() && safeBytes.filter(safe -> safe < keptBytes).isPresent();
  }
}
