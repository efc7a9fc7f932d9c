package dev.primacy.benchmarks.interfaces;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import dev.primacy.client.Topology;
import dev.primacy.client.TopologyClient;
import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.operatorclient.Waits;
import dev.primacy.os.Deadline;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Times a crowd of Java clients, each with its own connection: their start, a crash of the primary,
 * and the loss of the managers' leader.
 */
public final class SubscriberTimes implements AutoCloseable {

  private static final Duration LONGEST = Duration.ofMinutes(1);
  // Each client would log that it has no manager.
  private static final Logger CLIENT_LOG = Logger.getLogger(TopologyClient.class.getName());
  // With more, the one JVM of all clients would be too slow for their patience of 3 s.
  private static final int MAX_STARTING = 100;
  private static final Duration INTERVAL = Duration.ofMillis(50);

  private final ClusterUnderTest testbed;
  private final ChaosCluster cluster;
  private final Timings timings;
  private final List<TopologyClient> clients = new ArrayList<>();

  public SubscriberTimes(ClusterUnderTest testbed, Timings timings) {
    this.testbed = testbed;
    this.cluster = testbed.cluster();
    this.timings = timings;
    CLIENT_LOG.setLevel(Level.OFF);
  }

  /**
   * Starts all subscribers, and runs a command while they connect. Returns whether all are served.
   */
  public boolean measureStart(int count, CommandTimes operator) throws IOException {
    TlsFiles certificate =
        TlsFiles.open(cluster.plan().tlsDirectory(), CertificateRole.CLIENT, System.err::println);
    String[] managers =
        cluster.plan().managerAddresses().stream().map(Address::toString).toArray(String[]::new);
    long began = System.nanoTime();
    var command =
        CompletableFuture.runAsync(() ->
            timings.time(
                "`config set` while they connect",
                1,
                () -> operator.run("config set parameters.work_mem=6MB --yes")));
    Deadline deadline = Deadline.after(LONGEST);
    while (clients.size() < count) {
      long starting = clients.stream().filter(client -> client.known(name()).isEmpty()).count();
      for (;
          (starting < MAX_STARTING || deadline.hasPassed()) && clients.size() < count;
          starting++) {
        clients.add(TopologyClient.at(managers).cluster(name()).tls(certificate).connect());
      }
      Waits.sleep(INTERVAL);
    }
    time(count + " subscribers are served", clients, client -> client.manager().isPresent(), began);
    command.join();
    return clients.stream().allMatch(client -> client.known(name()).isPresent());
  }

  /** Kills the primary's postmaster under a light writer. */
  public void measureCrash() throws SQLException {
    long epoch = testbed.epoch();
    try (ChaosWriter writer = ChaosWriter.start(cluster.connectionString(), INTERVAL)) {
      var primary = cluster.findPrimary();
      var _ = writer.awaitMore(1, LONGEST);
      long began = System.nanoTime();
      var _ = cluster.server(primary).kill();
      time(
          "a crash: they know the new primary",
          clients,
          client -> knowsPrimaryAfter(client, epoch),
          began);
      writer
          .awaitGap(0, LONGEST)
          .ifPresentOrElse(
              gap ->
                  timings.add("that crash stopped writes for", gap.length().toMillis() / 1e3, ""),
              () -> timings.fail("that crash stopped writes for", "they have not resumed"));
    }
    testbed.awaitSteady(LONGEST);
  }

  /** Kills the leader, which is the worst case: the other managers must also hold an election. */
  public void measureLostManager() {
    var leader = testbed.leader();
    Optional<String> lost =
        cluster.plan().managers().stream()
            .filter(manager -> manager.id().equals(leader))
            .map(PlannedManager::api)
            .map(Address::toString)
            .findFirst();
    List<TopologyClient> moving =
        clients.stream().filter(client -> client.manager().equals(lost)).toList();
    List<TopologyClient> others =
        clients.stream().filter(client -> !client.manager().equals(lost)).toList();
    List<Optional<String>> problems = others.stream().map(TopologyClient::lastProblem).toList();
    long began = System.nanoTime();
    cluster.killManager(leader);
    time(
        "the leader dies: its %d subscribers are served again".formatted(moving.size()),
        moving,
        client -> client.manager().isPresent() && !client.manager().equals(lost),
        began);
    int ended = 0;
    for (int i = 0; i < others.size(); i++) {
      ended += others.get(i).lastProblem().equals(problems.get(i)) ? 0 : 1;
    }
    if (ended > 0) {
      timings.fail("the other subscribers stay", ended + " have lost their stream");
    }
    cluster.startManager(leader);
  }

  private boolean knowsPrimaryAfter(TopologyClient client, long epoch) {
    return client
        .known(name())
        .filter(known -> known.topology().epoch() > epoch)
        .flatMap(known -> known.topology().primary())
        .filter(Topology.Primary::certain)
        .isPresent();
  }

  /** Adds the time until the last client has met the condition. */
  private void time(
      String what, List<TopologyClient> all, Predicate<TopologyClient> isDone, long began) {
    List<TopologyClient> waiting = new ArrayList<>(all);
    List<Double> seconds = new ArrayList<>();
    Deadline deadline = Deadline.after(LONGEST);
    while (!waiting.isEmpty() && !deadline.hasPassed()) {
      Waits.sleep(INTERVAL);
      waiting.removeIf(
          client -> isDone.test(client) && seconds.add((System.nanoTime() - began) / 1e9));
    }
    if (waiting.isEmpty() && !seconds.isEmpty()) {
      timings.add(what, seconds.getLast(), "");
    } else {
      Map<String, Long> reasons =
          waiting.stream().collect(groupingBy(SubscriberTimes::describeProblem, counting()));
      timings.fail(
          what,
          "only %d of %d after %d s: %s"
              .formatted(seconds.size(), all.size(), LONGEST.toSeconds(), reasons));
    }
  }

  private static String describeProblem(TopologyClient client) {
    return client.lastProblem().orElse("no answer").replaceFirst("^\\S+: ", "");
  }

  private String name() {
    return cluster.plan().cluster().name();
  }

  @Override
  public void close() {
    clients.forEach(TopologyClient::close);
  }
}
