package dev.primacy.pooler.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;

import dev.primacy.core.id.Address;
import dev.primacy.pooler.PoolerHost;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One row of {@code SHOW DATABASES}. */
record PgBouncerDatabase(String name, String host, String port, boolean paused, boolean disabled) {

  /** The name of the line for all databases that have none of their own. */
  static final String WILDCARD = "*";

  // The console takes 63 bytes, with the quotes.
  private static final int MAX_NAME_BYTES = 61;

  static PgBouncerDatabase of(String name, Map<String, String> values) {
    return new PgBouncerDatabase(
        name,
        values.getOrDefault("host", ""),
        values.getOrDefault("port", "5432"),
        "1".equals(values.get("paused")),
        "1".equals(values.get("disabled")));
  }

  /** Selects the rows of a command that belong to one of these databases. */
  static Predicate<Map<String, String>> matchRowsOf(List<PgBouncerDatabase> databases) {
    Set<String> names = databases.stream().map(PgBouncerDatabase::name).collect(toSet());
    return row -> names.contains(row.get("database"));
  }

  boolean pointsTo(Address server) {
    return host.equals(server.host()) && port.equals(Integer.toString(server.port()));
  }

  /** Like {@link #pointsTo}, but also knows other names of the host. It may block. */
  boolean resolvesTo(Address server) {
    return port.equals(Integer.toString(server.port()))
        && Stream.of(host.split(",", -1))
            .anyMatch(each -> PoolerHost.isSameHost(each.strip(), server.host()));
  }

  /** Whether a command can name it. Behind {@code *}, any client can choose a name. */
  boolean isControllable() {
    return name.matches("[^\"\\p{Cc}\\x{FFFD}]+") && name.getBytes(UTF_8).length <= MAX_NAME_BYTES;
  }

  String formatCommand(String verb) {
    return verb + " \"" + name + '"';
  }
}
