package dev.primacy.pooler.pgbouncer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tells from which file PgBouncer takes each database. PgBouncer's console does not show that, so a
 * missing {@code %include} would otherwise be noticed only after the primary has changed.
 */
final class PgBouncerConfiguration {

  private static final String INCLUDE = "%include";
  // PgBouncer's own limit.
  private static final int MAX_INCLUDE_DEPTH = 10;

  private static final String READ_ONLY =
      "(?i).*default_transaction_read_only\\s*(=|to)\\s*(on|true).*";

  private record Line(Path file, int number, String value) {
    /** Omits the value, which may contain a password. */
    @Override
    public String toString() {
      return file + ":" + number;
    }
  }

  private final String main;
  // As in PgBouncer, the last line of a database counts.
  private final Map<String, Line> databases = new HashMap<>();
  private final Map<String, Line> settings = new HashMap<>();
  private final Map<String, Line> users = new HashMap<>();
  private Optional<Line> missingInclude = Optional.empty();
  private String section = "";

  private PgBouncerConfiguration(String main) {
    this.main = main;
  }

  /** Reads pgbouncer.ini and what it includes. Empty if this process cannot read all of it. */
  static Optional<PgBouncerConfiguration> read(String main) {
    PgBouncerConfiguration configuration = new PgBouncerConfiguration(main);
    try {
      configuration.readFile(Path.of(main), 0);
      return Optional.of(configuration);
    } catch (IOException | InvalidPathException _) {
      return Optional.empty();
    }
  }

  private void readFile(Path file, int depth) throws IOException {
    if (!file.isAbsolute() || depth > MAX_INCLUDE_DEPTH) {
      throw new IOException("cannot follow " + file); // PgBouncer's working directory is unknown
    }
    List<String> lines =
        new String(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.startsWith(INCLUDE)) {
        Path included = Path.of(line.substring(INCLUDE.length()).strip());
        if (included.isAbsolute() && Files.notExists(included)) {
          missingInclude = Optional.of(new Line(file, i + 1, ""));
        } else {
          readFile(included, depth + 1);
        }
      } else if (line.startsWith("[")) {
        section = line;
      } else if (line.contains("=") && !line.startsWith(";") && !line.startsWith("#")) {
        String name = line.substring(0, line.indexOf('=')).strip().replace("\"", "");
        Line found = new Line(file, i + 1, line.substring(line.indexOf('=') + 1));
        if (section.startsWith("[databases]")) {
          databases.put(name, found);
        } else if (section.startsWith("[pgbouncer]")) {
          settings.put(name, found);
        } else if (section.startsWith("[users]")) {
          users.put(name, found);
        }
      }
    }
  }

  boolean hasDatabase(String name) {
    return databases.containsKey(name);
  }

  boolean takesFrom(Path file, String name) {
    Line line = databases.get(name);
    try {
      return line != null && line.file().toRealPath().equals(file.toRealPath());
    } catch (IOException _) {
      return false; // a lost file must not keep clients paused
    }
  }

  /** Returns all databases whose line does not say that it is for readers. */
  List<PgBouncerDatabase> listWritableDatabases() {
    List<PgBouncerDatabase> found = new ArrayList<>();
    databases.forEach((name, line) -> {
      Map<String, String> values = PgBouncerDatabasesFile.parseSettings(line.value());
      if (!values.getOrDefault("connect_query", "").matches(READ_ONLY)) {
        found.add(PgBouncerDatabase.of(name, values));
      }
    });
    return found;
  }

  /** Returns a setting's values for users and for the databases of one file, by their places. */
  Map<String, String> findOverrides(String key, Path file) {
    Map<String, String> values = new HashMap<>();
    Stream.concat(
            users.values().stream(),
            databases.keySet().stream().filter(name -> takesFrom(file, name)).map(databases::get))
        .forEach(line ->
            Optional.ofNullable(PgBouncerDatabasesFile.parseSettings(line.value()).get(key))
                .ifPresent(value -> values.put(line.toString(), value)));
    return values;
  }

  String locateDatabase(String name) {
    return Objects.toString(databases.get(name), main);
  }

  String locateSetting(String key) {
    return Objects.toString(settings.get(key), main);
  }

  /**
   * Checks that PgBouncer takes these databases from this file.
   *
   * @throws IOException if it does not; the message says what to change
   */
  void requireFrom(Path file, List<String> names) throws IOException {
    String include = "%s %s".formatted(INCLUDE, file.toAbsolutePath());
    if (missingInclude.isPresent()) {
      throw new IOException(
          "%s:%d includes a file that does not exist; correct it, and make sure that [databases] has: %s"
              .formatted(missingInclude.get().file(), missingInclude.get().number(), include));
    }
    for (String name : names) {
      Line line = databases.get(name);
      if (line == null) {
        throw new IOException("%s lacks this line below [databases]: %s".formatted(main, include));
      }
      if (!takesFrom(file, name)) {
        throw new IOException(
            "PgBouncer takes %s from %s:%d; remove that line, and make sure that [databases] has: %s"
                .formatted(name, line.file(), line.number(), include));
      }
    }
  }
}
