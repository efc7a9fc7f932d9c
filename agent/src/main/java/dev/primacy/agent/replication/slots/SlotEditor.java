package dev.primacy.agent.replication.slots;

import dev.primacy.core.reconciliation.slots.SlotChange;
import dev.primacy.core.reconciliation.slots.SlotChange.Advance;
import dev.primacy.core.reconciliation.slots.SlotChange.Create;
import dev.primacy.core.reconciliation.slots.SlotChange.Discard;
import dev.primacy.core.reconciliation.slots.SlotChange.Drop;
import dev.primacy.core.reconciliation.slots.SlotChange.DropForDiskSpace;
import dev.primacy.core.reconciliation.slots.SlotChange.ForgetReplaced;
import dev.primacy.core.reconciliation.slots.SlotChange.ForgetUsed;
import dev.primacy.core.reconciliation.slots.SlotChange.Reset;
import dev.primacy.core.reconciliation.slots.SlotChange.TerminateWalsender;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.PhysicalSlotCommands;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out {@link SlotChange}s on one server. It leaves a slot alone that is gone by now, or
 * that a program has begun to read.
 *
 * @param server names the server in the log
 */
record SlotEditor(LocalInstance instance, String server, Session session, Walsenders walsenders) {

  private static final Logger LOGGER = LoggerFactory.getLogger(SlotEditor.class);
  private static final String IN_USE = "55006";
  private static final int ATTEMPTS_TO_DROP = 50;
  private static final String DRAFT = SlotNames.PREFIX + "_draft";
  private static final String IF_UNREAD =
      " from pg_replication_slots where slot_name = ? and not active";
  private static final String DROP = "select pg_drop_replication_slot(slot_name)" + IF_UNREAD;
  private static final String ADVANCE =
      "select pg_replication_slot_advance(slot_name, ?::pg_lsn)" + IF_UNREAD;
  private static final String TERMINATE =
      "select pg_terminate_backend(pid) from pg_stat_replication where pid = ?";

  /**
   * Gives the connection for a change. It is called before each change, because the call turns the
   * session's statement logging on again.
   */
  interface Session {
    Connection connection() throws SQLException;
  }

  /** Opens replication connections to the same server. */
  interface Walsenders {
    Connection open() throws SQLException, IOException;
  }

  static SlotEditor ofLocalServer(
      LocalInstance instance, SuperuserSession session, String database) {
    LocalServerSettings config = instance.config();
    return new SlotEditor(
        instance,
        "this node",
        session::connection,
        () ->
            SuperuserSession.openWalsender(config, database, config.times().effect()).connection());
  }

  /** Passes each change to the gate, and returns those that were made. */
  <C extends SlotChange> List<C> apply(List<C> changes, BooleanSupplier isOutdated)
      throws SQLException, IOException {
    List<C> made = new ArrayList<>();
    for (C change : changes) {
      if (!isOutdated.getAsBoolean()
          && instance.gate().call(change.kind(), () -> carryOut(change)).orElse(false)) {
        made.add(change);
      }
    }
    return made;
  }

  private boolean carryOut(SlotChange change) throws SQLException, IOException {
    switch (change) {
      case Advance(String name, Lsn position) -> execute(ADVANCE, position.toString(), name);
      case TerminateWalsender(int pid) -> execute(TERMINATE, pid);
      case ForgetReplaced(String name) -> new ReplacedSlots(instance.config()).forget(name);
      case ForgetUsed() -> new ReplacedSlots(instance.config()).saveUsed("");
      case Create(String name, Optional<Lsn> position) -> create(name, position);
      case Reset(String name, Lsn position) -> {
        try (Connection walsender = walsenders.open()) {
          PhysicalSlotCommands.setPosition(walsender, name, position);
        }
      }
      case Drop(String name, String reason) -> {
        return drop(name, reason);
      }
      case Discard(String name) -> {
        if (!drop(
            name,
            "this copy of the slot, or the original slot, has lost its WAL position; the copy is created again")) {
          return false;
        }
        new ForeignSlotsFile(instance.config().dataDir()).forget(name);
      }
      case DropForDiskSpace(String name, long keptBytes) -> {
        return terminateReaderAndDrop(name, keptBytes);
      }
    }
    return true;
  }

  private void create(String name, Optional<Lsn> position) throws SQLException, IOException {
    ForeignSlotsFile foreign = new ForeignSlotsFile(instance.config().dataDir());
    if (!SlotNames.isOwn(name)) {
      foreign.recordKept(name); // first, or a crash would leave a copy that counts as made by hand
    }
    try {
      if (position.isEmpty()) {
        execute("select pg_create_physical_replication_slot(?)", name);
      } else {
        createAt(name, position.get());
      }
    } catch (SQLException e) {
      if (!SuperuserSession.isLost(e)) {
        foreign.forget(name);
      }
      throw e;
    }
  }

  /**
   * Creates a slot at a position by copying a temporary slot. PostgreSQL saves a moved slot only at
   * the next checkpoint, but saves a copied slot at once.
   */
  private void createAt(String name, Lsn position) throws SQLException, IOException {
    try (Connection walsender = walsenders.open();
        Statement sql = walsender.createStatement()) {
      sql.execute("select pg_create_physical_replication_slot('%s', false, true)".formatted(DRAFT));
      PhysicalSlotCommands.setPosition(walsender, DRAFT, position);
      sql.execute(
          "select pg_copy_physical_replication_slot('%s', %s, false)"
              .formatted(DRAFT, SqlText.quoteLiteral(name)));
      sql.execute("select pg_drop_replication_slot('%s')".formatted(DRAFT));
    }
  }

  /** The caller must have passed the gate. */
  boolean drop(String name, String reason) throws SQLException {
    boolean dropped = execute(DROP, name);
    if (dropped) {
      LOGGER.info("dropped the replication slot {} on {}, because {}", name, server, reason);
    }
    return dropped;
  }

  /** Terminates the slot's reader first. A standby would be back before the next round. */
  private boolean terminateReaderAndDrop(String name, long keptBytes)
      throws SQLException, IOException {
    for (int attempt = 0; attempt < ATTEMPTS_TO_DROP; attempt++) {
      execute(
          "select pg_terminate_backend(active_pid), pg_sleep(0.01) from pg_replication_slots where active and slot_name = ?",
          name);
      if (execute(DROP, name)) {
        LOGGER.warn(
            "dropped the replication slot {}, because its {} of WAL were about to fill the disk; writes continue; see: primacy check",
            name,
            Amounts.formatBytes(keptBytes));
        new ForeignSlotsFile(instance.config().dataDir()).forget(name);
        return true;
      }
    }
    return false;
  }

  /** Returns false if the statement found no row, or its slot was in use. */
  private boolean execute(String sql, Object... arguments) throws SQLException {
    try {
      return !Queries.queryAll(session.connection(), sql, _ -> true, arguments).isEmpty();
    } catch (SQLException e) {
      if (!IN_USE.equals(e.getSQLState())) {
        throw e;
      }
      return false;
    }
  }
}
