package dev.primacy.agent.replication.slots;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOTS_NOT_KEPT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOT_LOST;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOT_NEAR_LIMIT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOT_NOT_ON_PRIMARY;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREAD_SLOT;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.reconciliation.slots.OriginalSlots;
import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.reconciliation.slots.SlotFacts;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.Findings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the slots of a server that need an operator.
 *
 * @param withoutRoom see {@link SlotPlan#withoutRoom}
 * @param primary the primary's slots, if this server is a standby and could read them
 * @param leads whether this node is a standby leader, whose slots are the originals
 */
record SlotFindings(
    SlotFacts local, List<String> withoutRoom, Optional<OriginalSlots> primary, boolean leads) {

  List<ServerFinding> findAll() {
    List<ServerFinding> found = new ArrayList<>();
    for (Slot slot : local.listWithLimits()) {
      if (!slot.synced()) {
        (local.isCopy(slot) && !leads
                ? primary.flatMap(originals -> checkCopy(slot, originals))
                : checkOriginal(slot))
            .ifPresent(found::add);
      }
    }
    primary.stream()
        .flatMap(originals -> originals.slots().stream())
        .filter(slot -> slot.isForeign() && local.find(slot.name()).isEmpty())
        .filter(slot -> slot.position().filter(local.server()::isBeyondDisk).isPresent())
        .forEach(slot -> found.add(describeMissingCopy(slot, "the disk")));
    if (!withoutRoom.isEmpty()) {
      found.add(
          Findings.problem(
              SERVER_FINDING_KIND_SLOTS_NOT_KEPT,
              "max_replication_slots",
              "max_replication_slots is %d, which leaves no room for the slots %s; replication goes on, but this node keeps no WAL for them"
                  .formatted(local.server().maxSlots(), String.join(", ", withoutRoom)),
              "drop the slots whose readers are gone for good, or raise max_replication_slots with: primacy config edit"));
    }
    return found;
  }

  private Optional<ServerFinding> checkOriginal(Slot slot) {
    if (slot.isNearLimit()) {
      return Optional.of(describeNearLimit(slot, !slot.active()));
    }
    if (SlotNames.isOwn(slot.name())) {
      return Optional.empty();
    }
    if (slot.lost()) {
      return Optional.of(
          Findings.problem(
              SERVER_FINDING_KIND_SLOT_LOST,
              slot.name(),
              "the replication slot %s is lost, usually because it needed more WAL than max_slot_wal_keep_size; its reader has a gap, and needs a new slot and a new copy of the data"
                  .formatted(slot.name()),
              "first " + describeDrop(slot)));
    }
    if (local.lacksWal(slot)) {
      return Optional.of(
          Findings.problem(
              SERVER_FINDING_KIND_SLOT_LOST,
              slot.name(),
              "the replication slot %1$s needs WAL from %2$s on, which this node does not have, so its reader cannot go on"
                  .formatted(slot.name(), slot.position().orElse(Lsn.ZERO)),
              "give the reader the missing files from the archive or from pg_wal of another node; or start it from scratch, and first "
                  + describeDrop(slot)));
    }
    if (!slot.active() && slot.keptBytes() > local.server().usualBytes()) {
      return Optional.of(
          Findings.problem(
              SERVER_FINDING_KIND_UNREAD_SLOT,
              slot.name(),
              "the replication slot %s keeps %s of WAL, and no reader is connected"
                  .formatted(slot.name(), Amounts.formatBytes(slot.keptBytes())),
              describeAbandonedRemedy(slot)));
    }
    return Optional.empty();
  }

  /** Leaves out what the primary reports itself. */
  private static Optional<ServerFinding> checkCopy(Slot copy, OriginalSlots originals) {
    Optional<Slot> original = originals.find(copy.name());
    if (original.isEmpty() && copy.isForeign() && !originals.hasDropped(copy.name())) {
      return Optional.of(
          Findings.problem(
              SERVER_FINDING_KIND_SLOT_NOT_ON_PRIMARY,
              copy.name(),
              "the primary lacks the replication slot %1$s that the previous primary had, so the slot's reader cannot go on at the new primary; this node still keeps WAL for it"
                  .formatted(copy.name()),
              "run on the primary: select pg_create_physical_replication_slot('%1$s', true); or, if it is no longer needed, %2$s"
                  .formatted(copy.name(), describeDrop(copy))));
    }
    if (copy.lost() && copy.isForeign() && original.flatMap(Slot::position).isPresent()) {
      return Optional.of(describeMissingCopy(copy, "max_slot_wal_keep_size"));
    }
    return original
        .filter(slot -> copy.isNearLimit() && !slot.isNearLimit())
        .map(_ -> describeNearLimit(copy, false));
  }

  private static ServerFinding describeMissingCopy(Slot slot, String limit) {
    return Findings.problem(
        SERVER_FINDING_KIND_SLOTS_NOT_KEPT,
        slot.name(),
        "the replication slot %s needs more WAL than %s allows on this standby, so its reader would have a gap after a failover"
            .formatted(slot.name(), limit),
        "let the reader catch up");
  }

  /**
   * @param lacksReader false for a copy, because the reader connects to the original
   */
  private static ServerFinding describeNearLimit(Slot slot, boolean lacksReader) {
    String moreRoom = "add disk space and see max_slot_wal_keep_size";
    if (slot.name().startsWith(SlotNames.CLONE_PREFIX)) {
      // Only a warning, because this is part of routine work, and no data are at risk.
      return Findings.warning(
          SERVER_FINDING_KIND_SLOT_NEAR_LIMIT,
          slot.name(),
          describeLimit(slot, " for a rewind or clone", "that work may have to begin again"),
          "Primacy drops the slot afterwards; to give that work more time, " + moreRoom);
    }
    String message = describeLimit(slot, "", "its reader has a gap");
    String remedy = "let the reader catch up, or " + moreRoom;
    if (slot.name().equals(SlotNames.ARCHIVE)) {
      message = describeLimit(slot, "", "a failover could leave a hole in the archive");
      remedy = "repair the archiver, or " + moreRoom;
    } else if (SlotNames.isOwn(slot.name())) {
      message = describeLimit(slot, "", "its node needs the archive or a new clone");
      remedy = "let that node catch up, or " + moreRoom;
    } else if (lacksReader) {
      message = describeLimit(slot, ", and no reader is connected", "its reader has a gap");
      remedy = describeAbandonedRemedy(slot);
    }
    return Findings.problem(SERVER_FINDING_KIND_SLOT_NEAR_LIMIT, slot.name(), message, remedy);
  }

  private static String describeLimit(Slot slot, String circumstance, String outcome) {
    return "the replication slot %s keeps %s of WAL%s; after another %s, it is invalidated or dropped to protect the disk, and %s"
        .formatted(
            slot.name(),
            Amounts.formatBytes(slot.keptBytes()),
            circumstance,
            Amounts.formatBytes(Math.max(0, slot.safeBytes().orElse(0L))),
            outcome);
  }

  private static String describeAbandonedRemedy(Slot slot) {
    return "start its reader, or drop the slot; the reader then loses the changes that it has not fetched, and must copy the data again; to drop it, "
        + describeDrop(slot);
  }

  private static String describeDrop(Slot slot) {
    return "run on this node: select pg_drop_replication_slot('%s')".formatted(slot.name());
  }
}
