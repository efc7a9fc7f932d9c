package dev.primacy.chaos;

import dev.primacy.api.v1.OperationRecord;
import dev.primacy.core.cluster.Address;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how soon many subscribers learn of a new primary. */
@Command(
    name = "topology",
    mixinStandardHelpOptions = true,
    description = {
      "Connects subscribers to the three managers, and measures how soon they learn of a new primary.",
      "It counts from when the leader begins to apply the committed confirmation.",
      "As an upper bound, it also counts from the proposal.",
      "Exit code 1: a subscriber was not told, or the managers began a failover."
    })
final class TopologyBench extends OneClusterBench {
  private static final int AT_ONCE = 200;

  @Option(
      names = "--subscribers",
      paramLabel = "N",
      description = "How many. A tenth as many more never take a message. Default: 10000.")
  private int subscribers = 10_000;

  @Option(names = "--trials", paramLabel = "N", description = "How many switchovers. Default: 10.")
  private int trials = 10;

  @Option(names = "--tls", description = "Secure all connections by certificates.")
  private boolean hasTls;

  @Override
  boolean needsTls() {
    return hasTls;
  }

  @Override
  void checkOptions() {
    requireAtMost("--subscribers", subscribers, 16_000);
    requireAtMost("--trials", trials, 1000);
  }

  @Override
  boolean measure(ClusterUnderTest ground) throws IOException {
    LocalCluster cluster = ground.cluster();
    long epoch = awaitWell(cluster);
    long memory = MemoryUsage.of(cluster).managers();
    // This process holds both ends of these connections, and may not open more files than later.
    int half = Math.ceilDiv(subscribers, 2);
    print(
        "physical floor of half as many (%d plain sockets)".formatted(half),
        PlainSocketBroadcast.measure(half, PATIENCE));
    try (BareSubscribers all = new BareSubscribers(cluster.plan().certificate())) {
      connect(cluster, all, epoch);
      List<Long> sinceCommit = new ArrayList<>();
      List<Long> sinceProposal = new ArrayList<>();
      for (int trial = 1; trial <= trials; trial++) {
        cluster.switchover(ground.standby(_ -> true));
        List<Long> informed = all.awaitEpoch(epoch + trial, PATIENCE);
        long _ = awaitWell(cluster);
        OperationRecord switchover = cluster.explain().getOperation();
        long proposed = switchover.getConfirmedAtMillis();
        long committed =
            LoggedCommits.firstSince(proposed, Collections.min(informed), logs(cluster));
        print(
            "switchover %d, of %d ms, committed in %d ms"
                .formatted(trial, proposed - switchover.getBegunAtMillis(), committed - proposed),
            since(committed, informed));
        sinceCommit.addAll(since(committed, informed));
        sinceProposal.addAll(since(proposed, informed));
      }
      print(subscribers + " subscribers, from the commit", sinceCommit);
      print(subscribers + " subscribers, from the proposal", sinceProposal);
      long failovers = awaitWell(cluster) - epoch - trials;
      out.printf(
          "largest manager: %d MiB before, %d MiB now; failovers %d%n",
          memory, MemoryUsage.of(cluster).managers(), failovers);
      return failovers == 0;
    }
  }

  private void connect(LocalCluster cluster, BareSubscribers all, long epoch) throws IOException {
    List<Address> managers = cluster.plan().managerAddresses();
    try (VerdictPoller seen = VerdictPoller.of(cluster)) {
      int count = subscribers + subscribers / 10;
      for (int i = 1; i <= count; i++) {
        all.add(managers.get(i % managers.size()), i % 11 != 0);
        if (i % AT_ONCE == 0 || i == count) {
          var _ = all.awaitEpoch(epoch, PATIENCE);
        }
      }
      out.printf("%d connections; verdicts on the primary meanwhile: %s%n", count, seen);
    }
  }

  private static List<Path> logs(LocalCluster cluster) {
    return cluster.plan().managers().stream().map(PlannedManager::log).toList();
  }

  private static List<Long> since(long start, List<Long> times) {
    return times.stream().map(at -> at - start).toList();
  }

  private void print(String what, List<Long> millis) {
    out.printf(
        "%s: half informed after %d ms, 95%% after %d ms, all after %d ms%n",
        what, percentile(millis, 50), percentile(millis, 95), percentile(millis, 100));
  }
}
