package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.Deadline;
import dev.primacy.pooler.pgbouncer.PgBouncerAdmin.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Reloads PgBouncer for its readers, at a time and in a way that costs no writer an error. */
final class PgBouncerReloader {

  private static final Duration BACKLOG_TIMEOUT = Duration.ofSeconds(30);

  private final PgBouncerAdmin admin;
  private final PgBouncerRoutes writers;
  private final PgBouncerHold hold;
  private final PgBouncerUndo undo;
  private Deadline forBacklog = Deadline.after(Duration.ZERO);

  PgBouncerReloader(
      PgBouncerAdmin admin, PgBouncerRoutes writers, PgBouncerHold hold, PgBouncerUndo undo) {
    this.admin = admin;
    this.writers = writers;
    this.hold = hold;
    this.undo = undo;
  }

  /**
   * Whether writers are paused, or still wait after somebody else's pause. A reload would undo the
   * timeouts that a major upgrade has raised for them, and a cut may shorten that of their logins.
   */
  boolean areWritersHeld() throws IOException {
    if (hold.isInEffect()) {
      return true;
    }
    List<PgBouncerDatabase> databases = writers.listDatabases();
    if (databases.stream().anyMatch(PgBouncerDatabase::paused)) {
      forBacklog = Deadline.after(BACKLOG_TIMEOUT);
      return true;
    }
    return !forBacklog.hasPassed()
        && PgBouncerInspector.sum(admin.listPools(databases), "cl_waiting") > 0;
  }

  /**
   * Returns false if the reload has to wait. An old PgBouncer with TLS replaces all server
   * connections at a reload, and aborts their logins, after which a pool refuses its clients. A
   * pause aborts them too. So the logins must end first, and a pool size of 0 lets no new one
   * begin.
   */
  boolean tryReload(PgBouncerRoutes readers) throws IOException {
    try {
      if (!admin.has(Feature.RELOAD_KEEPS_CONNECTIONS)) {
        // A login that hangs must not keep the pools empty.
        if (!admin.awaitLogins(writers.listDatabases())) {
          return false;
        }
        undo.set("default_pool_size", 0);
        if (!admin.awaitLogins(writers.listDatabases())) {
          return false;
        }
      }
      readers.reload();
      PgBouncerSettings.ensure(admin);
      return true;
    } finally {
      undo.run();
    }
  }
}
