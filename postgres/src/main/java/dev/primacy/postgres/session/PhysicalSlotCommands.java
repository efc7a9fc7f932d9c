package dev.primacy.postgres.session;

import dev.primacy.core.wal.Lsn;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyDual;

/**
 * Changes a physical slot through the replication protocol. Each method takes a replication
 * connection, and so needs only the right to replicate.
 */
public final class PhysicalSlotCommands {

  // The sizes of "Standby status update" and "Hot standby feedback" in the replication protocol.
  private static final int STATUS_BYTES = 34;
  private static final int FEEDBACK_BYTES = 25;

  private PhysicalSlotCommands() {}

  /** Creates a slot that keeps the WAL from the newest checkpoint that has begun. */
  public static void create(Connection walsender, String slot) throws SQLException {
    Queries.execute(
        walsender,
        "CREATE_REPLICATION_SLOT %s PHYSICAL RESERVE_WAL".formatted(SqlText.quoteIdentifier(slot)));
  }

  /**
   * Creates the slot if it is missing, and replaces it if it has no position, such as after
   * PostgreSQL has removed its WAL. Any other slot stays as it is.
   */
  public static void createIfMissingOrLost(Connection walsender, String slot) throws SQLException {
    try (Statement statement = walsender.createStatement();
        ResultSet row =
            statement.executeQuery("READ_REPLICATION_SLOT " + SqlText.quoteIdentifier(slot))) {
      if (row.next() && row.getString("restart_lsn") == null) {
        if (row.getString("slot_type") != null) {
          drop(walsender, slot);
        }
        create(walsender, slot);
      }
    }
  }

  /** Drops the slot. That fails if it is missing or in use. */
  public static void drop(Connection walsender, String slot) throws SQLException {
    Queries.execute(walsender, "DROP_REPLICATION_SLOT " + SqlText.quoteIdentifier(slot));
  }

  /**
   * Sets the slot's position and clears its {@code xmin}, by reporting both as a standby would. SQL
   * can only move a slot forward from the last checkpoint, and cannot release the rows that it
   * holds.
   */
  public static void setPosition(Connection walsender, String slot, Lsn position)
      throws SQLException {
    String end =
        Queries.queryAll(walsender, "IDENTIFY_SYSTEM", row -> row.getString("xlogpos")).getFirst();
    CopyDual stream =
        walsender
            .unwrap(PGConnection.class)
            .getCopyAPI()
            .copyDual(
                "START_REPLICATION SLOT %s PHYSICAL %s"
                    .formatted(SqlText.quoteIdentifier(slot), end));
    ByteBuffer status =
        ByteBuffer.allocate(STATUS_BYTES)
            .put((byte) 'r')
            .putLong(position.value())
            .putLong(position.value());
    stream.writeToCopy(status.array(), 0, STATUS_BYTES);
    stream.writeToCopy(
        ByteBuffer.allocate(FEEDBACK_BYTES).put((byte) 'h').array(), 0, FEEDBACK_BYTES);
    stream.endCopy();
  }
}
