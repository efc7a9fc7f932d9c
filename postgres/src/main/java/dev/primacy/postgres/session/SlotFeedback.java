package dev.primacy.postgres.session;

import dev.primacy.core.wal.Lsn;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyDual;

/**
 * Sets a physical slot to a position by reporting it as a standby would. SQL can only move a slot
 * forward from the last checkpoint, and cannot release the rows that it holds.
 */
public final class SlotFeedback {

  // The sizes of "Standby status update" and "Hot standby feedback" in the replication protocol.
  private static final int STATUS_BYTES = 34;
  private static final int FEEDBACK_BYTES = 25;

  private SlotFeedback() {}

  /**
   * Sets the slot's position, and clears its {@code xmin}.
   *
   * @param walsender a replication connection
   */
  public static void send(Connection walsender, String slot, Lsn position) throws SQLException {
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
