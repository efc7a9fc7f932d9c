package dev.primacy.chaos;

import dev.primacy.operatorclient.ConnectionString;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Updates random ranges of {@code pgbench_accounts} at a fixed rate, on whichever node is primary.
 * It changes only even accounts, so that its locks hold up no measured client.
 */
public final class UpdateJob implements AutoCloseable {

  private static final Duration BACKOFF = Duration.ofMillis(500);

  private final String url;
  private final int accounts;
  private final int rows;
  private final long intervalNanos;
  private final AtomicLong commits = new AtomicLong();
  private volatile boolean isRunning = true;

  private UpdateJob(ConnectionString login, int accounts, int rows, long intervalNanos) {
    this.url = login.toJdbcUrl() + "&socketTimeout=30";
    this.accounts = accounts;
    this.rows = rows;
    this.intervalNanos = intervalNanos;
  }

  /**
   * @param rows how many each transaction changes
   * @param rate transactions a second of all clients together. They do not make up for a delay
   */
  public static UpdateJob start(
      ConnectionString login, int accounts, int clients, int rows, int rate) {
    UpdateJob job = new UpdateJob(login, accounts, rows, TimeUnit.SECONDS.toNanos(clients) / rate);
    for (int i = 0; i < clients; i++) {
      Thread.ofPlatform().name("job-" + i).daemon().start(job::keepUpdating);
    }
    return job;
  }

  public long countCommits() {
    return commits.get();
  }

  private void keepUpdating() {
    LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(intervalNanos));
    while (isRunning) {
      try (Connection connection = DriverManager.getConnection(url);
          PreparedStatement update =
              connection.prepareStatement(
                  "update pgbench_accounts set abalance = abalance + 1 where aid > ? and aid <= ? and aid % 2 = 0")) {
        while (isRunning) {
          long next = System.nanoTime() + intervalNanos;
          int first = ThreadLocalRandom.current().nextInt(accounts - 2 * rows);
          update.setInt(1, first);
          update.setInt(2, first + 2 * rows);
          update.executeUpdate();
          commits.incrementAndGet();
          LockSupport.parkNanos(next - System.nanoTime());
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(BACKOFF.toNanos());
      }
    }
  }

  @Override
  public void close() {
    isRunning = false;
  }
}
