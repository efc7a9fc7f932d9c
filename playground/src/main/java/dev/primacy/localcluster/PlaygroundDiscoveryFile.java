package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The file by which other commands find a running playground. The next playground also uses it to
 * clean up after one that was killed. It contains no secret.
 *
 * @param owner the process of the playground itself
 * @param processes all other processes that it started, except PostgreSQL, which is found by its
 *     data directory
 * @param isKept whether the directory stays when the playground ends
 */
public record PlaygroundDiscoveryFile(
    Running owner,
    Path directory,
    List<Address> managers,
    Path binDir,
    List<Running> processes,
    List<Path> dataDirs,
    boolean isKept) {

  /**
   * A process, identified by its ID and start time, because the system uses IDs again.
   *
   * @param startedMillis the start time in milliseconds since 1970
   */
  public record Running(long pid, long startedMillis) {

    static Running of(ProcessHandle process) {
      return new Running(process.pid(), readStartTime(process));
    }

    /** Returns the process if it still runs. */
    Optional<ProcessHandle> findProcess() {
      return ProcessHandle.of(pid).filter(p -> p.isAlive() && readStartTime(p) == startedMillis);
    }

    private static long readStartTime(ProcessHandle process) {
      return process.info().startInstant().map(java.time.Instant::toEpochMilli).orElse(0L);
    }

    static Optional<Running> parse(String text) {
      String[] parts = text.split("@", -1);
      try {
        return parts.length == 2
            ? Optional.of(new Running(Long.parseLong(parts[0]), Long.parseLong(parts[1])))
            : Optional.empty();
      } catch (NumberFormatException e) {
        return Optional.empty();
      }
    }

    @Override
    public String toString() {
      return pid + "@" + startedMillis;
    }
  }

  public PlaygroundDiscoveryFile {
    managers = List.copyOf(managers);
    processes = List.copyOf(processes);
    dataDirs = List.copyOf(dataDirs);
  }

  boolean isRunning() {
    return owner.findProcess().isPresent();
  }

  /** Returns the directory of its certificates; empty for a version whose playground had none. */
  public Optional<Path> findTlsDirectory() {
    return Optional.of(LocalClusterLayout.tlsDirectoryIn(directory)).filter(Files::isDirectory);
  }

  public Path passwordFile() {
    return directory.resolve("secrets").resolve(LocalClusterLayout.APPLICATION);
  }

  /** Returns the application's password; empty if the caller may not read it. */
  public Optional<String> readPassword() {
    try {
      return Optional.of(Files.readString(passwordFile()).strip());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  String format() {
    return """
    owner=%s
    directory=%s
    managers=%s
    bin_dir=%s
    processes=%s
    data_dirs=%s
    kept=%s
    """
        .formatted(
            owner,
            directory,
            joinWithCommas(managers),
            binDir,
            joinWithCommas(processes),
            joinWithCommas(dataDirs),
            isKept);
  }

  private static String joinWithCommas(List<?> values) {
    return values.stream().map(Object::toString).collect(Collectors.joining(","));
  }

  /** Parses a discovery file; empty if it is invalid or comes from another version. */
  static Optional<PlaygroundDiscoveryFile> parse(String text) {
    SortedMap<String, String> values = new TreeMap<>();
    text.lines()
        .map(line -> line.split("=", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> values.put(parts[0], parts[1]));
    Optional<Running> owner = Running.parse(values.getOrDefault("owner", ""));
    if (owner.isEmpty() || !values.containsKey("directory") || !values.containsKey("bin_dir")) {
      return Optional.empty();
    }
    return Optional.of(
        new PlaygroundDiscoveryFile(
            owner.get(),
            Path.of(values.getOrDefault("directory", "")),
            splitValue(values, "managers").stream()
                .flatMap(a -> Address.parse(a).stream())
                .toList(),
            Path.of(values.getOrDefault("bin_dir", "")),
            splitValue(values, "processes").stream()
                .flatMap(p -> Running.parse(p).stream())
                .toList(),
            splitValue(values, "data_dirs").stream().map(Path::of).toList(),
            Boolean.parseBoolean(values.get("kept"))));
  }

  private static List<String> splitValue(SortedMap<String, String> values, String key) {
    return Arrays.stream(values.getOrDefault(key, "").split(",", -1))
        .filter(part -> !part.isEmpty())
        .toList();
  }
}
