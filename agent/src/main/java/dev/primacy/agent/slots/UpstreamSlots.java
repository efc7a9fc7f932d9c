package dev.primacy.agent.slots;

import dev.primacy.agent.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SlotFeedback;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the slots of one primary for a standby, over a connection that it keeps. A cascading
 * standby has a second one, for the standby that it streams from.
 */
final class UpstreamSlots implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(UpstreamSlots.class);
  private static final int ANSWER_MILLIS = 3000;
  private static final String SERVER =
      "select redo_lsn, pg_read_binary_file('%s', 0, 1000000, true), current_setting('archive_mode') <> 'off' from pg_control_checkpoint() where pg_is_in_recovery() = ?"
          .formatted(ForeignSlotsFile.PATH);

  /**
   * The primary's slots at one moment.
   *
   * @param checkpoint where its last checkpoint began
   * @param notes the text of its {@link ForeignSlotsFile}
   * @param before its slots at the reading before; its agent may not have noted them
   */
  record Originals(
      List<Slot> slots, Lsn checkpoint, boolean archives, String notes, List<Slot> before) {

    Optional<Slot> find(String name) {
      return slots.stream()
          .filter(slot -> slot.physical() && !slot.temporary() && slot.name().equals(name))
          .findAny();
    }

    boolean hasDropped(String name) {
      return find(name).isEmpty()
          && (ForeignSlotsFile.mentions(notes, name)
              || before.stream().anyMatch(slot -> slot.isForeign() && slot.name().equals(name)));
    }
  }

  private final LocalInstance instance;
  private final Address address;
  private final boolean isStandby;
  private @Nullable Connection connection;
  private List<Slot> last = List.of();
  private boolean closed;

  UpstreamSlots(LocalInstance instance, Address address) {
    this(instance, address, false);
  }

  UpstreamSlots(LocalInstance instance, Address address, boolean isStandby) {
    this.isStandby = isStandby;
    this.instance = instance;
    this.address = address;
  }

  /** Returns the slots; empty while that server has the other role. */
  synchronized Optional<Originals> read() throws SQLException, IOException {
    if (closed) {
      return Optional.empty();
    }
    CopySource source = new CopySource(instance.config(), address);
    try {
      Connection open = connection != null ? connection : source.connect();
      connection = open;
      return read(open);
    } catch (SQLException e) {
      disconnect();
      if (!SuperuserSession.lacksRoom(e)) {
        throw e;
      }
    }
    // After a failover, applications may take every connection before this agent comes.
    try (Connection brief = source.connectAsWalsender()) {
      return read(brief);
    }
  }

  private Optional<Originals> read(Connection open) throws SQLException {
    try (PreparedStatement server = open.prepareStatement(SERVER);
        PreparedStatement slots = open.prepareStatement(Slot.ALL)) {
      open.setNetworkTimeout(Runnable::run, ANSWER_MILLIS);
      server.setBoolean(1, isStandby);
      ResultSet row = server.executeQuery();
      if (!row.next()) {
        return Optional.empty();
      }
      List<Slot> found = new ArrayList<>();
      ResultSet rows = slots.executeQuery();
      while (rows.next()) {
        found.add(Slot.read(rows));
      }
      byte[] notes = row.getBytes(2);
      Originals originals =
          new Originals(
              found,
              Lsn.parse(row.getString(1)),
              row.getBoolean(3),
              notes == null ? "" : new String(notes, StandardCharsets.UTF_8),
              last);
      last = found;
      return Optional.of(originals);
    }
  }

  /**
   * Moves the slot of a cascading standby to the end of its WAL. The primary then keeps what the
   * node would need without its upstream, and no more. All other nodes copy that position.
   */
  synchronized void move(Originals originals, String name, Lsn end)
      throws SQLException, IOException {
    Optional<Slot> slot = originals.find(name).filter(s -> !s.active() && !s.lost());
    Optional<Lsn> position = slot.flatMap(Slot::position);
    if (slot.isEmpty() || connection == null || position.equals(Optional.of(end))) {
      return;
    }
    if (position.filter(end::isAfter).isPresent()) {
      var _ =
          Queries.all(
              connection,
              "select pg_replication_slot_advance(slot_name, ?::pg_lsn) from pg_replication_slots where slot_name = ? and not active",
              _ -> true,
              end.toString(),
              name);
      return;
    }
    // Unlike SQL, feedback could put the slot beyond the primary's WAL.
    try (Connection walsender =
        new CopySource(instance.config(), address).connectForReplication()) {
      SlotFeedback.send(
          walsender, name, end.isAfter(originals.checkpoint()) ? originals.checkpoint() : end);
    }
  }

  /** Drops a slot, unless a program reads it. */
  synchronized void drop(String slot, String reason) throws SQLException {
    if (connection != null
        && !Queries.all(
                connection,
                "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = ? and not active",
                _ -> true,
                slot)
            .isEmpty()) {
      LOGGER.info(
          "dropped the replication slot {} on {}, because {}",
          slot,
          isStandby ? "the upstream" : "the primary",
          reason);
    }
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
