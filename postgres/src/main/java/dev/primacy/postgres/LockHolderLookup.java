package dev.primacy.postgres;

import dev.primacy.os.TextLimit;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the session that has filled PostgreSQL's lock table. No login succeeds then, so the next
 * observation asks in its kept session.
 */
public final class LockHolderLookup {

  private static final Logger LOGGER = LoggerFactory.getLogger(LockHolderLookup.class);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_TITLE_BYTES = 200;

  // It must open no shared catalog, which would need a place in the table. A session within
  // max_locks_per_transaction is not the cause: "out of memory" has the same SQLSTATE.
  private static final String TOP_HOLDER =
      """
      select coalesce(top.pid, 0), locks,
        exists (select from pg_stat_get_activity(top.pid) a
          where a.pid = top.pid and backend_type = 'client backend')
      from (select pid, count(*) as locks from pg_lock_status()
        where not fastpath and mode <> 'SIReadLock' group by pid order by locks desc limit 1) top
      where locks > current_setting('max_locks_per_transaction')::int
      """;

  // A login needs a few places in the table, and a failed statement frees its own.
  private static final String TAKE_PLACES =
      "select count(pg_try_advisory_xact_lock_shared(pg_backend_pid(), i)) from generate_series(1, 16) i";
  private static final String OUT_OF_MEMORY = "53200";

  private final LocalInstance instance;
  private final AtomicReference<@Nullable CompletableFuture<Optional<String>>> request =
      new AtomicReference<>();

  LockHolderLookup(LocalInstance instance) {
    this.instance = instance;
  }

  /**
   * Waits for the next observation, and returns who holds the most locks, in words. The result is
   * empty if nobody holds many, or if that is unknown.
   */
  public Optional<String> describeTopHolder() {
    CompletableFuture<Optional<String>> answer = new CompletableFuture<>();
    request.set(answer);
    return answer
        .completeOnTimeout(Optional.empty(), ANSWER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  /** Queries the server only if another thread waits. Only an observation may call it. */
  public void answerRequest() {
    CompletableFuture<Optional<String>> answer = request.getAndSet(null);
    if (answer == null || answer.isDone()) {
      return;
    }
    try {
      answer.complete(
          instance.session().query(TOP_HOLDER, LockHolderLookup::describe).stream().findFirst());
    } catch (SQLException | IOException e) {
      answer.complete(Optional.empty()); // the observation reports a server that does not answer
    }
  }

  /**
   * Terminates the client that has filled the lock table, if it is full. A failover needs logins,
   * of the agent and of the standbys. So does a repeated epoch marker, for which a switchover
   * waits.
   */
  public void terminateTopHolderIfFull() {
    try {
      if (!isTableFull()) {
        return;
      }
      SuperuserSession session = instance.session();
      for (int pid : session.query(TOP_HOLDER, row -> row.getBoolean(3) ? row.getInt(1) : 0)) {
        // pg_terminate_backend would read a shared catalog.
        if (pid > 0 && Libc.kill(pid, Libc.SIGTERM)) {
          LOGGER.warn(
              "the session of process {} was terminated, because its locks prevented all logins, which a failover or an epoch marker needs",
              pid);
        }
      }
    } catch (SQLException | IOException e) {
      // The effect has its own ways to deal with a server that does not answer.
    }
  }

  /** Whether the table has no room for a login. It is false if the server does not answer. */
  public boolean isTableFull() throws IOException {
    try {
      var _ = instance.session().query(TAKE_PLACES, _ -> true);
      return false;
    } catch (SQLException e) {
      return OUT_OF_MEMORY.equals(e.getSQLState());
    }
  }

  private static String describe(ResultSet row) throws SQLException {
    int pid = row.getInt(1);
    long locks = row.getLong(2);
    if (pid == 0) {
      return "prepared transactions hold the most locks, " + locks;
    }
    // The title has the role and the database, whose names are otherwise in shared catalogs.
    String title =
        TextLimit.truncate(
            RunningProcesses.readTitle(pid).replaceAll("\\p{Cntrl}", " ").strip(), MAX_TITLE_BYTES);
    return "process %d (%s) holds the most locks, %d".formatted(pid, title, locks)
        + (row.getBoolean(3) ? "; to end that session, type on that host: kill " + pid : "");
  }
}
