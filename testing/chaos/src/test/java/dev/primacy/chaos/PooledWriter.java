package dev.primacy.chaos;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * An application that takes a connection from HikariCP for each write, and knows nothing of
 * failovers.
 */
final class PooledWriter implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(10);

  private final HikariDataSource pool;
  private volatile String lastHost = ""; // that has acknowledged a write

  PooledWriter(DataSource source) {
    this(buildSmallPool(source));
  }

  PooledWriter(HikariConfig config) {
    pool = new HikariDataSource(config);
    Thread.ofPlatform().name("pooled-writer").daemon().start(this::run);
  }

  private static HikariConfig buildSmallPool(DataSource source) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(source);
    config.setMaximumPoolSize(2);
    config.setValidationTimeout(1000);
    return config;
  }

  private void run() {
    while (!pool.isClosed()) {
      try (Connection connection = pool.getConnection();
          Statement statement = connection.createStatement();
          ResultSet row =
              statement.executeQuery(
                  "select host(inet_server_addr()), pg_logical_emit_message(true, 'test', '')")) {
        if (row.next()) {
          lastHost = row.getString(1);
        }
      } catch (SQLException e) {
        // It tries again.
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /** Waits until a write is acknowledged by such a host. */
  void awaitWrite(Predicate<String> host, Duration limit) {
    await("the application writes again").atMost(limit).until(() -> host.test(lastHost));
  }

  @Override
  public void close() {
    pool.close();
  }
}
