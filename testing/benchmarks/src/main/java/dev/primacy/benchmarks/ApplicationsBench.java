package dev.primacy.benchmarks;

import dev.primacy.benchmarks.applications.ApplicationFault;
import dev.primacy.benchmarks.applications.ApplicationSetup;
import dev.primacy.benchmarks.applications.ApplicationTrials;
import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Counts what faults cost an application with a mostly idle pool, for each way to the primary. */
@Command(
    name = "applications",
    mixinStandardHelpOptions = true,
    description = {
      "Counts errors, cut idle connections and lost seconds through PgBouncer, HAProxy, the data source and libpq.",
      "Exit code 1: a client hung or reached a standby, a row is missing, a pooler exited, or a switchover was cancelled."
    })
final class ApplicationsBench extends OneClusterBench {
  // For PgBouncer's two pools, the writers, the reserved connections, and the backends that a
  // firewall has cut off.
  private static final int SPARE_CONNECTIONS = 200;

  @Option(
      names = "--scenario",
      split = ",",
      paramLabel = "NAME",
      description = "What happens: ${COMPLETION-CANDIDATES}. Default: all.")
  private List<ApplicationFault> faults = List.of(ApplicationFault.values());

  @Option(
      names = "--trials",
      paramLabel = "N",
      description = "How often each fault happens. Default: 1.")
  private int trials = 1;

  @Option(
      names = "--idle",
      paramLabel = "N",
      description =
          "The idle connections through PgBouncer. Each other way has a quarter. Default: 200.")
  private int idleConnections = 200;

  @Option(
      names = "--window-seconds",
      paramLabel = "N",
      description = "The time from a fault until the idle connections are used. Default: 30.")
  private int windowSeconds = 30;

  @Option(
      names = "--pgbouncer",
      paramLabel = "FILE",
      description =
          "The program, which the user postgres must be able to run. Default: the installed one.")
  private String pgBouncer = "pgbouncer";

  @Option(names = "--haproxy", paramLabel = "FILE", description = "The same for HAProxy.")
  private String haProxy = "haproxy";

  @Override
  void checkOptions() {
    requireAtMost("--trials", trials, 100);
    requireAtMost("--idle", idleConnections, 500);
    requireAtMost("--window-seconds", windowSeconds, 600);
    out.println(buildSetup().describeVersions());
  }

  private ApplicationSetup buildSetup() {
    return new ApplicationSetup(
        Path.of(System.getProperty("primacy.launcher")).resolveSibling("docs"),
        requireProgram(pgBouncer),
        requireProgram(haProxy),
        idleConnections,
        Duration.ofSeconds(windowSeconds),
        TIMEOUT);
  }

  private static Path requireProgram(String name) {
    return ProgramRunner.find(name.contains("/") ? Path.of(name).toAbsolutePath().toString() : name)
        .orElseThrow(() ->
            new CommandFailure(
                Exit.CONFIGURATION,
                "there is no program %s; name another, or run: sudo apt-get install pgbouncer haproxy"
                    .formatted(name)));
  }

  @Override
  boolean needsNetworks() {
    return true;
  }

  @Override
  void editFiles(ChaosCluster cluster) throws IOException {
    String setting = "max_connections: \"%d\"".formatted(idleConnections + SPARE_CONNECTIONS);
    for (PlannedNode node : cluster.plan().nodes()) {
      Files.writeString(
          node.configFile(),
          Files.readString(node.configFile()).replaceFirst("max_connections: \"\\d+\"", setting));
    }
  }

  @Override
  Map<String, String> buildSettings(ChaosCluster cluster) {
    return Timeouts.DEFAULT.buildSettings();
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException, SQLException {
    List<ApplicationTrials.Result> results = new ArrayList<>();
    ApplicationsReport report = new ApplicationsReport(results);
    try (ApplicationTrials runner = new ApplicationTrials(testbed, buildSetup(), out::println)) {
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(runner::close));
      runner.start();
      for (int trial = 0; trial < trials; trial++) {
        for (ApplicationFault fault : faults) {
          results.add(runner.run(fault));
        }
      }
    } finally {
      // A run that breaks off still shows the trials that it has.
      out.println("\n" + report.formatMarkdown());
    }
    if (!report.hasPassed()) {
      out.println("the logs are in " + testbed.cluster().plan().directory());
    }
    return report.hasPassed();
  }
}
