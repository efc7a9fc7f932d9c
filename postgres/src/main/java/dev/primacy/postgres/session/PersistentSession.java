package dev.primacy.postgres.session;

import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one session open during one incarnation of the server. After a timeout, the next session is
 * opened in the background, with a long time limit. So sessions do not pile up on a server that
 * hangs, and a slow server is not asked again and again for logins that it cannot finish in time.
 */
public final class PersistentSession implements AutoCloseable {

  private final LocalServerSettings config;
  private final Optional<String> database;
  private @Nullable SuperuserSession session;
  private long incarnation;
  private @Nullable CompletableFuture<Optional<SuperuserSession>> slowLogin;

  /**
   * @param database the database that the session must be in; empty if any will do
   */
  public PersistentSession(LocalServerSettings config, Optional<String> database) {
    this.config = config;
    this.database = database;
  }

  /**
   * Returns the session for this incarnation of the server, and opens it if necessary.
   *
   * @param timeout time limit for each answer from now on
   */
  public SuperuserSession getOrOpen(long wanted, Duration timeout) throws SQLException {
    if (incarnation != wanted) {
      close();
      incarnation = wanted;
    }
    SuperuserSession kept = session;
    if (kept == null || !kept.isKept()) {
      closeSession();
      kept = openNext(timeout);
      session = kept;
    }
    kept.setTimeout(timeout);
    return kept;
  }

  private SuperuserSession openNext(Duration timeout) throws SQLException {
    if (slowLogin != null && !slowLogin.isDone()) {
      throw new SQLException("an earlier login attempt still has no answer", "08006");
    }
    Optional<SuperuserSession> opened = slowLogin == null ? Optional.empty() : slowLogin.join();
    slowLogin = null;
    try {
      return opened.isPresent() ? opened.get() : open(timeout);
    } catch (SQLException e) {
      onFailure(e);
      throw e;
    }
  }

  private SuperuserSession open(Duration timeout) throws SQLException {
    SuperuserSession opened =
        database.isPresent()
            ? SuperuserSession.open(config, database.get(), timeout)
            : SuperuserSession.open(config, timeout);
    opened.hideQueries();
    return opened;
  }

  /** Must be called after each failure. Only a timeout moves the next login to the background. */
  public void onFailure(SQLException trouble) {
    if (slowLogin == null && SuperuserSession.isTimeout(trouble)) {
      closeSession();
      slowLogin = TaskSupervisor.supplyAsync("slow-login", this::openWithBusyTimeout);
    }
  }

  private Optional<SuperuserSession> openWithBusyTimeout() {
    Optional<SuperuserSession> opened = Optional.empty();
    try {
      opened = Optional.of(open(config.times().busyTimeout()));
      var _ = ServerState.read(opened.get()); // the first statement of a session is its slowest
      return opened;
    } catch (SQLException e) {
      opened.ifPresent(SuperuserSession::close);
      return Optional.empty(); // the next caller tries again, and gets the reason
    }
  }

  /**
   * Ends a round of background work, and closes the session if it is a walsender or must not be
   * kept. On a full server, such tasks could otherwise use up {@code max_wal_senders}. A standby
   * could then not connect, and commits would wait.
   */
  public void finishRound() {
    SuperuserSession used = session;
    if (used != null && (used.isWalsender() || !used.isKept())) {
      closeSession();
    }
  }

  private void closeSession() {
    if (session != null) {
      session.close();
      session = null;
    }
  }

  @Override
  public void close() {
    closeSession();
    if (slowLogin != null) {
      var _ = slowLogin.thenAccept(opened -> opened.ifPresent(SuperuserSession::close));
      slowLogin = null;
    }
  }
}
