package dev.primacy.agent.replication.slots;

import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.reconciliation.slots.SlotFacts;
import dev.primacy.core.reconciliation.slots.SlotFacts.Sender;
import dev.primacy.core.reconciliation.slots.SlotFacts.ServerValues;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Reads the slots of a server. */
final class SlotReader {

  private static final String WAL_END =
      "case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end";

  // Only PostgreSQL 17 and later have the column "synced". It stays true after a promotion.
  static final String ALL =
      """
      select slot_name, slot_type = 'physical', temporary, active, restart_lsn, wal_status = 'lost',
        coalesce(xmin, catalog_xmin) is not null, (to_jsonb(s) ->> 'synced')::boolean and pg_is_in_recovery(),
        greatest(0, %s - restart_lsn)::bigint, safe_wal_size
      from pg_replication_slots s order by 1
      """
          .formatted(WAL_END);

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
          .formatted(WAL_END);
  private static final String SENDERS =
      """
      select pid, application_name, flush_lsn, coalesce(slot_name, '')
      from %s w left join pg_replication_slots on active_pid = pid
      where usename = ? and application_name ~ '_[0-9]+$' order by backend_start
      """
          .formatted(ActivityViews.REPLICATION);

  private SlotReader() {}

  /**
   * @param spaceBytes the free space of the disk, and what {@code pg_wal} has
   */
  static SlotFacts read(
      LocalServerSettings config, SuperuserSession session, List<String> shared, long spaceBytes)
      throws SQLException, IOException {
    List<Slot> slots = session.query(ALL, SlotReader::readSlot);
    ServerValues server = session.queryOne(SERVER, row -> readServer(row, spaceBytes));
    Lsn oldest = Lsn.ZERO;
    if (slots.stream().anyMatch(Slot::isForeign)
        || (server.archives()
            && slots.stream().map(Slot::name).noneMatch(SlotNames.ARCHIVE::equals))) {
      oldest =
          new Segments(config.directory().walDirectory())
              .findOldestBefore(server.end(), server.segmentBytes());
      // The slots are read again. Otherwise a reader that has just advanced would seem to need a
      // removed file.
      slots = session.query(ALL, SlotReader::readSlot);
    }

    List<Sender> senders =
        server.inRecovery() && !config.source().isConfigured()
            ? List.of()
            : Queries.queryAll(
                session.connectionForQueries(),
                SENDERS,
                SlotReader::readSender,
                config.replication().user());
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

  static Slot readSlot(ResultSet row) throws SQLException {
    boolean lost = row.getBoolean(6);
    return new Slot(
        row.getString(1),
        row.getBoolean(2),
        row.getBoolean(3),
        row.getBoolean(4),
        Optional.ofNullable(row.getString(5)).filter(_ -> !lost).map(Lsn::parse),
        lost,
        row.getBoolean(7),
        row.getBoolean(8),
        lost ? 0 : row.getLong(9),
        Optional.ofNullable(row.getObject(10, Long.class)));
  }
}
