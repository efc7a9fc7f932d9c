package dev.primacy.agent.settings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREAD_SLOT;

import dev.primacy.agent.copy.CloneSlots;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds replication slots that fill the disk with WAL, because no program reads them. After a
 * switchover, the slots of a backup tool or a subscription stay on the old primary.
 *
 * @param bytes how much WAL the server keeps for the slot, and would otherwise delete
 */
record UnreadSlot(String name, long bytes) {

  private static final String SQL =
      """
      select slot_name, kept from (
        select slot_name, pg_wal_lsn_diff(
          case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end,
          restart_lsn)::bigint as kept
        from pg_replication_slots where not active) s
      where kept > greatest(pg_size_bytes(current_setting('wal_keep_size')),
        pg_size_bytes(current_setting('max_wal_size'))) order by 1
      """;

  /**
   * Returns what an operator should know. The slot of a clone is no finding. It is deleted if it
   * keeps too much.
   *
   * @param wal the directory {@code pg_wal}
   */
  static List<ServerFinding> review(SuperuserSession session, Path wal)
      throws SQLException, IOException {
    List<ServerFinding> findings = new ArrayList<>();
    for (UnreadSlot slot :
        session.query(SQL, row -> new UnreadSlot(row.getString(1), row.getLong(2)))) {
      if (!slot.name().startsWith(CloneSlots.PREFIX)) {
        findings.add(
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_UNREAD_SLOT)
                .setName(slot.name())
                .setValue("" + slot.bytes())
                .build());
      } else if (slot.bytes() > Files.getFileStore(wal).getUsableSpace()) {
        CloneSlots.abandon(session, slot.name());
      }
    }
    return List.copyOf(findings);
  }
}
