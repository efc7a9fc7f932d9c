package dev.primacy.postgres;

import dev.primacy.os.TextLimit;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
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

  // It must open no shared catalog, which would need a place in the table. The locks of a parallel
  // worker count for its session, and those of all prepared transactions for the process 0.
  // If nobody exceeds max_locks_per_transaction, locks are not the cause: "out of memory" has the
  // same SQLSTATE.
  private static final String HOLDERS =
      """
      with processes as (select pid, leader_pid, backend_type from pg_stat_get_activity(null)),
        holders as (
          select coalesce(leader_pid, pid, 0) as pid, count(*) as locks
          from pg_lock_status() left join processes using (pid)
          where not fastpath and mode <> 'SIReadLock' group by 1)
      select pid, locks, coalesce(backend_type = 'client backend' and pid <> pg_backend_pid(), false)
      from holders left join processes using (pid)
      where (select max(locks) from holders) > current_setting('max_locks_per_transaction')::int
      order by locks desc, pid
      """;

  // This statement tests whether the lock table has the few free entries that a login needs. If the
  // statement fails, it releases the locks that it took.
  private static final String TAKE_PLACES =
      "select count(pg_try_advisory_xact_lock_shared(pg_backend_pid(), i)) from generate_series(1, 16) i";
  private static final String OUT_OF_MEMORY = "53200";

  private record Holder(int pid, long locks, boolean isClient) {}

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
      answer.complete(listHolders().stream().findFirst().map(LockHolderLookup::describe));
    } catch (SQLException | IOException e) {
      answer.complete(Optional.empty()); // the observation reports a server that does not answer
    }
  }

  /**
   * Terminates the client with the most locks, if the lock table is full. That client may hold
   * fewer than a prepared transaction, which only its owner may end. A failover needs logins, of
   * the agent and of the standbys. So does a repeated epoch marker, for which a switchover waits.
   */
  public void terminateTopHolderIfFull() {
    try {
      if (!isTableFull()) {
        return;
      }
      Optional<Holder> client = listHolders().stream().filter(Holder::isClient).findFirst();
      // pg_terminate_backend would read a shared catalog.
      if (client.isPresent() && Libc.kill(client.get().pid(), Libc.SIGTERM)) {
        LOGGER.warn(
            "the session of process {} was terminated, because its locks prevented all logins, which a failover or an epoch marker needs",
            client.get().pid());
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

  /** Returns those with the most locks first; empty if nobody holds many. */
  private List<Holder> listHolders() throws SQLException, IOException {
    return instance
        .session()
        .query(HOLDERS, row -> new Holder(row.getInt(1), row.getLong(2), row.getBoolean(3)));
  }

  private static String describe(Holder holder) {
    int pid = holder.pid();
    long locks = holder.locks();
    if (pid == 0) {
      return "prepared transactions hold the most locks, " + locks;
    }
    // The process title names the role and the database. A query would have to read those names
    // from shared catalogs.
    String title =
        TextLimit.truncate(
            RunningProcesses.readTitle(pid).replaceAll("\\p{Cntrl}", " ").strip(), MAX_TITLE_BYTES);
    return "process %d (%s) holds the most locks, %d".formatted(pid, title, locks)
        + (holder.isClient() ? "; to end that session, type on that host: kill " + pid : "");
  }
}
