package dev.primacy.chaos.bench;

import dev.primacy.api.v1.OperationRecord;
import dev.primacy.chaos.ChaosCluster;
import dev.primacy.chaos.ClusterUnderTest;
import dev.primacy.chaos.ManagerMetricPages;
import dev.primacy.chaos.MemoryUsage;
import dev.primacy.chaos.VerdictPoller;
import dev.primacy.chaos.bench.Subscribers.Informed;
import dev.primacy.core.id.NodeId;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.WallClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how soon many subscribers learn of a new primary. */
@Command(
    name = "topology",
    mixinStandardHelpOptions = true,
    description = {
      "Connects gRPC clients to the three managers, and measures how soon they learn of a new primary.",
      "It counts from when the leader proposes to confirm that primary.",
      "It also shows how regularly the agent of the primary was heard, and the memory of a manager.",
      "Exit code 1: a subscriber was dropped or not told, or the managers began a needless failover."
    })
public final class TopologyBench extends OneClusterBench {
  private static final int AT_ONCE = 200;
  private static final int MANAGERS = 3;

  @Option(
      names = "--subscribers",
      paramLabel = "N",
      description = "How many. A tenth as many more never read. Default: 10000.")
  private int subscribers = 10_000;

  @Option(names = "--trials", paramLabel = "N", description = "How many switchovers. Default: 10.")
  private int trials = 10;

  @Option(names = "--tls", description = "Secure all connections by certificates.")
  private boolean hasTls;

  @Option(
      names = "--lose-host",
      description =
          "At the end, kill the primary, its agent and its manager. The subscribers of that"
              + " manager connect to the other two.")
  private boolean losesHost;

  @Override
  boolean needsTls() {
    return hasTls;
  }

  @Override
  void checkOptions() {
    requireAtMost("--subscribers", subscribers, losesHost ? 10_000 : 16_000);
    if (losesHost && subscribers < MANAGERS) {
      throw new CommandFailure(
          Exit.USAGE,
          "--lose-host needs a subscriber at each manager; give --subscribers 3 or more");
    }
    requireAtMost("--trials", trials, 1000);
  }

  @Override
  public boolean measure(ClusterUnderTest testbed) throws IOException {
    ChaosCluster cluster = testbed.cluster();
    long epoch = awaitHealthy(cluster);
    long memory = MemoryUsage.of(cluster).managers();
    try (Subscribers all =
        new Subscribers(
            cluster.plan().managerAddresses(), cluster.plan().openOperatorCertificate())) {
      ManagerMetricPages before = ManagerMetricPages.of(cluster);
      connect(cluster, all, epoch);
      ManagerMetricPages connected = ManagerMetricPages.of(cluster);
      long memoryWhenConnected = MemoryUsage.of(cluster).managers();
      long dropped = switchOver(testbed, all);
      long failovers = awaitHealthy(cluster) - epoch - trials;
      out.printf(
          "the primary's agent while they connected: %s%nthe primary's agent afterwards: %s%n",
          connected.reportIntervalsSince(before),
          ManagerMetricPages.of(cluster).reportIntervalsSince(connected));
      out.printf(
          "largest manager: %d MiB before, %d MiB when all had connected, %d MiB now%n",
          memory, memoryWhenConnected, MemoryUsage.of(cluster).managers());
      out.printf("needless failovers: %d; dropped subscribers: %d%n", failovers, dropped);
      return failovers == 0 && dropped == 0 && (!losesHost || loseHost(testbed, all));
    }
  }

  private void connect(ChaosCluster cluster, Subscribers all, long epoch) throws IOException {
    try (VerdictPoller seen = VerdictPoller.of(cluster)) {
      int count = subscribers + subscribers / 10;
      for (int i = 1; i <= count; i++) {
        all.add(i % 11 != 0);
        if (i % AT_ONCE == 0 || i == count) {
          var _ = all.awaitEpoch(epoch, TIMEOUT);
        }
      }
      out.printf(
          "the managers count %d subscribers, of which %d never read; verdicts on the primary meanwhile: %s%n",
          ManagerMetricPages.of(cluster).subscribers(), count - subscribers, seen);
    }
  }

  /** Runs all trials. Returns how often a subscriber lost its call meanwhile. */
  private long switchOver(ClusterUnderTest testbed, Subscribers all) throws IOException {
    ChaosCluster cluster = testbed.cluster();
    List<Long> delays = new ArrayList<>();
    long dropped = 0;
    long epoch = awaitHealthy(cluster);
    for (int trial = 1; trial <= trials; trial++) {
      cluster.startSwitchover(testbed.standby(_ -> true));
      List<Informed> informed = all.awaitEpoch(epoch + 1, TIMEOUT);
      epoch = awaitHealthy(cluster);
      OperationRecord switchover = cluster.explain().getOperation();
      long proposed = switchover.getConfirmedAtMillis();
      print(
          "switchover %d, of %d ms".formatted(trial, proposed - switchover.getBegunAtMillis()),
          since(proposed, informed));
      delays.addAll(since(proposed, informed));
      dropped += informed.stream().filter(Informed::hasMoved).count();
    }
    print(subscribers + " subscribers, all switchovers", delays);
    return dropped;
  }

  /** Returns whether one failover was enough. */
  private boolean loseHost(ClusterUnderTest testbed, Subscribers all) throws IOException {
    ChaosCluster cluster = testbed.cluster();
    long epoch = awaitHealthy(cluster);
    NodeId primary = cluster.findPrimary();
    out.printf(
        "killing the primary and %s; times count from now%n",
        testbed.isLeaderBesidePrimary() ? "the leading manager" : "a following manager");
    long killed = WallClock.millis();
    ClusterUnderTest.Repair restart = testbed.killHost(primary);
    try {
      List<Informed> informed = all.awaitEpoch(epoch + 1, TIMEOUT);
      out.printf(
          "new primary after %d ms; largest manager: %d MiB%n",
          cluster.explain().getOperation().getConfirmedAtMillis() - killed,
          MemoryUsage.of(cluster).managers());
      informed.stream()
          .collect(
              Collectors.groupingBy(one -> one.hasMoved() ? "connected again" : "stayed connected"))
          .forEach((what, group) ->
              print(group.size() + " subscribers that " + what, since(killed, group)));
    } finally {
      restart.apply();
    }
    long failovers = awaitHealthy(cluster) - epoch;
    out.println("failovers for the lost host: " + failovers);
    return failovers == 1;
  }

  private static List<Long> since(long start, List<Informed> informed) {
    return informed.stream().map(one -> one.atMillis() - start).toList();
  }

  private void print(String what, List<Long> millis) {
    out.printf(
        "%s: half informed after %d ms, 95%% after %d ms, all after %d ms%n",
        what, percentile(millis, 50), percentile(millis, 95), percentile(millis, 100));
  }
}
