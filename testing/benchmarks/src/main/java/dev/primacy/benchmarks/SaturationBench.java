package dev.primacy.benchmarks;

import dev.primacy.harness.BusyCores;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.VerdictPoller;
import dev.primacy.localcluster.AcknowledgedWriter;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Checks that no failover happens while all cores of the machine are busy. */
@Command(
    name = "saturation",
    mixinStandardHelpOptions = true,
    description = {
      "Keeps every core busy without any fault, and checks that there is no failover.",
      "Exit code 1: there was a failover, or an acknowledged row is missing."
    })
final class SaturationBench extends OneClusterBench {
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(1);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private static final int MOST_MINUTES = 24 * 60;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "How many minutes to run. Default: 3.")
  private int minutes = 3;

  @Override
  void checkOptions() {
    requireAtMost("--minutes", minutes, MOST_MINUTES);
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws SQLException {
    Duration length = Duration.ofMinutes(minutes);
    ChaosCluster cluster = testbed.cluster();

    long epoch = awaitHealthy(cluster);
    double load = 0;
    try (ChaosWriter writer = ChaosWriter.start(cluster.connectionString(), WRITE_INTERVAL);
        VerdictPoller seen = VerdictPoller.of(cluster)) {
      try (BusyCores cores = BusyCores.start()) {
        out.printf("%d busy loops for %d s%n", cores.count(), length.toSeconds());
        long until = System.nanoTime() + length.toNanos();
        while (until - System.nanoTime() > 0) {
          LockSupport.parkNanos(POLL_INTERVAL.toNanos());
          load =
              Math.max(load, ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        }
      }
      AcknowledgedWriter.Comparison comparison = writer.compare();
      long failovers = awaitHealthy(cluster) - epoch;
      out.printf(
          Locale.ROOT,
          "highest load %.1f, acknowledged %d, lost %d, longest write gap %d ms,"
              + " interruptions %s, failovers %d, suspicions %d, verdicts %s%n",
          load,
          comparison.acknowledged(),
          comparison.lost().size(),
          writer.longestPause().toMillis(),
          writer.gaps(),
          failovers,
          seen.suspicions(),
          seen);
      return failovers == 0 && comparison.acknowledged() > 0 && comparison.lost().isEmpty();
    }
  }
}
