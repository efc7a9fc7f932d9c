package dev.primacy.agent.slots;

import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SlotFeedback;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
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
  private static final String DRAFT = SlotNames.PREFIX + "_draft";
  private static final String SERVER =
      """
      select pg_is_in_recovery(), %s, current_database(), current_setting('archive_mode') <> 'off',
        current_setting('max_replication_slots')::int, pg_size_bytes(current_setting('wal_segment_size')),
        greatest(pg_size_bytes(current_setting('wal_keep_size')), pg_size_bytes(current_setting('max_wal_size'))),
        pg_size_bytes(current_setting('max_slot_wal_keep_size'))
      """
          .formatted(Slot.WAL_END);

  /**
   * What else matters about the server.
   *
   * @param usualBytes how much WAL it may have without any slot
   * @param limitBytes how much WAL a slot may keep; negative without a limit
   */
  record ServerValues(
      boolean inRecovery,
      Lsn end,
      String database,
      boolean archives,
      int maxSlots,
      long segmentBytes,
      long usualBytes,
      long limitBytes) {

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
                    row.getLong(8)));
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

  /** Creates a slot. One without a position keeps no WAL until it is read or moved. */
  void create(String name, Optional<Lsn> position) throws SQLException {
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
    if (slot.active() || slot.lost()) {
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
