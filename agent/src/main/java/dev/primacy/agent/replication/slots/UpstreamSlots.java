package dev.primacy.agent.replication.slots;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.slots.OriginalSlots;
import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.reconciliation.slots.SlotChange;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the slots of one primary for a standby, over a connection that it keeps. A cascading
 * standby has a second one, for the standby that it streams from.
 */
final class UpstreamSlots implements AutoCloseable {

  private static final int ANSWER_MILLIS = 3000;

  private static final Duration FINGERPRINT_INTERVAL = Duration.ofSeconds(5);
  private static final String FINGERPRINT = "array(select s from pg_replication_slots s)::text";
  private static final String NOTES =
      "pg_read_binary_file('%s', 0, 1000000, true)".formatted(ForeignSlotsFile.PATH);

  private final LocalInstance instance;
  private final Address address;
  private final boolean isStandby;
  private @Nullable Connection connection;
  private List<Slot> last = List.of();
  private boolean closed;
  private String fingerprint = "";
  private Deadline fingerprintDue = Deadline.after(Duration.ZERO);

  UpstreamSlots(LocalInstance instance, Address address, boolean isStandby) {
    this.isStandby = isStandby;
    this.instance = instance;
    this.address = address;
  }

  /** Returns the slots; empty while that server has the other role. */
  synchronized Optional<OriginalSlots> read() throws SQLException, IOException {
    if (closed) {
      return Optional.empty();
    }
    CopySource source = new CopySource(instance.config(), address);
    try {
      Connection open = connection != null ? connection : source.connectAsClient();
      connection = open;
      return read(open);
    } catch (SQLException e) {
      disconnect();
      if (!SuperuserSession.isOutOfConnections(e)) {
        throw e;
      }
    }
    // After a failover, applications may take every connection before this agent comes.
    try (Connection brief = source.connectAsWalsender()) {
      return read(brief);
    }
  }

  private Optional<OriginalSlots> read(Connection open) throws SQLException {
    try (PreparedStatement server =
        open.prepareStatement(
            "select redo_lsn, %s, current_setting('archive_mode') <> 'off', %s from pg_control_checkpoint() where pg_is_in_recovery() = ?"
                .formatted(PrimacyDatabase.isDatabaseOf(open) ? NOTES : "null", FINGERPRINT))) {
      open.setNetworkTimeout(Runnable::run, ANSWER_MILLIS);
      server.setBoolean(1, isStandby);
      ResultSet row = server.executeQuery();
      if (!row.next()) {
        return Optional.empty();
      }
      List<Slot> found = Queries.queryAll(open, SlotReader.ALL, SlotReader::readSlot);
      byte[] notes = row.getBytes(2);
      List<String> known =
          new ArrayList<>(
              ForeignSlotsFile.listNames(
                  notes == null ? "" : new String(notes, StandardCharsets.UTF_8)));
      // Adds the slots of the last reading, because that server's agent may not have written them
      // to its file yet.
      last.stream().filter(Slot::isForeign).map(Slot::name).forEach(known::add);
      last = found;
      recordFingerprint(row.getString(4));
      return Optional.of(
          new OriginalSlots(found, Lsn.parse(row.getString(1)), row.getBoolean(3), known));
    }
  }

  /**
   * Returns a text that changes with the slots, and is a few seconds old at most; empty without a
   * connection.
   */
  synchronized Optional<String> readFingerprint() {
    try {
      if (connection != null && fingerprintDue.hasPassed()) {
        recordFingerprint(
            Queries.queryAll(connection, "select " + FINGERPRINT, row -> row.getString(1))
                .getFirst());
      }
    } catch (SQLException e) {
      disconnect(); // the next reading reports the cause
    }
    return connection == null ? Optional.empty() : Optional.of(fingerprint);
  }

  private void recordFingerprint(String found) {
    fingerprint = found;
    fingerprintDue = Deadline.after(FINGERPRINT_INTERVAL);
  }

  /** Does nothing while the server has no connection to spare. */
  synchronized void apply(List<SlotChange> changes, BooleanSupplier isOutdated)
      throws SQLException, IOException {
    if (connection != null) {
      createEditor(connection).apply(changes, isOutdated);
    }
  }

  /** See {@link SlotEditor#drop}. */
  synchronized void drop(String slot, String reason) throws SQLException {
    if (connection != null) {
      createEditor(connection).drop(slot, reason);
    }
  }

  private SlotEditor createEditor(Connection open) {
    CopySource source = new CopySource(instance.config(), address);
    return new SlotEditor(
        instance,
        isStandby ? "the upstream" : "the primary",
        () -> open,
        source::connectForReplication);
  }

  private void disconnect() {
    try (Connection _ = connection) {
      connection = null;
    } catch (SQLException e) {
      // The connection has ended already.
    }
  }

  /** Does not wait for a reading, which may hang on a failed primary. */
  @Override
  public void close() {
    TaskSupervisor.spawn(
        "close-sessions",
        () -> {
          synchronized (this) {
            closed = true;
            disconnect();
          }
        });
  }
}
