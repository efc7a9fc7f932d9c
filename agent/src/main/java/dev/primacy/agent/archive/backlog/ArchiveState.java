package dev.primacy.agent.archive.backlog;

import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.Optional;

/**
 * What the local server says about its archiving.
 *
 * @param slot from where the archive's slot keeps WAL; empty if it is missing or over its limit
 * @param limitBytes {@code max_slot_wal_keep_size}; negative without a limit
 * @param lastFailed the file on which the archiver failed last; may be empty or long archived
 */
record ArchiveState(
    String mode, long segmentBytes, Optional<Lsn> slot, long limitBytes, String lastFailed) {

  private static final String QUERY =
      """
      select current_setting('archive_mode'), pg_size_bytes(current_setting('wal_segment_size')),
        (select restart_lsn from pg_replication_slots where slot_name = '%s' and wal_status <> 'lost'),
        pg_size_bytes(current_setting('max_slot_wal_keep_size')), coalesce(last_failed_wal, '')
      from pg_stat_archiver
      """
          .formatted(SlotNames.ARCHIVE);

  static ArchiveState read(SuperuserSession session) throws SQLException {
    return session.queryOne(
        QUERY,
        row ->
            new ArchiveState(
                row.getString(1),
                row.getLong(2),
                Optional.ofNullable(row.getString(3)).map(Lsn::parse),
                row.getLong(4),
                row.getString(5)));
  }

  /** Lets the slot release the WAL before this segment. */
  void advanceSlot(SuperuserSession session, long segment) throws SQLException {
    Lsn start = new Lsn(segment * segmentBytes);
    if (slot.filter(start::isAfter).isPresent()) {
      session.execute(
          "select pg_replication_slot_advance('%s', '%s')".formatted(SlotNames.ARCHIVE, start));
    }
  }
}
