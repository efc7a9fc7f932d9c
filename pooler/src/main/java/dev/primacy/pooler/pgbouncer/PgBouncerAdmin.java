package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.Deadline;
import dev.primacy.pooler.ControlSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The adapter's session on PgBouncer's console. It stays open, because each login is logged. */
final class PgBouncerAdmin {

  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration LOGIN_INTERVAL = Duration.ofMillis(2);
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(3);
  private static final Pattern VERSION = Pattern.compile("PgBouncer (\\d+)\\.(\\d+)");

  /** What only some versions of PgBouncer have. */
  enum Feature {
    SHOW_STATE(19),
    KILL_CLIENT(24),
    RELOAD_KEEPS_CONNECTIONS(24);

    private final int minorVersion;

    Feature(int minorVersion) {
      this.minorVersion = minorVersion;
    }

    String describeFirstVersion() {
      return "1." + minorVersion;
    }
  }

  private record Session(PgBouncerConsole console, String version, String mainFile) {}

  private final Path socket;
  private @Nullable Session session;

  PgBouncerAdmin(Path socket) {
    this.socket = socket;
  }

  Path socket() {
    return socket;
  }

  boolean isConnected() {
    return session != null;
  }

  /** Whether PgBouncer runs, even if it answers no command. */
  boolean acceptsConnections() {
    try (ControlSocket _ = ControlSocket.open(socket, COMMAND_TIMEOUT)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  boolean has(Feature feature) throws IOException {
    Matcher version = VERSION.matcher(readVersion());
    return version.find()
        && (!version.group(1).equals("1")
            || Integer.parseInt(version.group(2)) >= feature.minorVersion);
  }

  /** Returns a text such as {@code PgBouncer 1.24.1}. */
  String readVersion() throws IOException {
    return openSession().version();
  }

  /** Returns the path of pgbouncer.ini. */
  String readMainFile() throws IOException {
    return openSession().mainFile();
  }

  List<PgBouncerDatabase> listDatabases() throws IOException {
    return run("SHOW DATABASES").stream()
        .map(row -> PgBouncerDatabase.of(row.getOrDefault("name", ""), row))
        .filter(database -> !database.name().equals("pgbouncer")) // the console
        .toList();
  }

  /** Returns the server connections of these databases. */
  List<PgBouncerServer> listServers(List<PgBouncerDatabase> databases) throws IOException {
    List<Map<String, String>> sessionPools =
        listPools(databases).stream()
            .filter(pool -> "session".equals(pool.get("pool_mode")))
            .toList();
    return select("SHOW SERVERS", PgBouncerDatabase.matchRowsOf(databases)).stream()
        .map(row -> PgBouncerServer.of(row, sessionPools))
        .toList();
  }

  List<Map<String, String>> listPools(List<PgBouncerDatabase> databases) throws IOException {
    return select("SHOW POOLS", PgBouncerDatabase.matchRowsOf(databases));
  }

  /**
   * Returns whether a moment without a login to a server has come in time. A pool whose login is
   * aborted refuses each new request until its next login has succeeded.
   */
  boolean awaitLogins(List<PgBouncerDatabase> databases) throws IOException {
    return Deadline.after(LOGIN_TIMEOUT)
        .await(LOGIN_INTERVAL, () -> PgBouncerInspector.sum(listPools(databases), "sv_login") == 0);
  }

  /**
   * Pauses databases, and does not wait for their transactions. PAUSE answers only when those have
   * ended, so it gets a session of its own, in which the next command shows that it was read.
   */
  void beginPause(List<PgBouncerDatabase> databases) throws IOException {
    try (PgBouncerConsole console = PgBouncerConsole.open(socket, COMMAND_TIMEOUT)) {
      for (PgBouncerDatabase database : databases) {
        console.send(database.formatCommand("PAUSE"));
        List<Map<String, String>> rows = console.run("SHOW VERSION");
        while (rows.isEmpty()) {
          rows = console.readAnswer();
        }
      }
    }
  }

  Map<String, String> readSettings() throws IOException {
    return toValues(run("SHOW CONFIG"));
  }

  /** Changes a setting until the next reload. */
  void set(String key, Object value) throws IOException {
    run(formatSet(key, value));
  }

  static String formatSet(String key, Object value) {
    return "SET %s = '%s'".formatted(key, value);
  }

  /** Converts the rows of a command that shows keys and values. */
  static Map<String, String> toValues(List<Map<String, String>> rows) {
    Map<String, String> values = new TreeMap<>();
    rows.forEach(row -> values.put(row.getOrDefault("key", ""), row.getOrDefault("value", "")));
    return values;
  }

  List<Map<String, String>> run(String command) throws IOException {
    return select(command, _ -> true);
  }

  /** Runs a command, and keeps only some rows, because there may be one for each client. */
  List<Map<String, String>> select(String command, Predicate<Map<String, String>> which)
      throws IOException {
    return select(List.of(command), which);
  }

  /** Sends a few commands without waiting in between, and returns rows of the last one. */
  List<Map<String, String>> select(List<String> commands, Predicate<Map<String, String>> which)
      throws IOException {
    PgBouncerConsole console = openSession().console();
    try {
      for (String command : commands) {
        console.send(command);
      }
      for (int answered = 1; answered < commands.size(); answered++) {
        console.readAnswer();
      }
      return console.readAnswer(which);
    } catch (IOException e) {
      session = null;
      console.close();
      throw e;
    }
  }

  private Session openSession() throws IOException {
    Session open = session;
    if (open == null) {
      PgBouncerConsole console = PgBouncerConsole.open(socket, COMMAND_TIMEOUT);
      try {
        open =
            new Session(
                console,
                console.run("SHOW VERSION").getFirst().getOrDefault("version", ""),
                toValues(console.run("SHOW CONFIG")).getOrDefault("conffile", "pgbouncer.ini"));
      } catch (IOException e) {
        console.close();
        throw e;
      }
      session = open;
    }
    return open;
  }
}
