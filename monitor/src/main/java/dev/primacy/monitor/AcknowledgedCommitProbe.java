package dev.primacy.monitor;

import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a small commit that waits for the synchronous standbys. If it is acknowledged, no other
 * node was chosen as primary before it began (invariant I9).
 *
 * <p>PostgreSQL has no time limit for such a commit. So there is only one at a time, and callers
 * that arrive meanwhile share the next one.
 */
public final class AcknowledgedCommitProbe implements AutoCloseable {

  private static final String COMMIT =
      "select set_config('synchronous_commit', 'on', true),"
          + " pg_logical_emit_message(true, 'primacy', '')";

  private final LocalServerSettings config;
  private final LongConsumer acknowledged;
  private final BackgroundTask task = BackgroundTask.create("health-commit");
  private volatile @Nullable SuperuserSession session;

  /**
   * @param acknowledged receives the {@link System#nanoTime} at which each acknowledged commit
   *     began
   */
  public AcknowledgedCommitProbe(LocalServerSettings config, LongConsumer acknowledged) {
    this.config = config;
    this.acknowledged = acknowledged;
  }

  /** Asks for a commit that begins after this call, and returns at once. */
  public void requestCommit() {
    task.request(() -> {
      // The kept session may be from before a restart of the server.
      boolean wasKept = session != null;
      if (!commit() && wasKept) {
        commit();
      }
    });
  }

  private boolean commit() {
    try {
      SuperuserSession open = session;
      if (open == null) {
        open = SuperuserSession.openForPolls(config, config.times().observation());
        session = open;
        open.disableTimeout();
      }
      long begun = System.nanoTime();
      try (Statement statement = open.connection().createStatement()) {
        statement.execute(COMMIT);
        // A commit whose wait was cancelled succeeds with a warning.
        if (statement.getWarnings() == null) {
          acknowledged.accept(begun);
        }
      }
      if (!open.isKept()) {
        disconnect();
      }
      return true;
    } catch (SQLException e) {
      disconnect();
      return false;
    }
  }

  private void disconnect() {
    SuperuserSession open = session;
    session = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() {
    task.cancel();
    disconnect();
  }
}
