package dev.primacy.pooler.pgbouncer;

import dev.primacy.core.id.Address;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The lines of PgBouncer's section {@code [databases]} that lead to one cluster. The adapter owns
 * {@code host} and {@code port} of each line and the start of its {@code connect_query}, and the
 * operator everything else.
 */
record PgBouncerDatabasesFile(Path file) {

  private static final Pattern COMMENT = Pattern.compile("\\s*([;#].*)?");
  private static final Pattern SETTING =
      Pattern.compile("(\\w+)\\s*=\\s*('(?:[^']|'')*+'|[^\\s']++)\\s*");
  private static final Pattern DATABASE =
      Pattern.compile("\\s*([\\w.-]+|\\*)\\s*=\\s*((?:" + SETTING + ")*+)");

  private static final String QUERY = "connect_query";

  /**
   * The start of a line's query. The wrong kind of server ends the connection before PgBouncer
   * gives it to a client, even while the adapter is away. None needs a privilege.
   */
  enum Guard {
    WRITER("set exit_on_error=on; set transaction read write; reset exit_on_error;"),
    /** The function fails on a primary. */
    STANDBY_READER(
        "set exit_on_error=on; select pg_catalog.pg_is_wal_replay_paused(); reset exit_on_error; "
            + Guard.READ_ONLY),
    READER(Guard.READ_ONLY),
    NONE("");

    // Without the commit, an error in the operator's own query would undo the setting.
    private static final String READ_ONLY = "begin; set default_transaction_read_only=on; commit;";

    private final String query;

    Guard(String query) {
      this.query = query;
    }
  }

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
    return readLines().stream()
        .allMatch(line -> line.equals(rewriteLine(line, all -> withAddress(all, primary))));
  }

  /** Makes all lines lead to the primary, and to no standby. Returns whether the file changed. */
  boolean pointTo(Address primary) throws IOException {
    return pointTo(primary, Guard.WRITER);
  }

  boolean pointTo(Address server, Guard guard) throws IOException {
    return rewrite(settings -> withGuard(withAddress(settings, server), guard));
  }

  /** Removes the guard against standbys. Returns whether the file changed. */
  boolean admitStandby() throws IOException {
    return rewrite(settings -> withGuard(settings, Guard.NONE));
  }

  /** PgBouncer never sees half a file. */
  private boolean rewrite(UnaryOperator<Map<String, String>> change) throws IOException {
    List<String> before = readLines();
    List<String> after = before.stream().map(line -> rewriteLine(line, change)).toList();
    if (after.equals(before)) {
      return false;
    }
    DurableFiles.write(
        file.toRealPath(), String.join("\n", after) + "\n", Files.getPosixFilePermissions(file));
    return true;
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

  /**
   * @param change gets the line's settings in their order, with their quotes
   */
  private static String rewriteLine(String line, UnaryOperator<Map<String, String>> change) {
    Matcher database = DATABASE.matcher(line);
    if (!database.matches()) {
      return line;
    }
    Map<String, String> settings = new LinkedHashMap<>();
    SETTING.matcher(database.group(2)).results().forEach(s -> settings.put(s.group(1), s.group(2)));
    return change.apply(settings).entrySet().stream()
        .map(setting -> " " + setting.getKey() + "=" + setting.getValue())
        .collect(Collectors.joining("", database.group(1) + " =", ""));
  }

  private static Map<String, String> withAddress(Map<String, String> settings, Address primary) {
    Map<String, String> changed = new LinkedHashMap<>();
    changed.put("host", primary.host());
    changed.put("port", Integer.toString(primary.port()));
    settings.forEach(changed::putIfAbsent);
    return changed;
  }

  private static Map<String, String> withGuard(Map<String, String> settings, Guard guard) {
    String own = settings.getOrDefault(QUERY, "").replaceAll("^'(.*)'$", "$1");
    for (Guard former : Guard.values()) {
      own = own.replace(former.query, "");
    }
    String query = (guard.query + " " + own.strip()).strip();
    Map<String, String> changed = new LinkedHashMap<>(settings);
    changed.compute(QUERY, (_, _) -> query.isEmpty() ? null : "'" + query + "'");
    return changed;
  }
}
