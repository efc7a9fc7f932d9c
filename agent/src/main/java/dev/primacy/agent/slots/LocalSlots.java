package dev.primacy.agent.slots;

import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SlotFeedback;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the slots of this node's server, during one round of the {@link SlotKeeper}.
 */
final class LocalSlots {

  private static final Logger LOGGER = LoggerFactory.getLogger(LocalSlots.class);
  private static final String IN_USE = "55006";
  private static final int ATTEMPTS_TO_DROP = 50;
  private static final String DRAFT = SlotNames.PREFIX + "_draft";
  private static final String SERVER =
      """
      select pg_is_in_recovery(), %1$s, current_database(), current_setting('archive_mode') <> 'off',
        current_setting('max_replication_slots')::int, pg_size_bytes(current_setting('wal_segment_size')),
        greatest(pg_size_bytes(current_setting('wal_keep_size')), pg_size_bytes(current_setting('max_wal_size'))),
        pg_size_bytes(current_setting('max_slot_wal_keep_size')),
        pg_size_bytes(current_setting('max_wal_size')) as max_wal,
        greatest(pg_size_bytes(current_setting('wal_keep_size')), %1$s - redo_lsn)::bigint as kept_anyway,
        greatest(0, pg_last_wal_receive_lsn() - %1$s)::bigint as unreplayed
      from pg_control_checkpoint()
      """
          .formatted(Slot.WAL_END);

  /**
   * What else matters about the server.
   *
   * @param usualBytes how much WAL it may have without any slot
   * @param limitBytes how much WAL a slot may keep; negative without a limit
   * @param diskBytes how much WAL the disk allows for a slot that Primacy has made
   */
  record ServerValues(
      boolean inRecovery,
      Lsn end,
      String database,
      boolean archives,
      int maxSlots,
      long segmentBytes,
      long usualBytes,
      long limitBytes,
      long diskBytes) {

    boolean isBeyondDisk(Lsn position) {
      return end.bytesSince(position) > diskBytes;
    }

    boolean isBeyondLimit(Lsn position) {
      return limitBytes >= 0 && end.bytesSince(position) > limitBytes;
    }
  }

  private final LocalServerSettings config;
  private final SuperuserSession session;
  private final ServerValues server;
  private final List<String> withoutRoom = new ArrayList<>();
  private List<Slot> slots;

  LocalSlots(LocalServerSettings config, SuperuserSession session) throws SQLException {
    this(config, session, Long.MAX_VALUE);
  }

  /**
   * @param spaceBytes the free space of the disk, and what {@code pg_wal} has
   */
  LocalSlots(LocalServerSettings config, SuperuserSession session, long spaceBytes)
      throws SQLException {
    this.config = config;
    this.session = session;
    this.slots = session.query(Slot.ALL, Slot::read);
    this.server =
        session.one(
            SERVER,
            row ->
                new ServerValues(
                    row.getBoolean(1),
                    Lsn.parse(row.getString(2)),
                    row.getString(3),
                    row.getBoolean(4),
                    row.getInt(5),
                    row.getLong(6),
                    row.getLong(7),
                    row.getLong(8),
                    diskBytes(row, spaceBytes)));
  }

  /** A slot costs nothing while PostgreSQL keeps its WAL anyway, however full the disk is. */
  private static long diskBytes(ResultSet row, long spaceBytes) throws SQLException {
    return Math.max(
        SlotLimit.bytesForOwnSlots(spaceBytes, row.getLong("max_wal")) - row.getLong("unreplayed"),
        row.getLong("kept_anyway") + row.getLong(6));
  }

  ServerValues server() {
    return server;
  }

  List<Slot> all() {
    return slots;
  }

  Optional<Slot> find(String name) {
    return slots.stream().filter(slot -> slot.name().equals(name)).findAny();
  }

  /** Returns the slots that were not created because of {@code max_replication_slots}. */
  List<String> withoutRoom() {
    return withoutRoom;
  }

  /**
   * Returns the slots of other tools that need older WAL than this server has. PostgreSQL still
   * calls them reserved. They come about when a clone copies a slot whose reader is far behind.
   */
  List<String> withoutWal() throws SQLException, IOException {
    if (slots.stream().noneMatch(Slot::isForeign)) {
      return List.of();
    }
    Lsn oldest =
        new Segments(config.directory().wal()).oldestBefore(server.end(), server.segmentBytes());
    // Read after the files, or a reader that has just moved on would seem to need a removed one.
    return session.query(Slot.ALL, Slot::read).stream()
        .filter(slot -> slot.isForeign() && slot.position().filter(oldest::isAfter).isPresent())
        .map(Slot::name)
        .toList();
  }

  /** Whether another slot may be created. The last one is left for a clone or a base backup. */
  boolean hasRoom() {
    return slots.size() + 1 < server.maxSlots();
  }

  /**
   * Creates a slot, unless its WAL would fill the disk. One without a position keeps no WAL until
   * it is read or moved.
   */
  void create(String name, Optional<Lsn> position) throws SQLException {
    if (position.filter(server::isBeyondDisk).isPresent()) {
      return;
    }
    if (!hasRoom()) {
      withoutRoom.add(name);
      return;
    }
    if (position.isEmpty()) {
      session.execute(
          "select pg_create_physical_replication_slot(%s)".formatted(SqlText.literal(name)));
    } else {
      // A moved slot is saved at the next checkpoint, but a copy at once.
      try (SuperuserSession walsender = walsender()) {
        walsender.execute(
            "select pg_create_physical_replication_slot('%s', false, true)".formatted(DRAFT));
        SlotFeedback.send(walsender, DRAFT, withinWal(position.get()));
        walsender.execute(
            "select pg_copy_physical_replication_slot('%s', %s, false)"
                .formatted(DRAFT, SqlText.literal(name)));
        walsender.execute("select pg_drop_replication_slot('%s')".formatted(DRAFT));
      }
    }
    LOGGER.debug("created the replication slot {}", name);
    slots = session.query(Slot.ALL, Slot::read);
  }

  /** Moves a slot in either direction and lets it hold no rows, unless a program reads it. */
  void move(Slot slot, Lsn wanted) throws SQLException {
    Lsn position = withinWal(wanted);
    if (slot.active() || slot.lost() || server.isBeyondDisk(position)) {
      return;
    }
    if (slot.holdsRows() || slot.position().map(position::isBefore).orElse(true)) {
      try (SuperuserSession walsender = walsender()) {
        SlotFeedback.send(walsender, slot.name(), position);
      }
    } else {
      advance(slot, position);
    }
  }

  /** Moves a slot forward, unless a program reads it. */
  void advance(Slot slot, Lsn wanted) throws SQLException {
    Lsn position = withinWal(wanted);
    if (!slot.active() && slot.position().filter(position::isAfter).isPresent()) {
      boolean _ =
          unlessInUse(
              "select pg_replication_slot_advance(%s, '%s')"
                  .formatted(SqlText.literal(slot.name()), position));
    }
  }

  /** Drops a slot, unless a program reads it. */
  void drop(Slot slot, String reason) throws SQLException {
    if (!slot.active()
        && unlessInUse(
            "select pg_drop_replication_slot(%s)".formatted(SqlText.literal(slot.name())))) {
      LOGGER.info("dropped the replication slot {}, because {}", slot.name(), reason);
      slots = session.query(Slot.ALL, Slot::read);
    }
  }

  /** Whether Primacy has made the slot: one of its own, or a standby's copy of another tool's. */
  private boolean isMadeByPrimacy(Slot slot, ForeignSlotsFile foreign) {
    return slot.isForeign()
        ? server.inRecovery() && foreign.keeps(slot.name())
        : slot.physical() && !slot.temporary();
  }

  /** Returns all slots, each with the limit that it would reach first. */
  List<Slot> withLimits(ForeignSlotsFile foreign) {
    return slots.stream()
        .map(slot -> isMadeByPrimacy(slot, foreign) ? slot.limitedTo(server.diskBytes()) : slot)
        .toList();
  }

  /**
   * Drops the slots that Primacy has made if they are about to fill the disk. A lower {@code
   * max_slot_wal_keep_size} would hit the slots of other programs too.
   *
   * @return the names of the dropped slots
   */
  List<String> protectDisk(ForeignSlotsFile foreign) throws SQLException, IOException {
    List<String> dropped = new ArrayList<>();
    for (Slot slot : slots) {
      if (isMadeByPrimacy(slot, foreign) && slot.keptBytes() > server.diskBytes() && giveUp(slot)) {
        foreign.forget(slot.name());
        dropped.add(slot.name());
      }
    }
    if (!dropped.isEmpty()) {
      slots = session.query(Slot.ALL, Slot::read);
    }
    return dropped;
  }

  /** Ends the slot's reader first. A standby would be back before the next round. */
  private boolean giveUp(Slot slot) throws SQLException {
    String name = SqlText.literal(slot.name());
    for (int attempt = 0; attempt < ATTEMPTS_TO_DROP; attempt++) {
      session.execute(
          "select pg_terminate_backend(active_pid), pg_sleep(0.01) from pg_replication_slots where active and slot_name = "
              + name);
      if (unlessInUse("select pg_drop_replication_slot(%s)".formatted(name))) {
        LOGGER.warn(
            "gave up the replication slot {}, because its {} of WAL were about to fill the disk; writes continue; see: primacy check",
            slot.name(),
            Amounts.bytes(slot.keptBytes()));
        return true;
      }
    }
    return false;
  }

  private boolean unlessInUse(String statement) throws SQLException {
    try {
      session.execute(statement);
      return true;
    } catch (SQLException e) {
      if (!IN_USE.equals(e.getSQLState())) {
        throw e;
      }
      return false;
    }
  }

  // So no slot lies beyond the fork if this server is promoted.
  private Lsn withinWal(Lsn position) {
    return position.isAfter(server.end()) ? server.end() : position;
  }

  private SuperuserSession walsender() throws SQLException {
    return SuperuserSession.openWalsender(config, server.database(), config.times().effect());
  }
}
