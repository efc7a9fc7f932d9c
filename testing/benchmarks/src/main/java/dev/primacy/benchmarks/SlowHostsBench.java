package dev.primacy.benchmarks;

import dev.primacy.benchmarks.fixtures.CpuQuota;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.Policy;
import dev.primacy.core.units.Units;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Checks that planned work on starved hosts needs no failover, no clone and no operator. */
@Command(
    name = "slow-hosts",
    mixinStandardHelpOptions = true,
    description = {
      "Limits each host (manager, agent and PostgreSQL together) to a part of one core. Then runs"
          + " switchovers and rolling restarts, one right after the other, under a light writer."
          + " Needs root.",
      "Exit code 1: a command failed, a failover was not requested, a node was cloned, or an"
          + " acknowledged row is missing."
    })
final class SlowHostsBench extends OneClusterBench {

  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20); // as in the playground

  @Option(
      names = "--percent",
      paramLabel = "N",
      description = "The part of one core that each host gets. Default: 10.")
  private int percent = 10;

  @Option(names = "--switchovers", paramLabel = "N", description = "Default: 10.")
  private int switchovers = 10;

  @Option(names = "--restarts", paramLabel = "N", description = "Rolling restarts. Default: 3.")
  private int restarts = 3;

  @Option(
      names = "--delay",
      paramLabel = "TIME",
      description = "The cluster's failover.delay. Default: that of a new cluster.")
  private String delay = Units.formatTime(Policy.Times.DEFAULT.failoverDelay());

  private final List<CpuQuota> quotas = new ArrayList<>();

  @Override
  Map<String, String> buildSettings(ChaosCluster cluster) {
    return Map.of(ConfigurationKeys.FAILOVER_DELAY.name(), delay);
  }

  @Override
  void checkOptions() {
    requireAtMost("--percent", percent, 100);
    requireAtMost("--switchovers", switchovers, 1000);
    requireAtMost("--restarts", restarts, 1000);
    CpuQuota.create("trial", percent).close();
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException, SQLException {
    ChaosCluster cluster = testbed.cluster();
    long epoch = awaitHealthy(cluster);
    List<Object> directories = dataDirectories(cluster);
    List<PlannedNode> nodes = cluster.plan().nodes();
    int first = cluster.host(cluster.findPrimary());
    int failed = 0;
    try (ChaosWriter writer =
        ChaosWriter.start(cluster.connectionString(), WRITE_INTERVAL, TIMEOUT)) {
      limitHosts(cluster);
      for (int i = 1; i <= switchovers; i++) {
        String target = nodes.get((first + i) % nodes.size()).id().name();
        failed += run(cluster, "switchover", "--to", target, "--yes") ? 0 : 1;
      }
      for (int i = 0; i < restarts; i++) {
        failed += run(cluster, "restart", "--rolling", "--yes") ? 0 : 1;
      }
      failed += run(cluster, "check", "--wait", "120") ? 0 : 1;
      quotas.forEach(CpuQuota::close);
      awaitHealthy(cluster);
      long failovers =
          cluster.fetchHistory().getOperationsList().stream()
              .filter(operation ->
                  operation.getEpoch() > epoch
                      && (!operation.hasPlanned() || operation.getPlanned().hasFault()))
              .count();
      long cloned = dataDirectories(cluster).stream().filter(d -> !directories.contains(d)).count();
      AcknowledgedWriter.Comparison comparison = writer.compare();
      out.printf(
          "failed commands %d, failovers that were not requested %d, cloned nodes %d, acknowledged"
              + " %d, lost %d, longest write gap %d ms, write gaps in ms %s%n",
          failed,
          failovers,
          cloned,
          comparison.acknowledged(),
          comparison.lost().size(),
          writer.longestPause().toMillis(),
          writer.gaps().stream().map(gap -> gap.length().toMillis()).toList());
      return failed + failovers + cloned == 0
          && comparison.acknowledged() > 0
          && comparison.lost().isEmpty();
    }
  }

  private void limitHosts(ChaosCluster cluster) {
    for (PlannedNode node : cluster.plan().nodes()) {
      CpuQuota quota = CpuQuota.create(node.id().name(), percent);
      quotas.add(quota);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(quota::close));
      quota.add(cluster.managerPids().get(cluster.host(node.id())));
      quota.add(cluster.agent(node.id()).orElseThrow().pid());
      quota.add(cluster.server(node.id()).findPostmaster().orElseThrow().pid());
    }
    out.printf("each host now has %d%% of one core%n", percent);
  }

  /** Identifies each node's directory of databases. A clone makes a new one; a rewind does not. */
  private static List<Object> dataDirectories(ChaosCluster cluster) throws IOException {
    List<Object> identities = new ArrayList<>();
    for (PlannedNode node : cluster.plan().nodes()) {
      identities.add(Files.readAttributes(node.dataDir().resolve("base"), "fileKey,creationTime"));
    }
    return identities;
  }
}
