package dev.primacy.agent.slots;

import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Gives a standby the physical slots that it would need as a primary. */
record SlotCopies(LocalSlots local, ForeignSlotsFile foreign, UpstreamSlots.Originals primary) {

  /**
   * Creates, moves and drops the copies.
   *
   * @param own the name of this node's slot on the primary
   * @param others the slots of all other nodes; empty until a manager has named the nodes
   */
  void update(String own, Optional<List<String>> others) throws SQLException, IOException {
    // The most important ones come first, because there may not be room for all.
    Set<String> wanted = new LinkedHashSet<>();
    primary.find(SlotNames.ARCHIVE).ifPresent(slot -> wanted.add(slot.name()));
    wanted.addAll(others.orElseGet(this::nodesWithSlots));
    wanted.remove(own);
    primary.slots().stream().filter(Slot::isForeign).forEach(slot -> wanted.add(slot.name()));
    for (Slot copy : copies()) {
      if (!wanted.contains(copy.name())) {
        dropIfGone(copy);
      } else if (needsReplacing(copy)) {
        local.drop(copy, "it or its original has lost its position; it is created again");
      }
    }
    for (String name : wanted) {
      if (local.find(name).isEmpty()
          && positionOf(name).filter(local.server()::isBeyondDisk).isEmpty()) {
        create(name);
      }
    }
    for (Slot copy : copies()) {
      Optional<Lsn> position = positionOf(copy.name()).or(copy::position);
      if (position.isPresent()) {
        local.move(copy, position.get());
      }
    }
  }

  /** Replaces {@link #update} during a pause. Copies that stood still would fill the disk. */
  void onlyAdvance() throws SQLException {
    for (Slot copy : copies()) {
      local.advance(copy, positionOf(copy.name()).orElse(Lsn.ZERO));
    }
  }

  private boolean needsReplacing(Slot copy) {
    Optional<Lsn> wanted = positionOf(copy.name());
    // The primary's limit may be higher. Beyond this node's, a new copy would be lost at once.
    return copy.lost()
        ? wanted.filter(local.server()::isBeyondLimit).isEmpty()
        : copy.position().isPresent() && wanted.isEmpty();
  }

  private List<Slot> copies() {
    return local.all().stream()
        .filter(slot -> slot.isOwn() || (slot.isForeign() && foreign.keeps(slot.name())))
        .toList();
  }

  private List<String> nodesWithSlots() {
    return Stream.concat(primary.slots().stream(), local.all().stream())
        .filter(Slot::isOwn)
        .map(Slot::name)
        .filter(SlotNames::isOfNode)
        .toList();
  }

  /**
   * The primary has no slot for itself. After a failover it needs the WAL since its last
   * checkpoint.
   */
  private Optional<Lsn> positionOf(String name) {
    Optional<Slot> original = primary.find(name);
    return original.isEmpty() && SlotNames.isOfNode(name)
        ? Optional.of(primary.checkpoint())
        : original.flatMap(Slot::position);
  }

  private void dropIfGone(Slot copy) throws SQLException {
    if (SlotNames.isOfNode(copy.name())) {
      local.drop(copy, "no other node has that name");
    } else if (copy.isOwn() ? !primary.archives() : primary.hasDropped(copy.name())) {
      local.drop(copy, "the primary no longer has it");
    }
  }

  private void create(String name) throws SQLException, IOException {
    if (!SlotNames.isOwn(name) && local.hasRoom()) {
      foreign.keep(name); // first, or a crash would leave a copy that counts as made by hand
    }
    try {
      local.create(name, positionOf(name));
    } catch (SQLException e) {
      if (!SuperuserSession.isLost(e)) {
        foreign.forget(name);
      }
      throw e;
    }
    if (local.find(name).isEmpty()) {
      foreign.forget(name);
    }
  }
}
