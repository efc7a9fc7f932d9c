package dev.primacy.benchmarks;

import dev.primacy.benchmarks.Series.Tool;
import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.benchmarks.patroni.PatroniCluster;
import dev.primacy.benchmarks.patroni.PatroniProgram;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.FailoverCluster;
import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.LoopDisks;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.SetupCommand;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.harness.Trial;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures how long writes stop after each kind of fault. For comparison, it also measures a
 * failover of plain PostgreSQL, without any manager, and on request Patroni.
 */
@Command(
    name = "failover",
    mixinStandardHelpOptions = true,
    description = "Measures how long writes stop, and looks for every acknowledged row.")
final class FailoverBench implements Callable<Integer> {

  static final String DISKS =
      "Each volume of a cluster is limited to 3,000 IOPS and 125 MB/s, and a power loss drops what was not flushed."
          + " Requests over the limit queue without a bound; a real device may be kinder.";

  static final Duration START = Duration.ofMinutes(3);
  private static final int MOST_TRIALS = 1000;
  private static final int NODES = 3;
  private static final Duration PRIMACY_TIMER_WINDOW = Duration.ofSeconds(1);

  @Spec private @Nullable CommandSpec spec;

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Option(
      names = "--scenario",
      split = ",",
      paramLabel = "NAME",
      description =
          "The faults to measure, separated by commas: ${COMPLETION-CANDIDATES}. Default: all but the last five, which are outages of the network.")
  private List<FaultScenario> scenarios =
      Stream.of(FaultScenario.values()).filter(each -> each.outage().isEmpty()).toList();

  @Option(
      names = "--trials",
      paramLabel = "N",
      description = "How often to repeat each fault, each time in a new cluster. Default: 5.")
  private int trials = 5;

  @Option(names = "--without-floor", description = "Do not measure the same crash without Primacy.")
  private boolean withoutFloor;

  @Option(
      names = "--patroni",
      arity = "0..1",
      fallbackValue = PatroniProgram.INSTALLED,
      paramLabel = "FILE",
      description =
          "Also measure crash, power_lost, switchover and the outages with Patroni and etcd. "
              + PatroniProgram.HELP)
  private @Nullable Path patroniPath;

  @Option(names = "--timeouts", paramLabel = "KIND", description = Timeouts.HELP)
  private Timeouts timeouts = Timeouts.DEFAULT;

  @Option(
      names = "--patroni-timeouts",
      paramLabel = "KIND",
      description = "Other timeouts for Patroni. Default: those of --timeouts.")
  private @Nullable Timeouts patroniTimeouts;

  @Option(
      names = "--tools",
      split = ",",
      paramLabel = "NAME",
      description = "With --patroni, measures only primacy or only patroni. Default: both.")
  private List<Tool> tools = List.of(Tool.values());

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Also write the report to this file.")
  private @Nullable Path report;

  private final PrintStream out =
      new PrintStream(System.out, true, StandardCharsets.UTF_8); // UTF-8 in any locale

  private final List<Series> results = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private Optional<PatroniProgram> patroni = Optional.empty();
  private String postgres = "";

  @Override
  public Integer call() throws IOException, SQLException {
    checkOptions();
    Timeouts forPatroni = Objects.requireNonNullElse(patroniTimeouts, timeouts);
    patroni = Optional.ofNullable(patroniPath).map(path -> PatroniProgram.at(path, forPatroni));
    LocalClusterLayout.Spec spec = options.buildSpec(NODES, false);
    Path directory = spec.directory();
    postgres = ClusterOptions.readVersion(spec);
    MachineInfo machine = MachineInfo.here();
    SetupCommand.require(List.of("chown", spec.user().name(), directory.toString()), "");
    List<Duration> floor =
        withoutFloor ? List.of() : PlainPostgresFailover.measure(spec, trials, out);
    int number = 0;
    for (PlannedTrial trial : planTrials()) {
      // With the trial's name in it, the path of PostgreSQL's socket could be too long.
      measure(trial, in("trial-" + ++number, spec));
      publish(formatPage(floor, machine)); // an interrupted run keeps its results
    }
    out.print("\n" + formatPage(floor, machine));
    if (!isGood()) {
      return Exit.FAILED.code();
    }
    Files.delete(directory); // each part has removed its own files
    return Exit.DONE.code();
  }

  private void checkOptions() {
    OneClusterBench.requireAtMost("--trials", trials, MOST_TRIALS);
    if (patroniPath != null && scenarios.stream().noneMatch(PatroniCluster.SCENARIOS::contains)) {
      throw new CommandFailure(
          Exit.USAGE, "--patroni needs crash, power_lost, switchover or an outage in --scenario");
    }
    if (report != null) {
      requireDirectoryOf(report);
    }
  }

  static void requireDirectoryOf(Path file) {
    if (!Files.isDirectory(DurableFiles.parentOf(file.toAbsolutePath()))) {
      throw new CommandFailure(Exit.USAGE, "cannot write " + file + "; create its directory");
    }
  }

  /** Disks need the same privileges as a network. */
  private static boolean hasDisks() {
    return OwnNetwork.enter();
  }

  /** Leaves room for two copies of pgbench's tables, and for the WAL of a bulk load. */
  static LoopDisks planDisks(int scale, boolean hasWalVolume) {
    return new LoopDisks(
        (12L << 30) + scale * (40L << 20),
        hasWalVolume
            ? List.of(LoopDisks.Feature.LIMITS, LoopDisks.Feature.WAL_VOLUME)
            : List.of(LoopDisks.Feature.LIMITS));
  }

  private static LoopDisks planDisks() {
    return planDisks(0, false);
  }

  private boolean isGood() {
    return failures.isEmpty() && results.stream().allMatch(series -> series.lost() == 0);
  }

  /** One fault in a new cluster. Rounds count from 0. */
  private record PlannedTrial(Tool tool, FaultScenario scenario, int round) {
    @Override
    public String toString() {
      return "%s, %s, trial %d".formatted(tool, scenario, round + 1);
    }
  }

  /**
   * Tools and faults take turns, so that a slow minute of the machine does not hit one alone. The
   * tool that goes first changes with each round.
   */
  private List<PlannedTrial> planTrials() {
    List<PlannedTrial> plan = new ArrayList<>();
    for (int round = 0; round < trials; round++) {
      for (FaultScenario scenario : new LinkedHashSet<>(scenarios)) {
        boolean isCompared = patroni.isPresent() && PatroniCluster.SCENARIOS.contains(scenario);
        for (Tool tool : round % 2 == 0 ? tools : tools.reversed()) {
          if (tool == Tool.PRIMACY || isCompared) {
            plan.add(new PlannedTrial(tool, scenario, round));
          }
        }
      }
    }
    return plan;
  }

  /** A trial that fails keeps its logs, and does not end the run. */
  private void measure(PlannedTrial trial, LocalClusterLayout.Spec spec) {
    out.println(trial + ": starting a cluster");
    try {
      Series result =
          trial.tool() == Tool.PRIMACY ? measurePrimacy(trial, spec) : measurePatroni(trial, spec);
      results.add(result);
      out.println(trial + ": " + result.trials().getFirst());
      if (result.lost() == 0) {
        DurableFiles.deleteTree(spec.directory());
      }
    } catch (IOException | SQLException | RuntimeException e) {
      failures.add(trial.toString());
      out.printf("%s FAILED, and keeps its files in %s: %s%n", trial, spec.directory(), e);
    }
  }

  private Series measurePrimacy(PlannedTrial trial, LocalClusterLayout.Spec spec)
      throws IOException, SQLException {
    ClusterUnderTest hosts =
        ClusterUnderTest.prepare(spec, patroni.isPresent() || trial.scenario().needsNetworks());
    try (ClusterUnderTest testbed = hasDisks() ? hosts.withDisks(planDisks()) : hosts) {
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(testbed::close));
      if (testbed.disks().isPresent()) {
        testbed.disks().get().build(testbed.cluster());
      }
      ChaosCluster cluster = testbed.cluster();
      cluster.start(timeouts.buildSettings(), () -> cluster.awaitSteady(START, _ -> {}), _ -> {});
      testbed.placeLeaderFor(trial.scenario(), START);
      return causeFault(trial, testbed);
    }
  }

  private Series measurePatroni(PlannedTrial trial, LocalClusterLayout.Spec spec)
      throws IOException, SQLException {
    try (var cluster = new PatroniCluster(patroni.orElseThrow(), spec, planDisks(), "32MB")) {
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(cluster::close));
      cluster.start(START);
      return causeFault(trial, cluster);
    }
  }

  private Series causeFault(PlannedTrial planned, FailoverCluster cluster)
      throws IOException, SQLException {
    try (Trial trial = Trial.prepare(cluster, planned.scenario())) {
      trial.arrange(planned.scenario());
      IdleMachineWait.await();
      // Otherwise each fault would hit the tool's timers at the same point.
      Duration window =
          planned.tool() == Tool.PRIMACY ? PRIMACY_TIMER_WINDOW : patroni.orElseThrow().loopWait();
      LockSupport.parkNanos(window.toNanos() * planned.round() / trials);
      return new Series(planned.scenario(), planned.tool(), List.of(trial.run(planned.scenario())));
    }
  }

  private String formatPage(List<Duration> floor, MachineInfo machine) {
    var setup =
        new BenchmarkReport.Setup(
            command(), postgres, timeouts, StartupCacheTraining.isInUse(), patroni, machine);
    return new BenchmarkReport(setup, results, floor, failures).markdown()
        + (hasDisks() ? DISKS + "\n" : "");
  }

  private void publish(String page) throws IOException {
    if (report != null) {
      Files.writeString(report, page);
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

  static LocalClusterLayout.Spec in(String directory, LocalClusterLayout.Spec spec) {
    return new LocalClusterLayout.Spec(
        spec.directory().resolve(directory),
        spec.binDir(),
        spec.user(),
        spec.nodes(),
        spec.isAsync());
  }

  private String command() {
    List<String> arguments =
        spec == null ? List.of() : spec.commandLine().getParseResult().originalArgs();
    return "testing/primacy-bench " + String.join(" ", arguments);
  }
}
