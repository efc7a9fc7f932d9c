package dev.primacy.chaos;

import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.client.Topology;
import dev.primacy.client.TopologyClient;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * Collects which node is primary in which epoch, as each manager reports it to subscribers and in
 * answers.
 */
final class ReportedPrimaries implements AutoCloseable {

  private static final Duration ANSWER = Duration.ofMillis(500);
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final ChaosCluster cluster;
  private final List<TopologyClient> subscribers = new ArrayList<>();
  private final List<Thread> pollers = new ArrayList<>();
  private volatile boolean isAsking = true;

  // Guarded by this: the primaries of each epoch, and how often anything was told.
  private final SortedMap<Long, SortedSet<String>> primaries = new TreeMap<>();
  private int answers;
  private int messages;

  private ReportedPrimaries(ChaosCluster cluster) {
    this.cluster = cluster;
  }

  static ReportedPrimaries by(ChaosCluster cluster) {
    ReportedPrimaries reported = new ReportedPrimaries(cluster);
    cluster.plan().managers().forEach(reported::follow);
    reported.pollers.forEach(Thread::start);
    return reported;
  }

  private void follow(PlannedManager manager) {
    TopologyClient subscriber =
        TopologyClient.at(manager.api().toString())
            .cluster(cluster.plan().cluster().name())
            .connect();
    subscribers.add(subscriber);
    var _ = subscriber.listen(this::heard);
    pollers.add(
        Thread.ofPlatform().name("asks-" + manager.id()).daemon().unstarted(() -> ask(manager)));
  }

  private void ask(PlannedManager manager) {
    try (ManagerClient one = new ManagerClient(List.of(manager.api()), ANSWER, Optional.empty())) {
      while (isAsking) {
        try {
          answered(one.query(o -> o.status(StatusRequest.getDefaultInstance())));
        } catch (CommandFailure e) {
          // It is cut off, or has no leader just now.
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  private synchronized void heard(Topology topology) {
    messages++;
    topology.primary().ifPresent(primary -> recordPrimary(topology.epoch(), primary.node()));
  }

  private synchronized void answered(StatusResponse status) {
    answers++;
    status.getClustersList().stream()
        .filter(c -> !c.getPrimary().isEmpty())
        .forEach(c -> recordPrimary(c.getEpoch(), c.getPrimary()));
  }

  private void recordPrimary(long epoch, String primary) {
    primaries.computeIfAbsent(epoch, _ -> new TreeSet<>()).add(primary);
  }

  /** Whether the newest topology of each subscriber names this primary. */
  boolean haveAllHeardOf(NodeId primary) {
    return subscribers.stream()
        .map(one -> one.known(cluster.plan().cluster().name()).flatMap(k -> k.topology().primary()))
        .allMatch(told -> told.filter(p -> p.node().equals(primary.name())).isPresent());
  }

  /** All names by epoch: one each, or something is wrong. */
  synchronized SortedMap<Long, SortedSet<String>> primaries() {
    SortedMap<Long, SortedSet<String>> copy = new TreeMap<>();
    primaries.forEach((epoch, names) -> copy.put(epoch, new TreeSet<>(names)));
    return copy;
  }

  @Override
  public synchronized String toString() {
    return "%d messages and %d answers told %s".formatted(messages, answers, primaries);
  }

  @Override
  public void close() {
    isAsking = false;
    subscribers.forEach(TopologyClient::close);
    try {
      for (Thread poller : pollers) {
        poller.join(ANSWER.multipliedBy(10));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
