package dev.primacy.benchmarks.load;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads {@code pg_settings} under each tool, so that the report can show what differs. */
final class ServerSettings {
  // Paths and addresses differ between any two clusters, and primary_conninfo may have a password.
  private static final String QUERY =
      """
      select name, current_setting(name) from pg_settings
      where category <> 'File Locations' and name not in ('primary_conninfo', 'listen_addresses', 'unix_socket_directories')
      """;

  private ServerSettings() {}

  /** A setting has two values if the standby's differs from the primary's. */
  static SortedMap<String, String> read(BenchHost primary, BenchHost standby) throws SQLException {
    SortedMap<String, String> settings = new TreeMap<>();
    for (BenchHost host : List.of(primary, standby)) {
      try (Connection connection = host.connect();
          Statement statement = connection.createStatement();
          ResultSet rows = statement.executeQuery(QUERY)) {
        while (rows.next()) {
          String value = rows.getString(2);
          settings.merge(
              rows.getString(1),
              value.isEmpty() ? "empty" : "`" + value + "`",
              (first, second) -> first.equals(second) ? first : first + "; standby: " + second);
        }
      }
    }
    return settings;
  }

  /** Returns a section of the report; empty unless there are tools to compare. */
  static String formatDifferences(Map<String, Map<String, String>> byTool) {
    if (byTool.size() < 2) {
      return "";
    }
    List<String> names =
        byTool.values().stream().flatMap(all -> all.keySet().stream()).distinct().sorted().toList();
    StringBuilder rows = new StringBuilder();
    for (String name : names) {
      List<String> values =
          byTool.values().stream().map(all -> all.getOrDefault(name, "absent")).toList();
      if (values.stream().distinct().count() > 1) {
        rows.append(
            values.stream().collect(Collectors.joining(" | ", "| `" + name + "` | ", " |\n")));
      }
    }
    return """

    ## PostgreSQL's settings

    The run compared %d rows of `pg_settings`, on the primary and on a standby. Paths and addresses are left out. These differ:

    | setting | %s |
    | --- |%s
    %s\
    """
        .formatted(
            names.size(),
            String.join(" | ", byTool.keySet()),
            " --- |".repeat(byTool.size()),
            rows);
  }
}
