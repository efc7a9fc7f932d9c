package dev.primacy.benchmarks.soak;

import dev.primacy.benchmarks.fixtures.PoolerProcesses;
import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.ConnectionString;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes numbered rows through PgBouncer, and directly to each node that calls itself primary. The
 * direct clients stay with their node, so they would find a second primary.
 */
final class Workload implements AutoCloseable {
  static final String CREATE_TABLE =
      "create table acknowledged_writes (id integer primary key, written_at timestamptz default clock_timestamp())";

  private static final Duration POOLED_INTERVAL = Duration.ofMillis(50);
  private static final Duration DIRECT_INTERVAL = Duration.ofMillis(200);

  // The driver then sends a cancel request.
  private static final int CANCEL_SECONDS = 1;

  final CommitLedger ledger = new CommitLedger();
  private final ConnectionString login;
  private final WriteGaps gaps;
  private final AtomicLong measuredCommits = new AtomicLong();
  private volatile boolean isRunning = true;

  Workload(ConnectionString login, WriteGaps gaps) {
    this.login = login;
    this.gaps = gaps;
  }

  void start() {
    startClient(PoolerProcesses.ADDRESS, POOLED_INTERVAL);
    login.addresses().forEach(node -> startClient(node, DIRECT_INTERVAL));
  }

  private void startClient(Address server, Duration interval) {
    Thread.ofPlatform()
        .name("writer-" + server)
        .daemon()
        .start(() -> keepWriting(server, interval));
  }

  private void keepWriting(Address server, Duration interval) {
    while (isRunning) {
      try (Connection connection = connect(server);
          Statement statement = connection.createStatement()) {
        statement.setQueryTimeout(CANCEL_SECONDS);
        while (isRunning) {
          if (server.equals(PoolerProcesses.ADDRESS)) {
            writeAndMeasure(statement);
          } else if (isPrimary(statement)) {
            var _ = write(statement);
          }
          LockSupport.parkNanos(interval.toNanos());
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(interval.toNanos());
      }
    }
  }

  static boolean isPrimary(Statement statement) throws SQLException {
    try (ResultSet row = statement.executeQuery("select where not pg_is_in_recovery()")) {
      return row.next();
    }
  }

  void writeAndMeasure(Statement statement) throws SQLException {
    if (write(statement)) {
      gaps.addCommit();
      measuredCommits.incrementAndGet();
    }
  }

  private boolean write(Statement statement) throws SQLException {
    CommitLedger.Attempt attempt = ledger.begin();
    try (ResultSet row =
        statement.executeQuery(
            "insert into acknowledged_writes values (%d) returning left(pg_walfile_name(pg_current_wal_lsn()), 8), pg_current_wal_lsn() - '0/0'"
                .formatted(attempt.id()))) {
      if (!row.next()) {
        return false;
      }
      if (statement.getWarnings() != null) {
        ledger.acknowledgeCancelled(attempt);
        return false;
      }
      ledger.acknowledge(attempt, Long.parseLong(row.getString(1), 16), row.getLong(2));
      return true;
    }
  }

  /** Waits for a commit that was sent after this call, through PgBouncer or by its stand-in. */
  void awaitCommit(Check check, String otherwise) {
    awaitCommit(check, Check.WAIT_TIMEOUT, otherwise);
  }

  void awaitCommit(Check check, Duration timeout, String otherwise) {
    long before = measuredCommits.get();
    check.await(timeout, otherwise, () -> measuredCommits.get() > before + 1);
  }

  BitSet readRows(Address server) throws SQLException {
    BitSet ids = new BitSet();
    try (Connection connection = connect(server);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("select id from acknowledged_writes")) {
      while (rows.next()) {
        ids.set(rows.getInt(1));
      }
    }
    return ids;
  }

  private Connection connect(Address server) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s/%s?socketTimeout=30&cancelSignalTimeout=1&prepareThreshold=0"
            .formatted(server, login.database()),
        login.user(),
        login.password());
  }

  @Override
  public void close() {
    isRunning = false;
  }
}
