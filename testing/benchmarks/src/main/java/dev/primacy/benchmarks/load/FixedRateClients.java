package dev.primacy.benchmarks.load;

import dev.primacy.benchmarks.fixtures.PoolerProcesses;
import dev.primacy.operatorclient.ConnectionString;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Offers reads and writes in turn through PgBouncer. The schedule does not wait for a slow server,
 * just as an application's users do not.
 */
final class FixedRateClients implements AutoCloseable {
  static final int CONNECTIONS = 16;
  private static final int ROWS_OF_A_READ = 20;
  // An application sheds load. An endless queue would measure the machine's spare capacity.
  private static final double LONGEST_WAIT_IN_QUEUE = 1;
  private static final Duration BACKOFF = Duration.ofMillis(50);

  final RequestLog log;
  private final ConnectionString login;
  private final int accounts;
  private final int firstRow;
  private final long startNanos = System.nanoTime();
  private final AtomicInteger nextRequest = new AtomicInteger();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean isRunning = true;

  /**
   * @param firstRow a write inserts this number plus that of its request
   */
  FixedRateClients(ConnectionString login, LoadProfile profile, int firstRow) {
    this.login = login;
    this.accounts = profile.countAccounts();
    this.firstRow = firstRow;
    this.log = new RequestLog(profile.rate());
  }

  void start() {
    for (int i = 0; i < CONNECTIONS; i++) {
      threads.add(Thread.ofPlatform().name("client-" + i).daemon().start(this::keepSending));
    }
  }

  double now() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  void awaitTime(double time) {
    while (now() < time) {
      LockSupport.parkNanos((long) ((time - now()) * 1e9));
    }
  }

  int countRequests() {
    return nextRequest.get();
  }

  private void keepSending() {
    String url =
        "jdbc:postgresql://%s/%s?socketTimeout=30&preferQueryMode=simple&sslmode=disable"
            .formatted(PoolerProcesses.ADDRESS, login.database());
    while (isRunning) {
      try (Connection connection =
              DriverManager.getConnection(url, login.user(), login.password());
          Statement statement = connection.createStatement()) {
        while (isRunning) {
          send(statement, nextRequest.getAndIncrement());
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(BACKOFF.toNanos());
      }
    }
  }

  private void send(Statement statement, int request) throws SQLException {
    double due = log.computeDueTime(request);
    if (now() - due > LONGEST_WAIT_IN_QUEUE) {
      return;
    }
    awaitTime(due);
    boolean isWrite = request % 2 == 0;
    try (ResultSet row = statement.executeQuery(isWrite ? formatWrite(request) : formatRead())) {
      if (row.next() && isWrite) {
        log.addCommit(request, now(), Long.parseLong(row.getString(1), 16));
      } else {
        log.addAnswer(request, now());
      }
    }
  }

  /**
   * Changes only odd accounts, so that bulk updates of the even ones hold up no client by a lock.
   */
  private String formatWrite(int request) {
    return "with changed as (update pgbench_accounts set abalance = abalance + 1 where aid = "
        + (ThreadLocalRandom.current().nextInt(accounts) | 1)
        + ") insert into acknowledged_writes values ("
        + (firstRow + request)
        + ") returning left(pg_walfile_name(pg_current_wal_lsn()), 8)";
  }

  private String formatRead() {
    return ThreadLocalRandom.current()
        .ints(ROWS_OF_A_READ, 1, accounts + 1)
        .mapToObj(Integer::toString)
        .collect(
            Collectors.joining(
                ",", "select sum(abalance) from pgbench_accounts where aid = any('{", "}')"));
  }

  /** Waits for the requests that were sent, so that the log has every acknowledged row. */
  @Override
  public void close() {
    isRunning = false;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
