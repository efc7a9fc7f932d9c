package dev.primacy.benchmarks.applications;

import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.NetworkFault;
import dev.primacy.operatorclient.Waits;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Takes one application for each way in through a fault, side by side in one cluster. */
public final class ApplicationTrials implements AutoCloseable {
  private static final int POOLER_HOSTS = 2;
  private static final int ADAPTERS = 2 * POOLER_HOSTS;
  private static final Duration WARM_UP_DELAY = Duration.ofSeconds(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The result of one fault.
   *
   * @param defects what went wrong beside the applications, in words
   */
  public record Result(ApplicationFault fault, Map<WayIn, Losses> losses, List<String> defects) {}

  private final ClusterUnderTest testbed;
  private final ChaosCluster cluster;
  private final ApplicationSetup setup;
  private final Consumer<String> progress;
  private final List<PoolerHost> poolerHosts;
  private Optional<PoolerHost> lostHost = Optional.empty();

  public ApplicationTrials(
      ClusterUnderTest testbed, ApplicationSetup setup, Consumer<String> progress) {
    this.testbed = testbed;
    this.cluster = testbed.cluster();
    this.setup = setup;
    this.progress = progress;
    this.poolerHosts =
        cluster.plan().nodes().stream()
            .limit(POOLER_HOSTS)
            .map(node -> new PoolerHost(cluster, node, setup))
            .toList();
  }

  /** Creates the applications' table, and starts the poolers. */
  public void start() throws IOException, SQLException {
    try (Connection connection = connectToPrimary();
        Statement statement = connection.createStatement()) {
      statement.execute("create table " + Client.TABLE + " (id bigint primary key)");
    }
    for (PoolerHost host : poolerHosts) {
      host.writeFiles();
      host.start();
    }
  }

  /** Causes the fault, and repairs the cluster afterwards. */
  public Result run(ApplicationFault fault) throws IOException, SQLException {
    arrange();
    long epoch = testbed.epoch();
    Map<WayIn, Observation> observations = observe(fault);
    List<String> defects = restartPoolers();
    testbed.awaitSteady(setup.timeout());
    if (fault == ApplicationFault.SWITCHOVER && testbed.epoch() == epoch) {
      defects.add("the switchover was cancelled");
    }
    Set<Long> rows = readRows();
    Map<WayIn, Losses> losses = new EnumMap<>(WayIn.class);
    observations.forEach((way, seen) -> {
      losses.put(way, seen.countLosses(rows));
      seen.countMessages()
          .forEach((message, count) ->
              progress.accept("  %s: %d × %s".formatted(way.title(), count, message)));
    });
    return new Result(fault, losses, defects);
  }

  /** Puts the primary beside two of the poolers, and the leader elsewhere. */
  private void arrange() {
    testbed.awaitSteady(setup.timeout());
    awaitAdapters();
    if (findPoolersBeside(cluster.findPrimary()).isEmpty()) {
      NodeId target = poolerHosts.getFirst().node().id();
      cluster.startSwitchover(target);
      var _ =
          cluster.await(
              "the switchover to " + target,
              setup.timeout(),
              status ->
                  status.getClustersList().stream()
                      .anyMatch(each -> each.getPrimary().equals(target.name())));
      testbed.awaitSteady(setup.timeout());
    }
    testbed.moveLeaderAwayFromPrimary();
    testbed.awaitSteady(setup.timeout());
    awaitAdapters();
    var _ = cluster.resumeFailovers();
  }

  private void awaitAdapters() {
    var _ =
        cluster.await(
            "all pooler adapters to report an address and no problem",
            setup.timeout(),
            status ->
                status.getClustersList().stream()
                        .flatMap(each -> each.getPoolersList().stream())
                        .filter(ApplicationTrials::isReady)
                        .count()
                    == ADAPTERS);
  }

  private static boolean isReady(PoolerStatus pooler) {
    return !pooler.getGone() && pooler.getProblem().isEmpty() && !pooler.getAddress().isEmpty();
  }

  private Optional<PoolerHost> findPoolersBeside(NodeId node) {
    return poolerHosts.stream().filter(host -> host.node().id().equals(node)).findFirst();
  }

  private Map<WayIn, Observation> observe(ApplicationFault fault) throws IOException {
    Map<WayIn, Application> applications = new EnumMap<>(WayIn.class);
    try (SessionSources sources = new SessionSources(cluster, setup)) {
      for (WayIn way : WayIn.values()) {
        Application application = new Application(sources.open(way));
        applications.put(way, application);
        application.start(
            way.countIdleConnections(setup.idleConnections()), Deadline.after(setup.timeout()));
      }
      Waits.sleep(WARM_UP_DELAY);
      return observe(fault, applications);
    } finally {
      applications.values().forEach(Application::close);
    }
  }

  private Map<WayIn, Observation> observe(
      ApplicationFault fault, Map<WayIn, Application> applications) throws IOException {
    NodeId primary = cluster.findPrimary();
    progress.accept("%s (the primary is %s)".formatted(fault.title(), primary));
    long faultTime = System.nanoTime();
    Repair repair = inject(fault, primary);
    Waits.sleep(setup.window());
    applications.values().forEach(Application::finish);
    // The further second lets the attempts that begin now count as hangs.
    var _ =
        Deadline.after(Attempt.HANG_THRESHOLD.plusSeconds(1))
            .await(
                POLL_INTERVAL,
                () -> applications.values().stream().allMatch(Application::hasFinished));
    Map<WayIn, Observation> observations = new EnumMap<>(WayIn.class);
    applications.forEach(
        (way, application) -> observations.put(way, application.observe(faultTime)));
    repair.apply();
    return observations;
  }

  private Repair inject(ApplicationFault fault, NodeId primary) {
    return switch (fault) {
      case SWITCHOVER ->
          testbed.moveTo(testbed.standby(node -> findPoolersBeside(node).isPresent()));
      case CRASH -> testbed.crash(primary);
      case FORGOTTEN_CONNECTIONS -> testbed.inject(NetworkFault.ALL_CONNECTIONS_FORGOTTEN, primary);
      case LOST_HOST -> {
        Repair repair = testbed.cutPower(primary);
        lostHost = findPoolersBeside(primary);
        lostHost.orElseThrow().close();
        yield repair;
      }
    };
  }

  /** Returns a defect for each host on which a process has ended without a fault of that host. */
  private List<String> restartPoolers() throws IOException {
    List<String> defects = new ArrayList<>();
    for (PoolerHost host : poolerHosts) {
      if (!host.areAllRunning()) {
        if (!lostHost.equals(Optional.of(host))) {
          defects.add("a pooler or an adapter beside %s has exited".formatted(host.node().id()));
        }
        host.start();
      }
    }
    lostHost = Optional.empty();
    return defects;
  }

  private Set<Long> readRows() throws SQLException {
    Set<Long> rows = new HashSet<>();
    try (Connection connection = connectToPrimary();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("select id from " + Client.TABLE)) {
      while (result.next()) {
        rows.add(result.getLong(1));
      }
    }
    return rows;
  }

  private Connection connectToPrimary() throws SQLException {
    return DriverManager.getConnection(cluster.connectionString().toJdbcUrl());
  }

  @Override
  public void close() {
    poolerHosts.forEach(PoolerHost::close);
  }
}
