package dev.primacy.agent.replication.slots;

import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The slots of this node's server at one moment.
 *
 * @param shared the slots of other tools that {@link ForeignSlotsFile} names as kept
 * @param senders the walsenders of other nodes on a primary or standby leader, oldest first
 * @param oldestWal where {@code pg_wal} begins; zero if no slot depends on that
 */
record SlotFacts(
    ServerValues server,
    List<Slot> slots,
    List<String> shared,
    List<Sender> senders,
    Lsn oldestWal) {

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
  private static final String SENDERS =
      """
      select pid, application_name, flush_lsn, coalesce(slot_name, '')
      from pg_stat_replication left join pg_replication_slots on active_pid = pid
      where usename = ? and application_name ~ '_[0-9]+$' order by backend_start
      """;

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

  /** A node's walsender. {@code heldSlot} is empty if it streams without a slot. */
  record Sender(int pid, String ownSlot, Optional<Lsn> flushed, String heldSlot) {}

  /**
   * @param spaceBytes the free space of the disk, and what {@code pg_wal} has
   */
  static SlotFacts read(
      LocalServerSettings config, SuperuserSession session, List<String> shared, long spaceBytes)
      throws SQLException, IOException {
    List<Slot> slots = session.query(Slot.ALL, Slot::read);
    ServerValues server = session.queryOne(SERVER, row -> readServer(row, spaceBytes));
    Lsn oldest = Lsn.ZERO;
    if (slots.stream().anyMatch(Slot::isForeign)
        || (server.archives()
            && slots.stream().map(Slot::name).noneMatch(SlotNames.ARCHIVE::equals))) {
      oldest =
          new Segments(config.directory().walDirectory())
              .findOldestBefore(server.end(), server.segmentBytes());
      // Again, or a reader that has just moved on would seem to need a removed file.
      slots = session.query(Slot.ALL, Slot::read);
    }

    List<Sender> senders =
        server.inRecovery() && !config.source().isConfigured()
            ? List.of()
            : Queries.queryAll(
                session.connection(), SENDERS, SlotFacts::readSender, config.replication().user());
    return new SlotFacts(server, slots, shared, senders, oldest);
  }

  private static ServerValues readServer(ResultSet row, long spaceBytes) throws SQLException {
    long allowed = SlotLimit.computeBytesForOwnSlots(spaceBytes, row.getLong("max_wal"));
    return new ServerValues(
        row.getBoolean(1),
        Lsn.parse(row.getString(2)),
        row.getString(3),
        row.getBoolean(4),
        row.getInt(5),
        row.getLong(6),
        row.getLong(7),
        row.getLong(8),
        // A slot costs nothing while PostgreSQL keeps its WAL anyway, however full the disk is.
        Math.max(allowed - row.getLong("unreplayed"), row.getLong("kept_anyway") + row.getLong(6)));
  }

  private static Sender readSender(ResultSet row) throws SQLException {
    Optional<Lsn> flushed = Optional.ofNullable(row.getString(3)).map(Lsn::parse);
    return new Sender(
        row.getInt(1), SlotNames.forApplicationName(row.getString(2)), flushed, row.getString(4));
  }

  Optional<Slot> find(String name) {
    return slots.stream().filter(slot -> slot.name().equals(name)).findAny();
  }

  /** Whether the slot follows one of the primary. Others on a standby were made there by hand. */
  boolean isCopy(Slot slot) {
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
  boolean lacksWal(Slot slot) {
    return slot.isForeign() && slot.position().filter(oldestWal::isAfter).isPresent();
  }

  /** Returns the lasting slots, each with the limit that it would reach first. */
  List<Slot> listWithLimits() {
    return slots.stream()
        .filter(slot -> !slot.temporary())
        .map(slot -> isMadeByPrimacy(slot) ? slot.withLimit(server.diskBytes()) : slot)
        .toList();
  }

  /** Returns the copies of other tools' slots that this standby could serve as a primary. */
  List<String> listUsableCopies() {
    return slots.stream()
        .filter(slot -> slot.isForeign() && isCopy(slot) && !slot.lost() && !lacksWal(slot))
        .map(Slot::name)
        .toList();
  }
}
