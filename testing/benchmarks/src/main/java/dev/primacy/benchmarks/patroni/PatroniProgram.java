package dev.primacy.benchmarks.patroni;

import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.SetupCommand;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Patroni that a benchmark runs, and the settings that it gets.
 *
 * @param command starts Patroni if the name of its configuration file is added
 */
public record PatroniProgram(
    List<String> command, String version, String etcdVersion, Timeouts timeouts) {

  /** Stands for the program on the {@code PATH}. */
  public static final String INSTALLED = "patroni";

  public static final String HELP =
      "FILE is Patroni's program, or patroni.py in its source tree. Default: the installed one.";

  // Only the system's Python finds the system's packages.
  private static final String PYTHON = "/usr/bin/python3";
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** Returns the Patroni at this path, or fails if it cannot run here. */
  public static PatroniProgram at(Path path, Timeouts timeouts) {
    Path file = path.equals(Path.of(INSTALLED)) ? require(INSTALLED) : path.toAbsolutePath();
    if (!Files.isRegularFile(file)) {
      throw new CommandFailure(
          Exit.USAGE,
          file + " is not a file; give --patroni the program, or patroni.py in a source tree");
    }
    var _ = require("tini");
    OwnNetwork.obstacle()
        .ifPresent(why -> {
          throw new CommandFailure(Exit.CONFIGURATION, "Patroni cannot be measured: " + why);
        });
    List<String> command = List.of(file.toString());
    if (file.endsWith("patroni.py")) {
      command = List.of(PYTHON, file.toString());
      // An installation does this too. Otherwise each start of Patroni would compile its source.
      SetupCommand.require(
          List.of(PYTHON, "-m", "compileall", "-q", file.resolveSibling("patroni").toString()), "");
    }
    return new PatroniProgram(
        command, readVersion(command), readVersion(List.of(require("etcd").toString())), timeouts);
  }

  private static String readVersion(List<String> command) {
    ProgramRunner.Ended ended =
        ProgramRunner.run(
            Stream.concat(command.stream(), Stream.of("--version")).toList(), "", LIMIT);
    if (!ended.succeeded()) {
      throw missing(command.getLast() + " does not run (" + ended.lastLine() + ")");
    }
    return ended.output().lines().findFirst().orElse("").replaceFirst(".* ", "");
  }

  static Path require(String program) {
    return ProgramRunner.find(program).orElseThrow(() -> missing(program + " is not installed"));
  }

  private static CommandFailure missing(String what) {
    return new CommandFailure(
        Exit.CONFIGURATION,
        what + ": sudo apt-get install patroni python3-etcd etcd-server tini haproxy");
  }

  /** Returns whether either standby can confirm a commit, as under Primacy. */
  public boolean hasQuorumMode() {
    return !version.matches("[123]\\..*");
  }

  /** Returns how often Patroni looks at its server and at etcd. */
  public Duration loopWait() {
    return Duration.ofSeconds(timeouts == Timeouts.LOWEST ? 1 : 10);
  }

  /** Returns the settings that decide how soon Patroni acts, and what it may lose. */
  List<String> settings() {
    // Patroni 4.1 raises any time below the lowest: _validate_and_adjust_timeouts in config.py.
    boolean isLowest = timeouts == Timeouts.LOWEST;
    return List.of(
        "ttl: " + (isLowest ? 20 : 30),
        "loop_wait: " + loopWait().toSeconds(),
        "retry_timeout: " + (isLowest ? 3 : 10),
        "primary_start_timeout: " + (isLowest ? 0 : 300),
        "synchronous_mode: " + (hasQuorumMode() ? "quorum" : "true"),
        // A synchronous standby has every commit, so its lag should never hold up a failover.
        "maximum_lag_on_failover: 1073741824");
  }

  public String formatSettings() {
    return settings().stream().collect(Collectors.joining("`, `", "`", "`"));
  }

  @Override
  public String toString() {
    return "Patroni %s with etcd %s".formatted(version, etcdVersion);
  }
}
