package dev.primacy.pooler;

import dev.primacy.core.id.Address;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The lines of PgBouncer's section {@code [databases]} that lead to one cluster. The adapter owns
 * {@code host} and {@code port} of each line, and the operator everything else.
 */
record PgBouncerDatabasesFile(Path file) {

  private static final Pattern COMMENT = Pattern.compile("\\s*([;#].*)?");
  private static final Pattern SETTING =
      Pattern.compile("(\\w+)\\s*=\\s*('(?:[^']|'')*+'|[^\\s']++)\\s*");
  private static final Pattern DATABASE =
      Pattern.compile("\\s*([\\w.-]+|\\*)\\s*=\\s*((?:" + SETTING + ")*+)");

  /** Returns the names under which clients ask for the databases, perhaps with {@code *}. */
  List<String> readDatabaseNames() throws IOException {
    List<String> lines = readLines();
    List<String> names = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      Matcher database = DATABASE.matcher(lines.get(i));
      if (database.matches()) {
        names.add(database.group(1));
      } else if (!COMMENT.matcher(lines.get(i)).matches()) {
        // The line may contain a password, so the message does not repeat it.
        throw new IOException(
            "%s:%d: write one database by its name or as *, such as: shop = dbname=shop; all else belongs in pgbouncer.ini"
                .formatted(file, i + 1));
      }
    }
    return names;
  }

  /** Parses what follows the name in a database's line. */
  static Map<String, String> parseSettings(String text) {
    Map<String, String> settings = new TreeMap<>();
    SETTING
        .matcher(text)
        .results()
        .forEach(setting -> settings.put(setting.group(1), setting.group(2).replace("'", "")));
    return settings;
  }

  boolean pointsTo(Address primary) throws IOException {
    return readLines().stream().allMatch(line -> line.equals(rewriteLine(line, primary)));
  }

  /** Makes all lines lead to the primary. PgBouncer never sees half a file. */
  void pointTo(Address primary) throws IOException {
    List<String> before = readLines();
    List<String> after = before.stream().map(line -> rewriteLine(line, primary)).toList();
    if (!after.equals(before)) {
      DurableFiles.write(
          file.toRealPath(), String.join("\n", after) + "\n", Files.getPosixFilePermissions(file));
    }
  }

  private List<String> readLines() throws IOException {
    if (!Files.isReadable(file) || !Files.isWritable(directory())) {
      throw new IOException(file + " must exist, in a directory to which this user may write");
    }
    return Files.readAllLines(file);
  }

  private Path directory() throws IOException {
    return file.toRealPath().resolveSibling(".");
  }

  private static String rewriteLine(String line, Address primary) {
    Matcher database = DATABASE.matcher(line);
    if (!database.matches()) {
      return line;
    }
    return "%s = host=%s port=%s".formatted(database.group(1), primary.host(), primary.port())
        + SETTING
            .matcher(database.group(2))
            .results()
            .filter(setting -> !Set.of("host", "port").contains(setting.group(1)))
            .map(setting -> " " + setting.group().strip())
            .collect(Collectors.joining());
  }
}
