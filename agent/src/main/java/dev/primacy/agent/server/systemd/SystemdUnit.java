package dev.primacy.agent.server.systemd;

import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.RunningProcesses;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A service of systemd.
 *
 * @param properties the lines that {@code systemctl show} prints for it
 */
public record SystemdUnit(String properties) {

  private static final String PROPERTIES =
      "--property=Id,MainPID,SubState,ExecStart,ExecCondition,Environment,KillMode";
  private static final Pattern SERVER_COMMAND =
      Pattern.compile("/bin/(postgres|postmaster) |\\bpg_ctl [^;]*start\\b");
  private static final Pattern CONTROL_GROUP =
      Pattern.compile("(?m)^\\d+:(?:name=systemd)?:.*/([^/\\n]+\\.(?:service|scope))$");

  /** Asks systemd for the units with these names or patterns. A host without systemd has none. */
  public static List<SystemdUnit> query(Collection<String> names, Duration limit)
      throws IOException {
    if (names.isEmpty() || !Files.isDirectory(Path.of("/run/systemd/system"))) {
      return List.of();
    }
    List<String> command = new ArrayList<>(List.of("systemctl", "show", "--all", PROPERTIES, "--"));
    command.addAll(names);
    // The result of a run has only the end of a long output.
    Queue<String> lines = new ConcurrentLinkedQueue<>();
    ProgramRunner.Ended ended =
        new ProgramRunner(command).inRootDirectory().onLine(lines::add).run(Deadline.after(limit));
    if (!ended.succeeded()) {
      throw new IOException(ended.failure().orElseThrow());
    }
    return Stream.of(String.join("\n", lines).split("\n\n")).map(SystemdUnit::new).toList();
  }

  /** Returns the services that are enabled, and so start at a boot. */
  public static List<String> listEnabledNames() {
    return listEntries(new File("/etc/systemd/system"))
        .filter(directory -> directory.getName().matches(".*\\.(wants|requires)"))
        .flatMap(SystemdUnit::listEntries)
        .map(File::getName)
        .filter(name -> name.matches(".*[^@]\\.service"))
        .toList();
  }

  private static Stream<File> listEntries(File directory) {
    return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of);
  }

  /** Returns the name of the service or scope that a process belongs to. */
  public static Optional<String> findUnitOfProcess(int pid) {
    return CONTROL_GROUP
        .matcher(RunningProcesses.readControlGroups(pid))
        .results()
        .map(found -> found.group(1))
        .findFirst();
  }

  public String name() {
    return getProperty("Id");
  }

  public boolean hasMainProcess(int pid) {
    return getProperty("MainPID").equals(Integer.toString(pid));
  }

  public boolean startsPostgres() {
    return SERVER_COMMAND.matcher(getProperty("ExecStart")).find();
  }

  /** Whether its command or its environment names this file or directory. */
  public boolean mentionsPath(Path path) {
    return Stream.of(
            (getProperty("ExecStart") + " " + getProperty("Environment")).split("[\\s=\"']+(-D)?"))
        .anyMatch(word -> word.startsWith("/") && isSame(word, path));
  }

  /** Whether it asks for this file before each start. */
  public boolean hasConditionOn(Path file) {
    return getProperty("ExecCondition").contains(" ! -e " + file + " ");
  }

  /** Whether a stop of the unit would end all processes in it. */
  public boolean killsProcessesOnStop() {
    return getProperty("SubState").matches("running|exited")
        && getProperty("KillMode").matches("control-group|mixed");
  }

  /** Whether it has yet to notice the end of its server, or still cleans up after it. */
  boolean isBusy() {
    return getProperty("SubState").matches("running|reload.*|stop.*|final.*");
  }

  private String getProperty(String key) {
    return properties
        .lines()
        .filter(line -> line.startsWith(key + "="))
        .map(line -> line.substring(key.length() + 1))
        .collect(Collectors.joining(" "));
  }

  private static boolean isSame(String word, Path path) {
    try {
      return Files.isSameFile(Path.of(word), path);
    } catch (IOException | InvalidPathException e) {
      return false;
    }
  }
}
