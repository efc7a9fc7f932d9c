package dev.primacy.agent.replication.slots;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.PhysicalSlotCommands;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

/**
 * The standby leader's slot on the source's primary. It needs only the right to replicate, and
 * touches no other slot there.
 */
record SourceSlot(LocalServerSettings config, Address server) {
  private static final String IN_USE = "55006";
  private static final String INVALIDATED = "55000";

  /**
   * Creates the slot if it is missing or lost, and moves it to the end of this node's WAL. Returns
   * whether the node could stream through it.
   */
  boolean prepare(Lsn end) throws SQLException, IOException {
    try (Connection connection = new CopySource(config, server).connectForReplication()) {
      if (!CopySource.isPrimary(connection)) {
        return false; // nobody would advance a slot on that standby later
      }
      PhysicalSlotCommands.createIfMissingOrLost(connection, config.source().slot());
      return move(
          connection, Collections.min(List.of(end, CopySource.identifySystem(connection).end())));
    } catch (SQLException e) {
      if (!IN_USE.equals(e.getSQLState())) {
        throw e;
      }
      return false;
    }
  }

  private boolean move(Connection connection, Lsn position) throws SQLException {
    try {
      PhysicalSlotCommands.setPosition(connection, config.source().slot(), position);
      return true;
    } catch (SQLException e) {
      if (!INVALIDATED.equals(e.getSQLState())) {
        throw e;
      }
      PhysicalSlotCommands.drop(connection, config.source().slot());
      return false;
    }
  }
}
