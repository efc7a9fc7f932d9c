package dev.primacy.agent.adoption.othertools;

import dev.primacy.os.linux.Sockets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The Patroni of one data directory. It is cheap enough to ask many times a second, from one
 * thread.
 */
public final class LocalPatroni {

  // A new process has the command line of its parent or of a script at first.
  private static final Duration NEW_PROCESS_WINDOW = Duration.ofSeconds(10);
  private static final Pattern PAUSED = Pattern.compile("(?i)\"pause\":\\s*\"?(true|on|yes|1)");

  private final Path dataDir;
  private final OtherFailoverTools tools;
  private final Map<Integer, Long> firstSeen = new HashMap<>();
  private Optional<Integer> process = Optional.empty();
  private Optional<Integer> port = Optional.empty();
  private boolean hasListened;

  public LocalPatroni(Path dataDir) {
    this.dataDir = dataDir;
    this.tools = new OtherFailoverTools(dataDir);
  }

  /** Whether a Patroni has ever managed these data, or those from which they were copied. */
  public boolean hasLeftTrace() {
    return tools.hasTrace(FailoverTool.PATRONI);
  }

  /** Patroni keeps a copy of the cluster's settings in the data directory. */
  public boolean isPaused() {
    return PAUSED
        .matcher(ForeignFiles.readText(dataDir.resolve(FailoverTool.PATRONI.trace)))
        .find();
  }

  public boolean startsAtBoot() {
    Optional<Invocation> unit =
        tools.listEnabledUnits().stream()
            .map(Invocation::ofUnit)
            .filter(one -> isPatroni(tools.identifyUnit(one)))
            .findFirst();
    port = port.or(() -> unit.flatMap(LocalPatroni::findRestApiPort));
    return unit.isPresent();
  }

  public boolean isRunning() {
    if (process
        .filter(known -> isPatroni(FailoverTool.of(Invocation.ofProcess(known))))
        .isPresent()) {
      return true;
    }
    hasListened = false;
    if (process.isPresent()) {
      // Searches all processes again, because the Patroni that has ended may have been one of
      // several.
      firstSeen.clear();
    }
    List<Integer> all = OtherFailoverTools.listProcesses();
    firstSeen.keySet().retainAll(Set.copyOf(all));
    long now = System.nanoTime();
    process =
        all.stream()
            .filter(one ->
                now - firstSeen.computeIfAbsent(one, _ -> now) < NEW_PROCESS_WINDOW.toNanos())
            .filter(one -> isPatroni(tools.identifyProcess(one, Invocation.ofProcess(one))))
            .findFirst();
    port = process.map(Invocation::ofProcess).flatMap(LocalPatroni::findRestApiPort).or(() -> port);
    return process.isPresent();
  }

  /**
   * Whether the process that {@link #isRunning} found has finished starting, that is, was seen to
   * listen on its port.
   */
  public boolean hasListened() {
    return hasListened;
  }

  /**
   * Looks among the sockets of that process, because another program may have the same port on
   * another address.
   */
  public void findListener(int number) {
    // A trial connection would make Patroni log an error, and a trial bind could make it fail.
    hasListened = process.stream().anyMatch(one -> Sockets.isListening(one, number));
  }

  /**
   * Returns the port of Patroni's REST API, if it is known from the process or the unit that was
   * found.
   */
  public Optional<Integer> port() {
    return port;
  }

  private static Optional<Integer> findRestApiPort(Invocation patroni) {
    return patroni
        .findEnvironmentVariable("PATRONI_RESTAPI_LISTEN")
        .or(() -> PatroniSettings.readValue(patroni, "restapi", "listen"))
        .flatMap(address -> ForeignFiles.findLastMatch(":(\\d{1,5})$", address))
        .map(Integer::valueOf);
  }

  private static boolean isPatroni(Optional<FailoverTool> tool) {
    return tool.equals(Optional.of(FailoverTool.PATRONI));
  }
}
