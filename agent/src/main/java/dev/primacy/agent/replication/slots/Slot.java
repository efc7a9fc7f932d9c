package dev.primacy.agent.replication.slots;

import dev.primacy.api.v1.SlotWal;
import dev.primacy.core.wal.Lsn;
import java.sql.ResultSet;
import java.sql.SQLException;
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
record Slot(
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

  static final String WAL_END =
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

  static Slot read(ResultSet row) throws SQLException {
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

  SlotWal toSlotWal() {
    SlotWal.Builder wal = SlotWal.newBuilder().setName(name).setKeptBytes(keptBytes).setLost(lost);
    safeBytes
        .filter(_ -> position.isPresent())
        .ifPresent(safe -> wal.setSafeBytes(Math.max(0, safe)));
    return wal.build();
  }

  /** Whether it is the slot of a node or of the archive. */
  boolean isOwn() {
    return physical && !temporary && (SlotNames.isOfNode(name) || name.equals(SlotNames.ARCHIVE));
  }

  /** Whether it is a lasting physical slot of another tool. */
  boolean isForeign() {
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
  boolean isNearLimit() {
    return position.isPresent() && safeBytes.filter(safe -> safe < keptBytes).isPresent();
  }
}
