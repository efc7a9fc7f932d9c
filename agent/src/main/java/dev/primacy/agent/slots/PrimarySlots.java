package dev.primacy.agent.slots;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Gives a primary a slot for each other node, and one for the archive. */
final class PrimarySlots {

  private static final Duration AFTER_GIVING_UP = Duration.ofMinutes(1);

  private record NodeSender(int pid, String ownSlot, Optional<Lsn> flushed, String heldSlot) {}

  private final LocalServerSettings config;
  private final Duration rowsHeld;
  private final Map<String, Deadline> rowsHeldUntil = new HashMap<>();
  private final Map<String, Deadline> postponed = new HashMap<>();

  PrimarySlots(LocalServerSettings config, Duration rowsHeld) {
    this.rowsHeld = rowsHeld;
    this.config = config;
  }

  /**
   * Creates and drops Primacy's own slots.
   *
   * @param others the slots of all other nodes; empty until a manager has named the nodes
   */
  void update(LocalSlots local, Optional<List<String>> others) throws SQLException, IOException {
    for (Slot slot : local.all().stream().filter(Slot::isOwn).toList()) {
      boolean ofNode = SlotNames.isOfNode(slot.name());
      if (ofNode && others.filter(all -> !all.contains(slot.name())).isPresent()) {
        local.drop(slot, "no other node has that name");
      } else if (!ofNode && !local.server().archives()) {
        local.drop(slot, "archive_mode is off");
      } else if (slot.lost() || (!ofNode && slot.position().isEmpty())) {
        local.drop(slot, "PostgreSQL keeps no more WAL for it; it is created again");
      } else {
        releaseRows(local, slot);
      }
    }
    if (local.server().archives() && local.find(SlotNames.ARCHIVE).isEmpty()) {
      Lsn end = local.server().end();
      Lsn oldest =
          new Segments(config.directory().wal()).oldestBefore(end, local.server().segmentBytes());
      local.create(SlotNames.ARCHIVE, Optional.of(oldest.equals(Lsn.ZERO) ? end : oldest));
    }
    postponed.values().removeIf(Deadline::hasPassed);
    for (String name : others.orElse(List.of())) {
      if (local.find(name).isEmpty() && !postponed.containsKey(name)) {
        // Only the node can give it a position: logical consumers take that for WAL that it holds.
        local.create(name, Optional.empty());
      }
    }
  }

  /** Delays the new slot of a node. A slow standby would take it at once, and be cut off again. */
  void postpone(String givenUp) {
    postponed.put(givenUp, Deadline.in(AFTER_GIVING_UP));
  }

  /** With {@code hot_standby_feedback}, the slot of a dead standby would stop vacuum for ever. */
  private void releaseRows(LocalSlots local, Slot slot) throws SQLException {
    if (slot.active() || !slot.holdsRows()) {
      rowsHeldUntil.remove(slot.name());
    } else if (rowsHeldUntil.computeIfAbsent(slot.name(), _ -> Deadline.in(rowsHeld)).hasPassed()) {
      local.move(slot, slot.position().orElse(Lsn.ZERO));
    }
  }

  /**
   * Looks after the slots of standbys that stream without them. Ends the walsender that a lost
   * connection has left on such a slot, and moves the slot along until the standby uses it again.
   */
  void followStandbys(LocalSlots local, SuperuserSession session) throws SQLException {
    List<NodeSender> senders =
        session.query(
            """
            select pid, application_name, flush_lsn, coalesce(slot_name, '') from pg_stat_replication
              left join pg_replication_slots on active_pid = pid
            where usename = %s and application_name ~ '_[0-9]+$' order by backend_start
            """
                .formatted(SqlText.literal(config.replication().user())),
            row ->
                new NodeSender(
                    row.getInt(1),
                    SlotNames.ofApplication(row.getString(2)),
                    Optional.ofNullable(row.getString(3)).map(Lsn::parse),
                    row.getString(4)));
    for (Slot slot : local.all()) {
      List<NodeSender> ofNode =
          senders.stream().filter(s -> s.ownSlot().equals(slot.name())).toList();
      if (!slot.isOwn() || ofNode.isEmpty()) {
        continue;
      }
      NodeSender newest = ofNode.getLast();
      if (newest.heldSlot().isEmpty() && newest.flushed().isPresent()) {
        for (NodeSender old : ofNode) {
          if (old.heldSlot().equals(slot.name())) {
            session.execute(
                "select pg_terminate_backend(pid) from pg_stat_replication where pid = "
                    + old.pid());
          }
        }
        local.move(slot, newest.flushed().get());
      }
    }
  }
}
