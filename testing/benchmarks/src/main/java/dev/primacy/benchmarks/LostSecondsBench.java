package dev.primacy.benchmarks;

import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.benchmarks.load.IdleCost;
import dev.primacy.benchmarks.load.LoadProfile;
import dev.primacy.benchmarks.load.LoadReport;
import dev.primacy.benchmarks.load.LoadScenario;
import dev.primacy.benchmarks.load.LoadTrials;
import dev.primacy.benchmarks.load.PooledCluster;
import dev.primacy.benchmarks.load.PooledPrimacy;
import dev.primacy.benchmarks.patroni.PatroniCluster;
import dev.primacy.benchmarks.patroni.PatroniProgram;
import dev.primacy.harness.LoopDisks;
import dev.primacy.harness.SetupCommand;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures what faults, changes of primary and harmless loads cost an application. */
@Command(
    name = "lost-seconds",
    mixinStandardHelpOptions = true,
    description =
        "Offers requests at a fixed rate on disks with limits, and counts those that fail or take over 100 ms.")
final class LostSecondsBench implements Callable<Integer> {
  /** What runs the cluster. */
  enum Contender {
    PRIMACY("Primacy"),
    PATRONI("Patroni");

    private final String title;

    Contender(String title) {
      this.title = title;
    }
  }

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Option(
      names = "--scenario",
      split = ",",
      paramLabel = "NAME",
      description = "What happens: ${COMPLETION-CANDIDATES}. Default: all.")
  private List<LoadScenario> scenarios = List.of(LoadScenario.values());

  @Option(
      names = "--tool",
      split = ",",
      paramLabel = "NAME",
      description = "primacy, patroni, or both. Default: primacy.")
  private List<Contender> tools = List.of(Contender.PRIMACY);

  @Option(
      names = "--trials",
      paramLabel = "N",
      description =
          "How often each tool runs the scenarios, each time in a new cluster. Trials that the report has are not repeated. Default: 1.")
  private int trials = 1;

  @Option(names = "--timeouts", paramLabel = "KIND", description = Timeouts.HELP)
  private Timeouts timeouts = Timeouts.DEFAULT;

  @Option(
      names = "--patroni",
      paramLabel = "FILE",
      description = "What --tool patroni runs. " + PatroniProgram.HELP)
  private Path patroni = Path.of(PatroniProgram.INSTALLED);

  @Option(
      names = "--scale",
      paramLabel = "N",
      description =
          "pgbench's scale. Default: 30, which gives 450 MB of data in 614 MB of buffers.")
  private int scale = 30;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Requests in a second; half of them write. Default: 400.")
  private int rate = 400;

  @Option(names = "--one-volume", description = "Keep pg_wal on the data volume.")
  private boolean hasOneVolume;

  @Option(
      names = "--timeout-seconds",
      paramLabel = "N",
      description =
          "How long to wait for a new primary or a fully redundant cluster. The next scenario then gets a new cluster. Default: 600.")
  private int timeoutSeconds = 600;

  @Option(
      names = "--warm-up-seconds",
      paramLabel = "N",
      description = "How long the clients run before each scenario. Default: 10.")
  private int warmUpSeconds = 10;

  @Option(
      names = "--fault-seconds",
      paramLabel = "N",
      description = "When a fault of a disk or of the network is repaired. Default: 40.")
  private int faultSeconds = 40;

  @Option(
      names = "--harmless-seconds",
      paramLabel = "N",
      description = "How long a harmless load lasts. Default: 45.")
  private int harmlessSeconds = 45;

  @Option(
      names = "--job-seconds",
      paramLabel = "N",
      description = "How long a job runs between the warm-up and its scenario. Default: 20.")
  private int jobSeconds = 20;

  @Option(
      names = "--window-seconds",
      paramLabel = "N",
      description = "How long lost requests count. Default: 30 to 60, depending on the scenario.")
  private @Nullable Integer windowSeconds;

  @Option(
      names = "--rest-seconds",
      paramLabel = "N",
      description =
          "After the last trial, measure each tool's memory and CPU time for so long, without clients.")
  private @Nullable Integer restSeconds;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description =
          "The report; its chart and its raw results lie beside it. Default: lost-seconds.md.")
  private Path page = Path.of("lost-seconds.md");

  private final PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
  private volatile boolean isInterrupted;

  @Override
  public Integer call() throws IOException, SQLException {
    checkOptions();
    LoadProfile profile =
        new LoadProfile(
            scale,
            rate,
            !hasOneVolume,
            warmUpSeconds,
            faultSeconds,
            harmlessSeconds,
            jobSeconds,
            Optional.ofNullable(windowSeconds),
            timeouts);
    LocalClusterLayout.Spec spec = options.buildSpec(3, false);
    LoadReport report =
        LoadReport.open(page, ClusterOptions.readVersion(spec) + "; " + profile, out);
    report.addNote(FailoverBench.DISKS);
    report.addNote(MachineInfo.here().toString());
    if (tools.contains(Contender.PATRONI)) {
      PatroniProgram program = PatroniProgram.at(patroni, timeouts);
      report.addNote(program + ": " + program.formatSettings());
    }
    SetupCommand.require(List.of("chown", spec.user().name(), spec.directory().toString()), "");
    List<Contender> order = List.copyOf(new TreeSet<>(tools));
    for (int trial = 1; trial <= trials; trial++) {
      // The tool that goes first changes, so that a drift of the machine does not favour one.
      for (Contender tool : trial % 2 == 1 ? order : order.reversed()) {
        measure(tool, trial, spec, profile, report);
      }
    }
    out.println("the report is " + page);
    if (!report.hasPassed()) {
      throw new CommandFailure(
          Exit.FAILED, "a trial has failed; the logs and disk images are in " + spec.directory());
    }
    Files.delete(spec.directory());
    return Exit.DONE.code();
  }

  private void checkOptions() {
    OneClusterBench.requireAtMost("--scale", scale, 10_000);
    OneClusterBench.requireAtMost("--rate", rate, 10_000);
    OneClusterBench.requireAtMost("--timeout-seconds", timeoutSeconds, 3600);
    OneClusterBench.requireAtMost("--trials", trials, 100);
    OneClusterBench.requireAtMost("--job-seconds", jobSeconds, 600);
    requireSpan("--warm-up-seconds", warmUpSeconds);
    if (windowSeconds != null) {
      requireSpan("--window-seconds", windowSeconds);
    }
    OneClusterBench.requireAtMost("--fault-seconds", faultSeconds, 600);
    OneClusterBench.requireAtMost("--harmless-seconds", harmlessSeconds, 600);
    if (restSeconds != null) {
      OneClusterBench.requireAtMost("--rest-seconds", restSeconds, 600);
    }
    if (!tools.contains(Contender.PATRONI) && !patroni.equals(Path.of(PatroniProgram.INSTALLED))) {
      throw new CommandFailure(Exit.USAGE, "--patroni needs --tool primacy,patroni");
    }
    FailoverBench.requireDirectoryOf(page);
    if (ProgramRunner.find("pgbouncer").isEmpty()) {
      throw new CommandFailure(
          Exit.CONFIGURATION, "PgBouncer is not installed: sudo apt-get install pgbouncer");
    }
  }

  /** The report looks at the last 5 s of these times. */
  private static void requireSpan(String option, int seconds) {
    if (seconds < 5 || seconds > 3600) {
      throw new CommandFailure(Exit.USAGE, option + " takes a number from 5 to 3600");
    }
  }

  /** After a trial that breaks its cluster, the other scenarios go on in a new one. */
  private void measure(
      Contender tool,
      int trial,
      LocalClusterLayout.Spec spec,
      LoadProfile profile,
      LoadReport report)
      throws IOException {
    Queue<LoadScenario> left = new ArrayDeque<>(LoadScenario.orderForTrial(scenarios, trial));
    left.removeIf(scenario -> report.has(tool.title, scenario, trial));
    for (int number = 1; !left.isEmpty(); number++) {
      List<LoadScenario> planned = List.copyOf(left);
      String name = tool.name().toLowerCase(Locale.ROOT) + "-" + trial + "-" + number;
      try {
        measureInNewCluster(tool, trial, FailoverBench.in(name, spec), profile, left, report);
      } catch (IOException | SQLException | RuntimeException e) {
        if (isInterrupted) {
          throw new CommandFailure(Exit.FAILED, "interrupted; the same command continues the run");
        }
        int begun = planned.size() - left.size();
        report.addFailure(
            "%s, trial %d, %s: %s"
                .formatted(
                    tool.title, trial, begun == 0 ? "at the start" : planned.get(begun - 1), e));
        if (begun == 0) {
          return;
        }
      }
    }
  }

  private void measureInNewCluster(
      Contender tool,
      int trial,
      LocalClusterLayout.Spec spec,
      LoadProfile profile,
      Queue<LoadScenario> left,
      LoadReport report)
      throws IOException, SQLException {
    Duration limit = Duration.ofSeconds(timeoutSeconds);
    try (PooledCluster cluster = prepare(tool, spec, profile.formatBuffers())) {
      closeAtExit(cluster);
      out.printf("starting %s in %s%n", tool.title, spec.directory());
      cluster.startWithPooler(FailoverBench.START);
      out.println("filling pgbench's tables");
      Pgbench filled =
          Pgbench.fill(spec.binDir(), cluster.failoverCluster().connectionString(), scale);
      report.addNote(
          "%s: %s of data%s"
              .formatted(
                  tool.title,
                  filled.databaseSize(),
                  tool == Contender.PRIMACY && StartupCacheTraining.isInUse()
                      ? ", with start-up caches"
                      : ""));
      new LoadTrials(tool.title, trial, cluster, profile, spec.binDir(), limit).run(left, report);
      if (restSeconds != null && trial == trials) {
        out.println("measuring the idle cost");
        report.addCost(tool.title, IdleCost.measure(Duration.ofSeconds(restSeconds)));
      }
    }
    if (report.hasPassed()) {
      DurableFiles.deleteTree(spec.directory());
    }
  }

  private void closeAtExit(PooledCluster cluster) {
    Runnable hook =
        () -> {
          isInterrupted = true;
          cluster.close();
        };
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(hook));
  }

  private PooledCluster prepare(Contender tool, LocalClusterLayout.Spec spec, String buffers) {
    LoopDisks disks = FailoverBench.planDisks(scale, !hasOneVolume);
    return switch (tool) {
      case PRIMACY -> new PooledPrimacy(spec, disks, buffers, timeouts);
      case PATRONI ->
          new PatroniCluster(PatroniProgram.at(patroni, timeouts), spec, disks, buffers);
    };
  }
}
