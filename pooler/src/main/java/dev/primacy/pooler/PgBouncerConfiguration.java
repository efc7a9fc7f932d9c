package dev.primacy.pooler;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells from which file PgBouncer takes each database. PgBouncer's console does not show that, so a
 * missing {@code %include} would otherwise be noticed only after the primary has changed.
 */
final class PgBouncerConfiguration {

  private static final String INCLUDE = "%include";
  // PgBouncer's own limit.
  private static final int DEEPEST_INCLUDE = 10;

  private record Line(Path file, int number) {}

  private final String main;
  // As in PgBouncer, the last line of a database counts.
  private final Map<String, Line> databases = new HashMap<>();
  private Optional<Line> missingInclude = Optional.empty();
  private boolean isInDatabases;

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
    if (!file.isAbsolute() || depth > DEEPEST_INCLUDE) {
      throw new IOException("cannot follow " + file); // PgBouncer's working directory is unknown
    }
    List<String> lines =
        new String(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.startsWith(INCLUDE)) {
        Path included = Path.of(line.substring(INCLUDE.length()).strip());
        if (included.isAbsolute() && Files.notExists(included)) {
          missingInclude = Optional.of(new Line(file, i + 1));
        } else {
          readFile(included, depth + 1);
        }
      } else if (line.startsWith("[")) {
        isInDatabases = line.startsWith("[databases]");
      } else if (isInDatabases && line.contains("=")) {
        String name = line.substring(0, line.indexOf('=')).strip().replace("\"", "");
        databases.put(name, new Line(file, i + 1));
      }
    }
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
      if (!line.file().toRealPath().equals(file.toRealPath())) {
        throw new IOException(
            "PgBouncer takes %s from %s:%d; remove that line, and make sure that [databases] has: %s"
                .formatted(name, line.file(), line.number(), include));
      }
    }
  }
}
