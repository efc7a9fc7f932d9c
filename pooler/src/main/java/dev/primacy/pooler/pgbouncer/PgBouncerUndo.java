package dev.primacy.pooler.pgbouncer;

import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes changes that must last only a moment, and undoes them even after a restart of the adapter.
 */
final class PgBouncerUndo {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerUndo.class);

  private final PgBouncerAdmin admin;
  private final SavedList commands;

  PgBouncerUndo(PgBouncerAdmin admin, SavedList commands) {
    this.admin = admin;
    this.commands = commands;
  }

  boolean isDue() {
    return !commands.list().isEmpty();
  }

  void set(String key, long value) throws IOException {
    commands.addAll(
        List.of(PgBouncerAdmin.formatSet(key, admin.readSettings().getOrDefault(key, "0"))));
    admin.set(key, value);
  }

  /** A database that the operator has disabled stays so. */
  void disable(PgBouncerDatabase database) throws IOException {
    if (!database.disabled()) {
      commands.addAll(List.of(database.formatCommand("ENABLE")));
      admin.run(database.formatCommand("DISABLE"));
    }
  }

  /** Undoes all changes, the last one first. */
  void run() throws IOException {
    for (String command : commands.list().reversed()) {
      try {
        admin.run(command);
      } catch (PgBouncerConsole.CommandRefused e) {
        LOGGER.warn("cannot run {}: {}", command, e.getMessage());
      }
    }
    commands.clear();
  }
}
