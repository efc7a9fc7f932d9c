package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.Address;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.ConnectionString;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Tries to write on every node all the time. Histories do not merge, so if two servers acknowledge
 * at the same time, the rows of one are missing at the end.
 */
final class WritersOnAllNodes implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(10);
  private static final Duration AFTER_REFUSAL = Duration.ofMillis(100);
  private static final String READ_ONLY = "25006";

  private final ConnectionString login;
  private final AtomicInteger next = new AtomicInteger();
  private volatile boolean isRunning = true;

  // Guarded by this.
  private final Set<String> acknowledged = new HashSet<>();
  private long lastAt = System.nanoTime();
  private long longestPause;

  WritersOnAllNodes(ConnectionString login, NodePostgres primary) {
    this.login = login;
    primary.executeSql(
        "create table site_writes (id integer primary key, filler text); grant insert on site_writes to public");
    login.addresses().forEach(node -> Thread.ofPlatform().daemon().start(() -> writeOn(node)));
  }

  private void writeOn(Address node) {
    while (isRunning) {
      try (Connection connection =
              DriverManager.getConnection(
                  "jdbc:postgresql://%s/postgres?socketTimeout=20".formatted(node),
                  login.user(),
                  login.password());
          Statement statement = connection.createStatement()) {
        while (isRunning) {
          LockSupport.parkNanos((insert(statement) ? INTERVAL : AFTER_REFUSAL).toNanos());
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(AFTER_REFUSAL.toNanos());
      }
    }
  }

  private boolean insert(Statement statement) throws SQLException {
    int id = next.incrementAndGet();
    try {
      statement.execute("insert into site_writes values (%d, repeat('x', 1500))".formatted(id));
    } catch (SQLException e) {
      if (READ_ONLY.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
    if (statement.getWarnings() == null) {
      onAcknowledged(id);
    }
    return true;
  }

  private synchronized void onAcknowledged(int id) {
    acknowledged.add(Integer.toString(id));
    longestPause = Math.max(longestPause, System.nanoTime() - lastAt);
    lastAt = System.nanoTime();
  }

  synchronized Set<String> copyAcknowledged() {
    return new HashSet<>(acknowledged);
  }

  /** Returns the longest time between two acknowledgements since the last call. */
  synchronized Duration takeLongestPause() {
    Duration pause = Duration.ofNanos(longestPause);
    longestPause = 0;
    return pause;
  }

  /** Waits for further rows, and then looks for all. */
  void requireAllRowsOn(NodePostgres primary) {
    int before = copyAcknowledged().size();
    await().atMost(RealCluster.SOON).until(() -> copyAcknowledged().size() > before + 10);
    Set<String> lost = copyAcknowledged();
    primary.executeSql("select id from site_writes").lines().forEach(lost::remove);
    assertThat(lost).as("lost rows").isEmpty();
  }

  @Override
  public void close() {
    isRunning = false;
  }
}
