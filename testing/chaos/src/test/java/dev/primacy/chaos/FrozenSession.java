package dev.primacy.chaos;

import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** A session on the primary whose process is frozen. A clean stop waits until it is closed. */
final class FrozenSession implements AutoCloseable {
  private final Connection connection;
  private final FrozenProcesses backend;

  FrozenSession(ChaosWriter writer) throws SQLException {
    connection = writer.connect();
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select pg_backend_pid()")) {
      row.next();
      backend = FrozenProcesses.of(List.of(ProcessHandle.of(row.getLong(1)).orElseThrow()));
    }
  }

  @Override
  public void close() throws SQLException {
    backend.close();
    connection.close();
  }
}
