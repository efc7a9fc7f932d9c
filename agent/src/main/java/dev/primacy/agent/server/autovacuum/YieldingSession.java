package dev.primacy.agent.server.autovacuum;

import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs slow maintenance in one database, and ends it when somebody waits for it. PostgreSQL does
 * that only for its autovacuum workers, so a second session watches the locks.
 */
final class YieldingSession implements AutoCloseable {
  /** How a statement has ended. */
  sealed interface Result {
    record Done() implements Result {}

    /** It may succeed at another time. */
    record Interrupted() implements Result {}

    record Failed(SQLException cause) implements Result {}
  }

  // PostgreSQL counts the cost again for each statement, so it would not slow down small tables.
  private static final Duration MIN_STATEMENT_DURATION = Duration.ofMillis(50);
  private static final Duration LOCK_CHECK_INTERVAL = Duration.ofMillis(250);
  private static final Duration RESULT_INTERVAL = Duration.ofMillis(20);
  private static final String LOCK_NOT_AVAILABLE = "55P03";

  // SKIP_LOCKED does not cover indexes and children.
  // The statement ends with its connection, and so also with an agent that is killed.
  private static final String SETTINGS =
      "set client_min_messages = error; set lock_timeout = '100ms'; set client_connection_check_interval = '100ms'";

  private final LocalInstance instance;
  private final String database;
  private final String costs;
  private @Nullable SuperuserSession worker;
  private @Nullable SuperuserSession watcher;
  private String lockQuery = "";
  private Deadline lockCheck = Deadline.after(Duration.ZERO);

  /**
   * @param costs the statement that sets the pace
   */
  YieldingSession(LocalInstance instance, String database, String costs) {
    this.instance = instance;
    this.database = database;
    this.costs = costs;
  }

  String database() {
    return database;
  }

  /** Returns a connection for short queries. */
  Connection connect() throws SQLException {
    if (worker != null && checkLocksIfDue()) {
      close();
    }
    return openWatcher().connection();
  }

  /** Runs the statement while it is wanted, and nobody waits for it. */
  Result execute(String sql, BooleanSupplier wanted) throws IOException, SQLException {
    Statement statement = openWorker().connection().createStatement();
    Deadline earliestEnd = Deadline.after(MIN_STATEMENT_DURATION);
    CompletableFuture<Result> result =
        TaskSupervisor.supplyAsync("analyze-table", () -> runIfAllowed(statement, sql));
    while (wanted.getAsBoolean() && !checkLocksIfDue()) {
      if (lockCheck.await(RESULT_INTERVAL, () -> result.isDone() && earliestEnd.hasPassed())) {
        statement.close();
        return result.join();
      }
    }
    close();
    return new Result.Interrupted();
  }

  private Result runIfAllowed(Statement statement, String sql) {
    return instance
        .gate()
        .callUnchecked(ChangeKind.ANALYZE, () -> run(statement, sql))
        .orElse(new Result.Interrupted());
  }

  private static Result run(Statement statement, String sql) {
    try {
      statement.execute(sql);
      return new Result.Done();
    } catch (SQLException e) {
      return SuperuserSession.isLost(e) || LOCK_NOT_AVAILABLE.equals(e.getSQLState())
          ? new Result.Interrupted()
          : new Result.Failed(e);
    }
  }

  /** Returns whether somebody waits. Reading all locks is too expensive to do it for each table. */
  private boolean checkLocksIfDue() throws SQLException {
    if (!lockCheck.hasPassed()) {
      return false;
    }
    boolean found = openWatcher().queryOne(lockQuery, row -> row.getBoolean(1));
    lockCheck = Deadline.after(LOCK_CHECK_INTERVAL);
    return found;
  }

  private SuperuserSession openWatcher() throws SQLException {
    if (watcher == null) {
      watcher = open();
    }
    return watcher;
  }

  private SuperuserSession openWorker() throws SQLException {
    if (worker == null || !worker.isOpen()) {
      worker = open();
      worker.execute(SETTINGS);
      worker.execute(costs);
      lockQuery =
          worker.queryOne(
              "select oid, pg_backend_pid() from pg_database where datname = current_database()",
              row -> buildLockQuery(row.getLong(1), row.getInt(2)));
      worker.disableTimeout();
    }
    return worker;
  }

  /**
   * A statement that drops, renames or copies a database locks it, and then waits for its sessions.
   * pg_blocking_pids() would stop the lock manager once for each waiter.
   */
  private static String buildLockQuery(long databaseOid, int pid) {
    return """
    with locks as materialized (select * from pg_locks)
    select exists (select from locks
        where granted and classid = 'pg_database'::regclass and objid = '%d' and mode in ('ShareLock', 'AccessExclusiveLock'))
      or exists (
        select database, relation, virtualxid from locks where granted and pid = %d
        intersect
        select database, relation, virtualxid from locks
        where not granted and locktype in ('relation', 'virtualxid') and mode not in ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock'))
    """
        .formatted(databaseOid, pid);
  }

  private SuperuserSession open() throws SQLException {
    SuperuserSession session =
        SuperuserSession.open(instance.config(), database, instance.config().times().busyTimeout());
    if (session.isWalsender()) {
      session.close();
      throw new SQLException("all connections of max_connections are taken");
    }
    return session;
  }

  /** Leaves the database. The next statement logs in again. */
  @Override
  public void close() {
    if (worker != null) {
      worker.close();
      worker = null;
    }
    if (watcher != null) {
      watcher.close();
      watcher = null;
    }
  }
}
