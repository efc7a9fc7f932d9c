package dev.primacy.agent.replication.logical;

import dev.primacy.postgres.session.Queries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * One logical slot in {@code pg_replication_slots}.
 *
 * @param synced whether it began as a copy; that stays true after a promotion
 * @param temporary on a copy, this means that it is not usable yet
 * @param reader the process that uses it; 0 for none
 */
record LogicalSlot(
    String name, boolean failover, boolean synced, boolean temporary, boolean valid, int reader) {

  // Columns that older versions lack are read from JSON.
  private static final String SQL =
      """
      select slot_name, (j->>'failover')::bool, (j->>'synced')::bool, temporary,
        wal_status is distinct from 'lost' and j->>'invalidation_reason' is null, active_pid
      from pg_replication_slots s, to_jsonb(s) j where slot_type = 'logical' order by 1
      """;

  static List<LogicalSlot> read(Connection connection) throws SQLException {
    return Queries.queryAll(
        connection,
        SQL,
        row ->
            new LogicalSlot(
                row.getString(1),
                row.getBoolean(2),
                row.getBoolean(3),
                row.getBoolean(4),
                row.getBoolean(5),
                row.getInt(6)));
  }

  /** Returns the failover slots that a consumer can use if their server is or becomes primary. */
  static List<String> listReady(List<LogicalSlot> slots) {
    return slots.stream()
        .filter(s -> s.failover && s.valid && !s.temporary)
        .map(LogicalSlot::name)
        .toList();
  }

  /** Whether it was made on this server, and no program reads it now. */
  boolean isUnreadOriginal() {
    return !synced && !temporary && reader == 0;
  }
}
