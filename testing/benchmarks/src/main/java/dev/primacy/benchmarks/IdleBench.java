package dev.primacy.benchmarks;

import dev.primacy.benchmarks.load.IdleCost;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures what Primacy costs the servers and their hosts while no client works. */
@Command(
    name = "idle",
    mixinStandardHelpOptions = true,
    description = {
      "Measures statements, server log, WAL, CPU time and memory of a cluster without clients.",
      "The servers have log_statement = all and log_connections = on.",
      "Exit code 1: the primary gets 6 statements a second, logs 50 MB a day, or keeps using transaction IDs."
    })
final class IdleBench extends OneClusterBench {
  // A new leader inspects the cluster within a minute, and then only every ten minutes.
  private static final Duration SETTLING = Duration.ofSeconds(75);
  private static final int MOST_SECONDS = 3600;
  private static final int MAX_STATEMENTS_A_SECOND = 6;
  private static final int MAX_LOG_MB_A_DAY = 50;
  private static final double MAX_XIDS_A_SECOND = 0.1;

  // Primacy does not switch log_executor_stats off, so its entries count the hidden statements too.
  // Autovacuum would analyze the new cluster's catalogs during the measurement.
  private static final String SETTINGS =
      """
      alter system set log_statement = 'all'; alter system set log_connections = on;
      alter system set log_executor_stats = on; alter system set log_min_error_statement = panic;
      alter system set autovacuum = off; select pg_reload_conf()
      """;
  private static final String STATEMENT = "EXECUTOR STATISTICS";
  private static final Pattern STATISTICS = Pattern.compile(STATEMENT + "|DETAIL:  ! |^\t!");
  private static final String COUNTERS =
      """
      select pg_snapshot_xmax(pg_current_snapshot()),
        case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end - '0/0'
      """;

  @Option(names = "--seconds", paramLabel = "N", description = "How long to measure. Default: 60.")
  private int seconds = 60;

  /** The counters of one server at one time. */
  private record Reading(
      long nanos, long statements, long logins, long xids, long walBytes, long logBytes) {
    static Reading of(ChaosCluster cluster, PlannedNode node) throws IOException {
      String[] row = cluster.server(node.id()).executeSql(COUNTERS).split("\\|", -1);
      List<String> log = Files.readAllLines(node.stateDir().resolve("postgresql.log"));
      return new Reading(
          System.nanoTime(),
          log.stream().filter(line -> line.contains(STATEMENT)).count(),
          log.stream().filter(line -> line.contains("connection authorized")).count(),
          Long.parseLong(row[0]),
          Long.parseLong(row[1]),
          log.stream()
              .filter(STATISTICS.asPredicate().negate())
              .mapToLong(line -> line.length() + 1L)
              .sum());
    }

    Rates computeRatesSince(Reading first) {
      double passed = (nanos - first.nanos) / 1e9;
      return new Rates(
          (statements - first.statements) / passed,
          (logins - first.logins) / passed,
          (logBytes - first.logBytes) / passed * Duration.ofDays(1).toSeconds() / 1e6,
          (xids - first.xids) / passed,
          (walBytes - first.walBytes) / passed);
    }
  }

  /** All but the log are per second. */
  private record Rates(
      double statements, double logins, double logMbADay, double xids, double walBytes) {
    boolean isQuiet() {
      return statements < MAX_STATEMENTS_A_SECOND
          && logMbADay < MAX_LOG_MB_A_DAY
          && xids < MAX_XIDS_A_SECOND;
    }

    String format() {
      return String.format(
          Locale.ROOT,
          "%.1f | %.2f | %.0f | %.2f | %.0f",
          statements,
          logins,
          logMbADay,
          xids,
          walBytes);
    }
  }

  @Override
  void checkOptions() {
    requireAtMost("--seconds", seconds, MOST_SECONDS);
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException {
    ChaosCluster cluster = testbed.cluster();
    long epoch = awaitHealthy(cluster);
    NodeId primary = cluster.findPrimary();
    cluster.plan().nodes().forEach(node -> cluster.server(node.id()).executeSql(SETTINGS));
    IdleCost.rest(SETTLING);
    List<Reading> before = readAll(cluster);
    IdleCost cost = IdleCost.measureNow(Duration.ofSeconds(seconds));
    List<Reading> after = readAll(cluster);
    out.println(cost.format("Primacy"));
    out.println(
        "| server | statements a second | logins a second | MB of log a day | XIDs a second | bytes of WAL a second |");
    out.println("| --- | --- | --- | --- | --- | --- |");
    boolean isQuiet = true;
    for (int i = 0; i < after.size(); i++) {
      boolean isPrimary = cluster.plan().nodes().get(i).id().equals(primary);
      Rates rates = after.get(i).computeRatesSince(before.get(i));
      isQuiet &= !isPrimary || rates.isQuiet();
      out.printf("| %s | %s |%n", isPrimary ? "primary" : "standby", rates.format());
    }
    return awaitHealthy(cluster) == epoch && isQuiet;
  }

  private static List<Reading> readAll(ChaosCluster cluster) throws IOException {
    List<Reading> all = new ArrayList<>();
    for (PlannedNode node : cluster.plan().nodes()) {
      all.add(Reading.of(cluster, node));
    }
    return all;
  }
}
