package dev.primacy.benchmarks;

import dev.primacy.harness.ClusterUnderTest;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures what many clusters cost one group of managers, and how they slow a failover down. */
@Command(
    name = "fleet",
    mixinStandardHelpOptions = true,
    description = {
      "Gives three managers more and more clusters. One is real PostgreSQL. The others are simulated"
          + " servers with the agent's real logic and real gRPC connections.",
      "For each size, it measures the idle load, crashes the real primary, and then freezes a third"
          + " of all primaries at once. It stops at the first size that does not hold, and then fails."
    })
final class FleetBench extends OneClusterBench {

  @Option(
      names = "--clusters",
      paramLabel = "N",
      split = ",",
      defaultValue = "1,10,100,1000",
      description = "The sizes, with the real cluster. Default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes = List.of();

  @Option(
      names = "--trials",
      paramLabel = "N",
      description = "How often the real primary crashes at each size. Default: 3.")
  private int trials = 3;

  @Option(
      names = "--rest",
      paramLabel = "SECONDS",
      description = "How long the load is measured at each size. Default: 10.")
  private int restSeconds = 10;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description =
          "How long the managers run before that, for the optimizing compiler. Default: 1.")
  private int warmUpSeconds = 1;

  @Option(names = "--tls", description = "Secure all connections to the managers.")
  private boolean tls;

  @Override
  void checkOptions() {
    sizes.forEach(size -> requireAtMost("--clusters", size, 2000));
    requireAtMost("--trials", trials, 100);
    requireAtMost("--rest", restSeconds, 3600);
    requireAtMost("--warm-up", warmUpSeconds, 3600);
  }

  @Override
  boolean needsTls() {
    return tls;
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException, SQLException {
    List<FleetFigures> all = new ArrayList<>();
    try (FleetTrials fleet = new FleetTrials(testbed.cluster(), out)) {
      for (int size : new TreeSet<>(sizes)) {
        if (all.stream().allMatch(FleetFigures::holds)) {
          all.add(
              fleet.measure(
                  size,
                  Duration.ofSeconds(warmUpSeconds),
                  Duration.ofSeconds(restSeconds),
                  trials));
        }
      }
    }
    out.println();
    FleetFigures.table(all, tls).forEach(out::println);
    if (!all.getLast().holds()) {
      out.println("the logs are in " + testbed.cluster().plan().directory());
    }
    return all.getLast().holds();
  }
}
