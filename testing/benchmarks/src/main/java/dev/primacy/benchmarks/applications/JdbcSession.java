package dev.primacy.benchmarks.applications;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** A session of the JDBC driver, whose commits have no query timeout. */
record JdbcSession(Connection connection) implements Session {
  @Override
  public void begin(String sql) throws SQLException {
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      statement.setQueryTimeout((int) QUERY_TIMEOUT.toSeconds());
      statement.execute(sql);
    }
  }

  @Override
  public void commit() throws SQLException {
    connection.commit();
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException _) {
      // The connection is broken, and its error has been counted.
    }
  }
}
