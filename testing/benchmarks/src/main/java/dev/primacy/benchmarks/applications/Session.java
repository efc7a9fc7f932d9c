package dev.primacy.benchmarks.applications;

import java.sql.SQLException;
import java.time.Duration;

/** One connection of an application, whichever driver it uses. One thread owns it. */
interface Session extends AutoCloseable {
  /** After this time, the driver sends a cancel request for a statement. */
  Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /** Opens the sessions of one application. */
  @FunctionalInterface
  interface Source {
    Session open(int client) throws SQLException;
  }

  /** Begins a transaction with this statement. */
  void begin(String sql) throws SQLException;

  void commit() throws SQLException;

  @Override
  void close();
}
