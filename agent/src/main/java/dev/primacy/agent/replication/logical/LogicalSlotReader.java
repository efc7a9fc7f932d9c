package dev.primacy.agent.replication.logical;

import dev.primacy.core.reconciliation.slots.LogicalSlot;
import dev.primacy.core.reconciliation.slots.SlotSupport;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Reads a server's logical slots, and what it can do with them. */
public final class LogicalSlotReader {
  // Columns that older versions lack are read from JSON.
  private static final String SUPPORT =
      "select current_setting('wal_level'), current_setting('server_version_num')::int";
  private static final String DECODING =
      "select coalesce(current_setting('effective_wal_level', true), current_setting('wal_level')) = 'logical'";

  private LogicalSlotReader() {}

  static List<LogicalSlot> read(Connection connection) throws SQLException {
    return read(connection, Lsn.ZERO);
  }

  /** A failover slot from before {@code lossyFork} counts as invalid: see {@link UnsafeSlots}. */
  static List<LogicalSlot> read(Connection connection, Lsn lossyFork) throws SQLException {
    return Queries.queryAll(
        connection,
        """
        select slot_name, (j->>'failover')::bool, (j->>'synced')::bool, temporary,
          wal_status is distinct from 'lost' and j->>'invalidation_reason' is null
            and not coalesce((j->>'failover')::bool and restart_lsn <= '%s', false), active_pid
        from pg_replication_slots s, to_jsonb(s) j where slot_type = 'logical' order by 1
        """
            .formatted(lossyFork),
        row ->
            new LogicalSlot(
                row.getString(1),
                row.getBoolean(2),
                row.getBoolean(3),
                row.getBoolean(4),
                row.getBoolean(5),
                row.getInt(6)));
  }

  public static SlotSupport readSupport(SuperuserSession session) throws SQLException {
    return session.queryOne(SUPPORT, row -> SlotSupport.of(row.getString(1), row.getInt(2)));
  }

  /** Whether the WAL can be decoded now. A standby gives the answer of its primary. */
  static boolean isDecodingEnabled(SuperuserSession session) throws SQLException {
    return session.queryOne(DECODING, row -> row.getBoolean(1));
  }
}
