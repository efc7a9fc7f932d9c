package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_PREVENTS_START;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads {@code postgresql.conf}, the files that it includes, and {@code postgresql.auto.conf}.
 * PostgreSQL tells the file and line of a setting only while it runs. Files that cannot be read are
 * left out: the server names them when it starts.
 */
public final class ConfigurationFiles {

  private static final int MAX_INCLUDE_DEPTH = 10; // as in PostgreSQL
  private static final String DATA_DIRECTORY = "data_directory";

  private final LocalServerSettings config;
  private final Path directory;
  private final List<Line> lines = new ArrayList<>();
  private final List<Path> included = new ArrayList<>();
  private final Set<Path> beingRead = new TreeSet<>();

  private record Line(String name, String value, String place) {}

  /**
   * @param directory the data directory, or a copy that will take its place
   */
  ConfigurationFiles(LocalServerSettings config, Path directory) {
    this(config, directory, config.isConfigFileInDataDir());
  }

  ConfigurationFiles(LocalServerSettings config, Path directory, boolean hasMainFile) {
    this.config = config;
    this.directory = directory;
    read(hasMainFile ? config.dataDir().resolve("postgresql.conf") : config.configFile(), 0);
    read(config.directory().autoConfFile(), 0);
  }

  /** Returns the lines with which the server would use other files, or be lost to its agent. */
  public static List<ServerFinding> findObstacles(LocalServerSettings config) {
    ConfigurationFiles files = new ConfigurationFiles(config, config.dataDir());
    Map<String, Line> last = new HashMap<>();
    files.lines.forEach(line -> last.put(line.name(), line));
    // PostgreSQL chooses the data directory before it has read all files, so each such line counts.
    return files.lines.stream()
        .filter(line -> line.name().equals(DATA_DIRECTORY) || line.equals(last.get(line.name())))
        .flatMap(line ->
            files
                .findRequiredValue(line)
                .map(needed ->
                    ServerFinding.newBuilder()
                        .setKind(SERVER_FINDING_KIND_PREVENTS_START)
                        .setName(line.name())
                        .setValue(line.value())
                        .setOther(needed)
                        .setCause(line.place())
                        .build())
                .stream())
        .distinct()
        .toList();
  }

  /** Returns all settings as the text of one file, as they will be once a copy is in place. */
  public static String mergeIntoOneFile(LocalServerSettings config, Path copy) {
    SortedMap<String, String> values = new TreeMap<>();
    new ConfigurationFiles(config, copy)
        .lines.forEach(line -> values.put(line.name(), line.value()));
    return HostOwnedFiles.formatSettings(values);
  }

  /** Describes the lines that name another data directory. Also works on a node without data. */
  public static List<String> findOtherDataDirectories(LocalServerSettings config) {
    return findObstacles(config).stream()
        .filter(line -> line.getName().equals(DATA_DIRECTORY))
        .map(ConfigurationFiles::describe)
        .toList();
  }

  public static String describe(ServerFinding obstacle) {
    return "%s sets %s to '%s', but this node needs '%s'; PostgreSQL is not started until you remove that line"
        .formatted(
            obstacle.getCause(), obstacle.getName(), obstacle.getValue(), obstacle.getOther());
  }

  private Optional<String> findRequiredValue(Line line) {
    String value = line.value();
    Path sockets = config.admin().socketDir();
    int port = config.listen().port();
    return switch (line.name()) {
      case DATA_DIRECTORY -> requireUnless(isSame(value, config.dataDir()), config.dataDir());
      case "hba_file" -> requireUnless(isSame(value, config.hbaFile()), config.hbaFile());
      case "unix_socket_directories" ->
          requireUnless(
              Stream.of(value.replace("\"", "").split(","))
                  .anyMatch(one -> isSame(one.strip(), sockets)),
              sockets);
      case "port" -> requireUnless(value.strip().equals(Integer.toString(port)), port);
      case "hot_standby" -> requireUnless(value.matches("(?i)on|1|[ty].*"), "on");
      case "wal_level" -> requireUnless(!value.equalsIgnoreCase("minimal"), "replica");
      default -> Optional.empty();
    };
  }

  private static Optional<String> requireUnless(boolean isRight, Object needed) {
    return isRight ? Optional.empty() : Optional.of(needed.toString());
  }

  private boolean isSame(String value, Path path) {
    try {
      return Files.isSameFile(config.dataDir().resolve(value), path);
    } catch (IOException | InvalidPathException e) {
      return false;
    }
  }

  /** Returns every value that a line or this host's configuration gives to one of the settings. */
  List<String> listValues(String... names) {
    List<String> wanted = List.of(names);
    return Stream.concat(
            lines.stream().filter(line -> wanted.contains(line.name())).map(Line::value),
            wanted.stream().map(name -> config.parameters().getOrDefault(name, "")))
        .filter(value -> !value.isEmpty())
        .toList();
  }

  /** Returns the settings that are in force because of other files than Primacy's, by name. */
  SortedMap<String, String> readOperatorSettings() {
    SortedMap<String, String> values = new TreeMap<>();
    lines.stream()
        .filter(line -> !isOwn(line))
        .forEach(line -> values.put(line.name(), line.value()));
    return values;
  }

  /** Returns the place of each setting that comes after Primacy's file, and so overrides it. */
  public static SortedMap<String, String> findOverrides(LocalServerSettings config) {
    ConfigurationFiles files = new ConfigurationFiles(config, config.dataDir());
    SortedMap<String, String> places = new TreeMap<>();
    files
        .listOverrides()
        .forEach(line ->
            places.put(
                line.name(),
                line.place().contains("/postgresql.auto.conf:") ? "ALTER SYSTEM" : line.place()));
    return places;
  }

  /** Whether a line after Primacy's file has this setting. */
  boolean isOverride(String name) {
    return listOverrides().anyMatch(line -> line.name().equals(name));
  }

  private Stream<Line> listOverrides() {
    return lines.stream().dropWhile(line -> !isOwn(line)).filter(line -> !isOwn(line));
  }

  private boolean isOwn(Line line) {
    return Stream.of(AgentFile.SETTINGS, AgentFile.DURABILITY, AgentFile.ARCHIVE_SETTINGS)
        .anyMatch(file -> line.place().startsWith(file.pathIn(config) + ":"));
  }

  /** Returns the value that a setting would have if Primacy added nothing of its own. */
  Optional<String> findOperatorValue(String name) {
    Optional<Line> last =
        lines.stream()
            .filter(line -> line.name().equals(name) && !isOwn(line))
            .reduce((_, later) -> later);
    return last.filter(line -> line.place().startsWith(config.directory().autoConfFile() + ":"))
        .map(Line::value)
        .or(() -> Optional.ofNullable(config.parameters().get(name)))
        .or(() -> last.map(Line::value))
        .filter(value -> !value.isEmpty());
  }

  /** Returns the value of each setting that a file names. */
  public static Map<String, String> readEffectiveValues(LocalServerSettings config) {
    return readLastValues(config, _ -> true);
  }

  /** Returns the settings that would not be empty without {@code postgresql.auto.conf}. */
  public static Set<String> listNamesBeforeAutoConf(LocalServerSettings config) {
    Map<String, String> values =
        readLastValues(
            config, line -> !line.place().startsWith(config.directory().autoConfFile() + ":"));
    values.values().removeIf(String::isEmpty);
    return values.keySet();
  }

  private static Map<String, String> readLastValues(
      LocalServerSettings config, Predicate<Line> counts) {
    Map<String, String> values = new TreeMap<>();
    new ConfigurationFiles(config, config.dataDir())
        .lines.stream().filter(counts).forEach(line -> values.put(line.name(), line.value()));
    return values;
  }

  /** Returns the included files and directories. */
  List<Path> included() {
    return included;
  }

  /** Returns the lines of a file; none if it cannot be read. */
  List<String> readLines(Path file) {
    try {
      return DurableFiles.read(relocate(file)).orElse("").lines().toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Returns the files of a directory whose names match; none if it cannot be read. */
  List<Path> listFiles(Path parent, String pattern) {
    try {
      return DurableFiles.listNames(relocate(parent)).stream()
          .filter(name -> name.matches(pattern))
          .sorted()
          .flatMap(name -> resolve(parent, name))
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Returns nothing for a name that Java cannot express in the locale of this process. */
  public static Stream<Path> resolve(Path parent, String name) {
    try {
      return Stream.of(parent.resolve(name).normalize());
    } catch (InvalidPathException e) {
      return Stream.empty();
    }
  }

  private Path relocate(Path file) {
    return file.startsWith(config.dataDir())
        ? directory.resolve(config.dataDir().relativize(file))
        : file;
  }

  private void read(Path file, int depth) {
    if (!beingRead.add(file)) {
      return; // it includes itself, which could multiply the lines at each of ten levels
    }
    List<String> text = readLines(file);
    for (int i = 0; i < text.size(); i++) {
      String place = file + ":" + (i + 1);
      AutoConf.parse(text.get(i))
          .settings()
          .forEach((name, value) -> {
            if (name.matches("include(_if_exists|_dir)?")) {
              resolve(DurableFiles.parentOf(file), value)
                  .forEach(other -> include(other, depth + 1));
            } else {
              lines.add(new Line(name, value, place));
            }
          });
    }
    beingRead.remove(file);
  }

  private void include(Path path, int depth) {
    if (depth > MAX_INCLUDE_DEPTH) {
      return;
    }
    included.add(path);
    read(path, depth);
    for (Path file : listFiles(path, "[^.].*\\.conf")) {
      included.add(file);
      read(file, depth);
    }
  }

  /** Adds settings that the operator's files are about to get. */
  void assume(Map<String, String> settings) {
    settings.forEach((name, value) -> lines.add(new Line(name, value, "")));
  }

  /** Whether the agent would find its socket with this {@code unix_socket_directories}. */
  boolean hasOwnSocket(String directories) {
    return findRequiredValue(new Line(HostOwnedFiles.SOCKETS, directories, "")).isEmpty();
  }
}
