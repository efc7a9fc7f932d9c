package dev.primacy.chaos.bench;

import dev.primacy.chaos.ClusterUnderTest;
import dev.primacy.chaos.FaultScenario;
import dev.primacy.chaos.MemoryUsage;
import dev.primacy.chaos.SetupCommand;
import dev.primacy.chaos.Trial;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.OsUser;
import dev.primacy.localcluster.PlaygroundDiscoveryDirectory;
import dev.primacy.localcluster.PostgresPrograms;
import dev.primacy.localcluster.StartupCacheTraining;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures how long writes stop after each kind of fault. For comparison, it also measures a
 * failover of plain PostgreSQL, without any manager.
 */
@Command(
    name = "failover",
    mixinStandardHelpOptions = true,
    description = "Measures how long writes stop, and looks for every acknowledged row.")
final class FailoverBench implements Callable<Integer> {

  private static final Duration START = Duration.ofMinutes(3);
  private static final int MOST_TRIALS = 1000;
  private static final int NODES = 3;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--scenario",
      split = ",",
      paramLabel = "NAME",
      description =
          "The faults to measure, separated by commas: ${COMPLETION-CANDIDATES}. Default: all.")
  private List<FaultScenario> scenarios = List.of(FaultScenario.values());

  @Option(
      names = "--trials",
      paramLabel = "N",
      description = "How often to repeat each fault. Default: 20.")
  private int trials = 20;

  @Option(names = "--without-floor", description = "Do not measure the same crash without Primacy.")
  private boolean withoutFloor;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "A new or empty directory for all files. Default: a temporary one.")
  private @Nullable Path dir;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Also write the report to this file.")
  private @Nullable Path report;

  private final PrintStream out =
      new PrintStream(System.out, true, StandardCharsets.UTF_8); // UTF-8 in any locale

  @Override
  public Integer call() throws IOException, SQLException {
    if (trials < 1 || trials > MOST_TRIALS) {
      throw new CommandFailure(Exit.USAGE, "--trials takes a number from 1 to " + MOST_TRIALS);
    }
    Path directory =
        dir == null ? Files.createTempDirectory("primacy-bench-") : dir.toAbsolutePath();
    requireNew(directory);
    Path programs = PostgresPrograms.find().orElseThrow(FailoverBench::noPostgres);
    MachineInfo machine = MachineInfo.here();
    LocalClusterLayout.Spec spec =
        new LocalClusterLayout.Spec(directory, programs, OsUser.forCaller(), NODES, false);
    SetupCommand.require(List.of("chown", spec.user().name(), directory.toString()), "");
    rehearse(in(directory.resolve("rehearsal"), spec), out);
    List<Duration> floor =
        withoutFloor ? List.of() : PlainPostgresFailover.measure(spec, trials, out);
    SortedMap<FaultScenario, List<Trial.Result>> results = new TreeMap<>();
    MemoryUsage memory = MemoryUsage.NONE;
    // Each scenario gets a new cluster, because a hundred failovers leave a hundred timelines.
    for (FaultScenario scenario : scenarios.stream().distinct().toList()) {
      Path own = directory.resolve(scenario.name().toLowerCase(Locale.ROOT));
      ClusterUnderTest testbed = ClusterUnderTest.prepare(in(own, spec), scenario.needsNetworks());
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(testbed::close));
      testbed.cluster().start(START, out::println);
      results.put(scenario, measure(scenario, testbed));
      memory = memory.orMore(MemoryUsage.of(testbed.cluster()));
      testbed.close();
      if (results.values().stream().flatMap(List::stream).allMatch(result -> result.lost() == 0)) {
        testbed.cluster().removeFiles(); // otherwise the logs are needed
      }
    }
    String tables =
        new BenchmarkReport(
                command(), StartupCacheTraining.isInUse(), results, floor, memory, machine)
            .markdown();
    out.println();
    out.print(tables);
    if (report != null) {
      Files.writeString(report, tables);
    }
    boolean isGood =
        results.values().stream().flatMap(List::stream).allMatch(result -> result.lost() == 0);
    if (isGood) {
      Files.delete(directory); // each part has removed its own files
    }
    return isGood ? Exit.DONE.code() : Exit.FAILED.code();
  }

  /** Creates the JVM caches first, as in production. Without them, the first failover is slower. */
  static void rehearse(LocalClusterLayout.Spec spec, PrintStream out) {
    if (StartupCacheTraining.isInUse() || !StartupCacheTraining.isWanted()) {
      return;
    }
    if (StartupCacheTraining.isPossible()) {
      StartupCacheTraining.run(
          PlaygroundDiscoveryDirectory.of(System.getenv()), () -> spec, out::println);
    } else {
      out.println(
          "this user may not write to the directory of the jars, so there is no"
              + " rehearsal, and failovers are slower");
    }
  }

  static CommandFailure noPostgres() {
    return new CommandFailure(
        Exit.CONFIGURATION, "PostgreSQL is not installed: sudo apt-get install postgresql");
  }

  /** The directory is removed in the end, so it must not contain other files. */
  static void requireNew(Path directory) throws IOException {
    Files.createDirectories(directory);
    try (Stream<Path> there = Files.list(directory)) {
      if (there.findAny().isPresent()) {
        throw new CommandFailure(
            Exit.USAGE, directory + " is not empty; choose a new directory with --dir");
      }
    }
  }

  private static LocalClusterLayout.Spec in(Path directory, LocalClusterLayout.Spec spec) {
    return new LocalClusterLayout.Spec(
        directory, spec.binDir(), spec.user(), spec.nodes(), spec.isAsync());
  }

  private List<Trial.Result> measure(FaultScenario scenario, ClusterUnderTest testbed)
      throws SQLException {
    List<Trial.Result> results = new ArrayList<>();

    try (Trial trial = Trial.prepare(testbed)) {
      for (int i = 1; i <= trials; i++) {
        trial.arrange(scenario);
        IdleMachineWait.await();
        Trial.Result result = trial.run(scenario);
        results.add(result);
        out.printf("%s %2d: %s%n", scenario, i, result);
      }
    }
    return results;
  }

  private String command() {
    List<String> arguments =
        spec == null ? List.of() : spec.commandLine().getParseResult().originalArgs();
    return "./primacy-bench " + String.join(" ", arguments);
  }
}
