package dev.primacy.simulation.postgres;

import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.wal.Lsn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The physical replication slots of one data directory, and the WAL that its checkpoints have left.
 */
public final class SimulatedSlots {

  private static final class State {
    Optional<Lsn> position = Optional.empty();
    boolean lost;
    @Nullable SimulatedReplicationConnection reader;
  }

  private final SortedMap<String, State> slots = new TreeMap<>();
  private long oldestWal;
  private long redo;
  private long nextRedo;
  private long losses;

  /** Begins without slots, as a base backup does. */
  SimulatedSlots(long end) {
    redo = end;
    nextRedo = end;
  }

  /** Where the WAL begins that no checkpoint has removed. */
  public long oldestWal() {
    return oldestWal;
  }

  /** How many slots PostgreSQL has given up for their size. */
  public long losses() {
    return losses;
  }

  /** Returns from where on a slot keeps WAL; empty if it is missing, or keeps none. */
  public Optional<Lsn> findPosition(String name) {
    return Optional.ofNullable(slots.get(name)).flatMap(slot -> slot.position);
  }

  /** Returns the rows of {@code pg_replication_slots} of a server whose WAL has this end. */
  public List<Slot> list(Lsn end) {
    List<Slot> rows = new ArrayList<>();
    slots.forEach((name, slot) ->
        rows.add(
            new Slot(
                name,
                true,
                false,
                slot.reader != null,
                slot.position,
                slot.lost,
                false,
                false,
                end.bytesSince(slot.position.orElse(end)),
                Optional.empty())));
    return rows;
  }

  /** Where the last complete checkpoint began. */
  Lsn redo() {
    return new Lsn(redo);
  }

  /** Completes one checkpoint and begins the next. Only this removes WAL and applies the limit. */
  void checkpoint(long end, long walKept, long limit) {
    redo = nextRedo;
    nextRedo = Math.max(redo, end);
    long keptAnyway = Math.min(redo, end - walKept);
    long needed = keptAnyway;
    for (State slot : slots.values()) {
      long position = slot.position.map(Lsn::value).orElse(end);
      if (position < Math.min(keptAnyway, end - limit)) {
        slot.lost = true;
        slot.position = Optional.empty();
        losses++;
        Optional.ofNullable(slot.reader).ifPresent(SimulatedReplicationConnection::endSender);
      } else {
        needed = Math.min(needed, position);
      }
    }
    oldestWal = Math.max(oldestWal, needed);
  }

  void create(String name, Optional<Lsn> position) {
    State slot = new State();
    slot.position = position;
    slots.putIfAbsent(name, slot);
  }

  /** Whether a program could begin to read the slot. */
  boolean isUsable(String name) {
    State slot = slots.get(name);
    return slot != null && !slot.lost && slot.reader == null;
  }

  /** A reader's reply moves a slot in either direction. */
  void move(String name, Lsn position) {
    Optional.ofNullable(slots.get(name)).ifPresent(slot -> slot.position = Optional.of(position));
  }

  void setReader(String name, @Nullable SimulatedReplicationConnection reader) {
    Optional.ofNullable(slots.get(name)).ifPresent(slot -> slot.reader = reader);
  }

  public void dropIfUnread(String name) {
    slots.computeIfPresent(name, (_, slot) -> slot.reader == null ? null : slot);
  }
}
