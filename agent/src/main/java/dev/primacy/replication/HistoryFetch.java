package dev.primacy.replication;

import dev.primacy.core.cluster.Address;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.TextWithAnyBytes;
import dev.primacy.postgres.HistoryFiles;
import dev.primacy.postgres.HostOwnedFiles;
import dev.primacy.postgres.LocalServerSettings;
import dev.primacy.postgres.SessionOptions;
import dev.primacy.postgres.TwinTimelines;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;

/**
 * Fetches the timeline history files of another node. A base backup contains only the newest one,
 * but a standby that follows this node later requests all of them.
 */
final class HistoryFetch {

  private static final String UNDEFINED_FILE = "58P01";

  private final LocalServerSettings config;
  private final Address source;

  HistoryFetch(LocalServerSettings config, Address source) {
    this.config = config;
    this.source = source;
  }

  void into(HistoryFiles copy) throws SQLException, IOException {
    int own = copy.newestNumber();
    if (own == 1) {
      return;
    }
    try (Connection connection = connect(config, source);
        Statement statement = connection.createStatement()) {
      for (int timeline = 2; timeline <= own; timeline++) {
        if (!copy.exists(timeline)) {
          Optional<String> text = fetch(statement, timeline);
          if (text.isPresent()) {
            DurableFiles.write(copy.file(timeline), text.get());
          }
        }
      }
    }
  }

  /** Returns the first timeline from {@code first} on of which the source has a twin. */
  OptionalInt twin(HistoryFiles own, int first) throws SQLException, IOException {
    int newest = own.newestNumber();
    try (Connection connection = connect(config, source);
        Statement statement = connection.createStatement()) {
      for (int timeline = Math.max(2, first); timeline <= newest; timeline++) {
        if (new TwinTimelines(own).isTwin(timeline, fetch(statement, timeline).orElse(""))) {
          return OptionalInt.of(timeline);
        }
      }
    }
    return OptionalInt.empty();
  }

  private static Optional<String> fetch(Statement statement, int timeline) throws SQLException {
    try (ResultSet file = statement.executeQuery("TIMELINE_HISTORY " + timeline)) {
      return file.next()
          ? Optional.of(TextWithAnyBytes.decode(file.getBytes(2)))
          : Optional.empty();
    } catch (SQLException e) {
      // The source has no file for this number, so its history does not contain it.
      if (!UNDEFINED_FILE.equals(e.getSQLState())) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Opens a replication connection, as a WAL receiver does. */
  static Connection connect(LocalServerSettings config, Address source)
      throws SQLException, IOException {
    Properties properties = new Properties();
    properties.setProperty("user", config.replication().user());
    properties.setProperty(
        "password", HostOwnedFiles.password(config.replication().passwordFile()));
    properties.setProperty("ApplicationName", "primacy");
    properties.setProperty("replication", "true");
    properties.setProperty("preferQueryMode", "simple");
    properties.setProperty("assumeMinServerVersion", "13");
    properties.setProperty("connectTimeout", "5");
    properties.setProperty("socketTimeout", "10");
    properties.setProperty("options", SessionOptions.forReplicationRole(config));
    return DriverManager.getConnection("jdbc:postgresql://" + source + "/", properties);
  }
}
