package dev.primacy.harness;

import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.operatorclient.ConnectionString;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The playground's writer, with the waits and comparisons that only tests and benchmarks need. */
public final class ChaosWriter extends AcknowledgedWriter {
  private static final Duration LONGEST_COMPARISON = Duration.ofSeconds(60);

  private Duration longestInterval = Duration.ZERO; // guarded by this
  private volatile boolean isConnectionReused = true;

  private ChaosWriter(ConnectionString target, Duration interval, Duration timeout) {
    super(target, interval, timeout);
  }

  /** Creates the table and starts to write, with this time between two rows. */
  public static ChaosWriter start(ConnectionString target, Duration interval) throws SQLException {
    return start(target, interval, CALL_TIMEOUT);
  }

  /** The same, with a time limit for each call. With a long one, a slow server causes no error. */
  public static ChaosWriter start(ConnectionString target, Duration interval, Duration timeout)
      throws SQLException {
    ChaosWriter writer = new ChaosWriter(target, interval, timeout);
    writer.begin();
    return writer;
  }

  /** From now on, each row has 4 kB and a new connection, so that a network must carry both. */
  public void useLargeRowsAndNewConnections() throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      // With plain storage, PostgreSQL does not compress the value.
      statement.execute(
          "alter table acknowledged_writes add filler text default repeat('x', 4096), alter filler set storage plain");
    }
    isConnectionReused = false;
  }

  @Override
  protected boolean isConnectionReused() {
    return isConnectionReused;
  }

  @Override
  protected synchronized void onAcknowledged(Duration sinceLastRow) {
    longestInterval = sinceLastRow.compareTo(longestInterval) > 0 ? sinceLastRow : longestInterval;
    notifyAll();
  }

  /** Returns the longest time between two acknowledgements so far, with or without an error. */
  public synchronized Duration longestPause() {
    return longestInterval;
  }

  /** Waits until the gap with this number (from 0) has ended; empty if that takes too long. */
  public synchronized Optional<Gap> awaitGap(int number, Duration limit) {
    return await(() -> gaps().size() > number, limit)
        ? Optional.of(gaps().get(number))
        : Optional.empty();
  }

  /** Waits until so many more rows are acknowledged; returns false if that takes too long. */
  public synchronized boolean awaitMore(int rows, Duration limit) {
    int before = countAcknowledged();
    return await(() -> countAcknowledged() >= before + rows, limit);
  }

  private synchronized boolean await(BooleanSupplier preferred, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    try {
      while (!preferred.getAsBoolean()) {
        long left = (deadline - System.nanoTime()) / 1_000_000;
        if (left <= 0) {
          return false;
        }
        wait(left);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Compares the acknowledged rows with the table on the current primary. The time limit is longer
   * than for writes, because this server may just have been too slow for the writer.
   *
   * <p>The server that acknowledged the last row is asked first. An old primary that wakes up also
   * calls itself primary for a moment, and lacks the newer rows.
   */
  public Comparison compare() throws SQLException {
    Rows rows = snapshotRows();
    return compare(
        rows.numbers(),
        target.addresses().stream()
            .sorted(
                Comparator.comparing(address -> !rows.lastServer().equals(Optional.of(address))))
            .toList(),
        LONGEST_COMPARISON);
  }
}
