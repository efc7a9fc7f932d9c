package dev.primacy.agent.adoption;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The settings of a running server: in force, in its files, and on its command line. */
final class ExistingSettings {
  private static final Pattern OPTION =
      Pattern.compile("\"(?:-c\" \"|-c ?|--)([\\w.-]+)=(.*?)\"(?= \"|\\s*$)");
  private static final Pattern AMOUNT = Pattern.compile("(-?[0-9]*\\.?[0-9]*)\\s*([a-zA-Z]*)");
  private static final Map<String, Double> SIZES =
      Map.of("B", 1.0, "kB", 0x1p10, "MB", 0x1p20, "GB", 0x1p30, "TB", 0x1p40);
  private static final Map<String, Double> TIMES =
      Map.of("us", 0.001, "ms", 1.0, "s", 1e3, "min", 6e4, "h", 36e5, "d", 864e5);

  /** A row of {@code pg_file_settings}. */
  record Line(String name, String value, String file, int number, String error) {
    String formatLocation() {
      return file + ":" + number;
    }

    boolean isWrittenByPrimacy() {
      return file.endsWith("/" + AgentFile.SETTINGS.path());
    }

    boolean isAlterSystem() {
      return file.endsWith("/postgresql.auto.conf");
    }
  }

  /** A row of {@code pg_settings}. */
  record Loaded(
      String name,
      String value,
      String byDefault,
      String unit,
      String type,
      String source,
      String file,
      boolean needsRestart,
      boolean pending) {
    /** Whether the agent's session has a value of its own, which hides the server's. */
    boolean isHidden() {
      return source.matches("client|session|global|database|user|database user");
    }
  }

  final List<Line> lines;
  final SortedMap<String, Line> written = new TreeMap<>();
  final SortedMap<String, Loaded> loaded = new TreeMap<>();
  final SortedMap<String, String> commandLine = new TreeMap<>();

  ExistingSettings(SuperuserSession session, Path dataDir) throws SQLException, IOException {
    // Reading this view marks the settings that wait for a restart, so it comes first.
    lines =
        session.query(
            """
            select coalesce(lower(name), ''), coalesce(setting, ''), coalesce(sourcefile, ''), sourceline, coalesce(error, '')
            from pg_file_settings order by seqno
            """,
            row ->
                new Line(
                    row.getString(1),
                    row.getString(2),
                    row.getString(3),
                    row.getInt(4),
                    row.getString(5)));
    lines.forEach(line -> written.put(line.name(), line));
    // SHOW describes the session for TCP settings, and hides an unused archive_command.
    session
        .query(
            """
            select lower(name), coalesce(case when name ~ '^tcp_|^archive_command' then reset_val else current_setting(name) end, ''),
              coalesce(boot_val, ''), coalesce(unit, ''), vartype, source, coalesce(sourcefile, ''), context = 'postmaster', pending_restart
            from pg_settings where context <> 'internal'
            """,
            row ->
                new Loaded(
                    row.getString(1),
                    row.getString(2),
                    row.getString(3),
                    row.getString(4),
                    row.getString(5),
                    row.getString(6),
                    row.getString(7),
                    row.getBoolean(8),
                    row.getBoolean(9)))
        .forEach(setting -> loaded.put(setting.name(), setting));
    OPTION
        .matcher(DurableFiles.read(dataDir.resolve("postmaster.opts")).orElse(""))
        .results()
        .forEach(option ->
            commandLine.put(
                option.group(1).replace('-', '_').toLowerCase(Locale.ROOT), option.group(2)));
    loaded.values().stream()
        .filter(setting -> setting.source().equals("command line"))
        .forEach(setting -> commandLine.put(setting.name(), setting.value()));
  }

  /** Returns the server's value; an empty text for a setting that this version lacks. */
  String getValue(String name) {
    Loaded setting = loaded.get(name);
    return setting != null && !setting.isHidden()
        ? setting.value()
        : commandLine.getOrDefault(
            name,
            findEffectiveLine(name)
                .map(Line::value)
                .orElse(setting == null ? "" : setting.byDefault()));
  }

  int getInt(String name) {
    return Integer.parseInt(getValue(name));
  }

  /** Returns the line of the configuration files that takes effect for this setting. */
  Optional<Line> findEffectiveLine(String name) {
    return Optional.ofNullable(written.get(name));
  }

  boolean needsRestart(String name) {
    Loaded setting = loaded.get(name);
    return commandLine.containsKey(name) || (setting != null && setting.needsRestart());
  }

  /** Whether the server has this value, in any spelling. */
  boolean hasValue(String name, String wanted) {
    return normalize(name, getValue(name)).equals(normalize(name, wanted));
  }

  /** Returns one spelling for values that mean the same. A number is in the setting's unit. */
  String normalize(String name, String value) {
    Loaded setting = loaded.get(name);
    if (setting == null || setting.type().equals("string")) {
      return value.replaceAll("\\s*,\\s*", ",").replaceFirst("/+$", "");
    }
    if (setting.type().matches("integer|real") && value.matches("-?\\d*\\.?\\d+\\s*[a-zA-Z]*")) {
      double number =
          parseAmount(value) / (value.matches(".*\\d") ? 1 : parseAmount(setting.unit()));
      return setting.type().equals("real")
          ? Double.toString(number)
          : Long.toString((long) Math.rint(number));
    }
    String word = value.toLowerCase(Locale.ROOT);
    return switch (word) {
      case "true", "t", "yes", "y", "1" -> "on";
      case "false", "f", "no", "n", "0" -> "off";
      case "hot_standby", "archive" -> "replica";
      default -> word;
    };
  }

  private static double parseAmount(String text) {
    Matcher parts = AMOUNT.matcher(text);
    if (!parts.matches()) {
      return 1;
    }
    return (parts.group(1).isEmpty() ? 1 : Double.parseDouble(parts.group(1)))
        * SIZES.getOrDefault(parts.group(2), TIMES.getOrDefault(parts.group(2), 1.0));
  }

  /** Names a setting with its old and its new value, unless these may hold a secret. */
  String describeChange(String name, String wanted) {
    return "%s from %s to %s"
        .formatted(name, redactSecret(name, getValue(name)), redactSecret(name, wanted));
  }

  static String redactSecret(String name, String value) {
    return !value.isEmpty()
            && name.matches(".*(_command|conninfo|\\..*(pass|secret|key|token|dsn|url).*)")
        ? "(not shown)"
        : "'" + value + "'";
  }
}
