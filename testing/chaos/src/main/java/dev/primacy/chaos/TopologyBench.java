package dev.primacy.chaos;

import dev.primacy.api.v1.OperationRecord;
import dev.primacy.chaos.BareSubscriber.Behaviour;
import dev.primacy.core.cluster.Address;
import dev.primacy.core.cluster.ManagerId;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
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
      "Exit code 1: a subscriber was not told, or the managers began a needless failover."
    })
final class TopologyBench extends OneClusterBench {
  private static final int AT_ONCE = 200;
  private static final int MANAGERS = 3;
  private static final int GOAL_MILLIS = 250;

  @Option(
      names = "--subscribers",
      paramLabel = "N",
      description = "How many. A tenth as many more are slow or dead. Default: 10000.")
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

  @Option(
      names = "--await-dead",
      description = "Also wait until the managers have dropped the dead subscribers: about 80 s.")
  private boolean awaitsDead;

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
      ManagerMetricPages before = ManagerMetricPages.of(cluster);
      connect(cluster, all, epoch);
      long connectedAt = WallClock.millis();
      ManagerMetricPages connected = ManagerMetricPages.of(cluster);
      long memoryWhenConnected = MemoryUsage.of(cluster).managers();
      List<Long> sinceCommit = new ArrayList<>();
      List<Long> sinceProposal = new ArrayList<>();
      for (int trial = 1; trial <= trials; trial++) {
        collectOwnGarbage();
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
      out.printf(
          "informed within %d ms of the commit: %d of %d; the goal is 95%%%n",
          GOAL_MILLIS,
          sinceCommit.stream().filter(millis -> millis <= GOAL_MILLIS).count(),
          sinceCommit.size());
      long failovers = awaitWell(cluster) - epoch - trials;
      out.printf(
          "the primary's agent while they connected: %s%nthe primary's agent afterwards: %s%n",
          connected.reportIntervalsSince(before),
          ManagerMetricPages.of(cluster).reportIntervalsSince(connected));
      if (awaitsDead) {
        awaitDead(cluster, before.subscribers(), connectedAt);
      }
      out.printf(
          "largest manager: %d MiB before, %d MiB when all had connected, %d MiB now; failovers %d%n",
          memory, memoryWhenConnected, MemoryUsage.of(cluster).managers(), failovers);
      return failovers == 0 && (!losesHost || loseHost(ground, all));
    }
  }

  private void awaitDead(LocalCluster cluster, long others, long connectedAt) throws IOException {
    long alive = others + connections() - count(Behaviour.DEAD);
    while (ManagerMetricPages.of(cluster).subscribers() > alive) {
      if (WallClock.millis() - connectedAt > PATIENCE.toMillis()) {
        throw new IOException("the managers did not drop the dead subscribers");
      }
      LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    }
    long remaining = ManagerMetricPages.of(cluster).subscribers();
    if (remaining < alive) {
      throw new IOException(
          "the managers dropped %d live subscribers".formatted(alive - remaining));
    }
    out.printf(
        "the dead subscribers were dropped within %d s; the other %d remain%n",
        Math.ceilDiv(WallClock.millis() - connectedAt, 1000), remaining);
  }

  /**
   * A collection in this process stops all subscribers together, for up to 0.1 s. Real subscribers
   * share no heap. One switchover does not fill the young generation again.
   */
  private static void collectOwnGarbage() {
    System.gc();
  }

  /** Returns whether one failover was enough. */
  private boolean loseHost(ClusterUnderTest ground, BareSubscribers staying) throws IOException {
    LocalCluster cluster = ground.cluster();
    long epoch = awaitWell(cluster);
    NodeId primary = cluster.primary();
    List<Address> others = new ArrayList<>(cluster.plan().managerAddresses());
    ManagerId beside = cluster.managerBeside(primary).orElseThrow();
    Address lost =
        cluster.plan().managers().stream()
            .filter(m -> m.id().equals(beside))
            .findFirst()
            .orElseThrow()
            .api();
    others.remove(lost);
    out.printf(
        "killing the primary and %s; times count from now%n",
        ground.isLeaderBesidePrimary() ? "the leading manager" : "a following manager");
    ClusterUnderTest.Cure restart = ClusterUnderTest.HEALS_BY_ITSELF;
    try (BareSubscribers moving = new BareSubscribers(cluster.plan().certificate())) {
      staying.giveAway(lost, moving);
      collectOwnGarbage();
      long killed = WallClock.millis();
      restart = ground.killHost(primary);
      List<Long> moved = since(killed, moving.reconnectUntilEpoch(epoch + 1, others, PATIENCE));
      List<Long> stayed = since(killed, staying.awaitEpoch(epoch + 1, PATIENCE));
      out.printf(
          "new primary after %d ms; largest manager: %d MiB%n",
          cluster.explain().getOperation().getConfirmedAtMillis() - killed,
          MemoryUsage.of(cluster).managers());
      print(stayed.size() + " subscribers that stayed connected", stayed);
      print(moved.size() + " subscribers that connected again", moved);
    } finally {
      restart.apply();
    }
    long failovers = awaitWell(cluster) - epoch;
    out.println("failovers for the lost host: " + failovers);
    return failovers == 1;
  }

  private void connect(LocalCluster cluster, BareSubscribers all, long epoch) throws IOException {
    List<Address> managers = cluster.plan().managerAddresses();
    try (VerdictPoller seen = VerdictPoller.of(cluster)) {
      int count = connections();
      for (int i = 1; i <= count; i++) {
        all.add(managers.get(i % managers.size()), behaviour(i));
        if (i % AT_ONCE == 0 || i == count) {
          var _ = all.awaitEpoch(epoch, PATIENCE);
        }
      }
      out.printf(
          "%d connections, of which %d are slow and %d dead; verdicts on the primary meanwhile: %s%n",
          count, count(Behaviour.SLOW), count(Behaviour.DEAD), seen);
    }
  }

  private int connections() {
    return subscribers + subscribers / 10;
  }

  private long count(Behaviour wanted) {
    return IntStream.rangeClosed(1, connections()).filter(i -> behaviour(i) == wanted).count();
  }

  /** Every eleventh connection is slow or dead, in turns. */
  private static Behaviour behaviour(int number) {
    if (number % 11 != 0) {
      return Behaviour.READS;
    }
    return number % 2 == 0 ? Behaviour.DEAD : Behaviour.SLOW;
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
