package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.ProgramRunner;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The virtual IP address follows the primary, as a neighbour in the same subnet sees it. */
@Tag(RealCluster.SHARING_HOSTS)
class VirtualIpIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private static final String ADDRESS = "10.77.0.100";
  // As in the unit for systemd.
  private static final String RIGHTS = "+net_admin,+net_raw";

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final List<Run.Started> processes = new ArrayList<>();

  @AfterEach
  void stop() {
    processes.forEach(Run.Started::close);
  }

  @Test
  void theAddressIsWhereCommitsAreAcknowledged() throws SQLException {
    cluster.plan().nodes().forEach(node -> processes.add(start(node)));
    NodeId first = cluster.findPrimary();
    awaitOnlyHolder(first);
    write(first);
    assertThat(on(first, "ip", "address", "show", "to", ADDRESS))
        .as("the kernel removes it by itself")
        .contains("dynamic");

    List<FrozenProcesses> frozen = new ArrayList<>(List.of(cluster.freezeAgent(first)));
    cluster.plan().managers().forEach(manager -> frozen.add(cluster.freezeManager(manager.id())));
    try {
      await("without managers and agent")
          .pollInterval(Duration.ofMillis(500))
          .during(Duration.ofSeconds(6))
          .atMost(RealCluster.SOON)
          .until(this::holders, List.of(first)::equals);
    } finally {
      frozen.forEach(FrozenProcesses::close);
    }
    CLUSTER.testbed().awaitSteady(RealCluster.RECOVERY_TIMEOUT);

    NodeId second = CLUSTER.testbed().standby(_ -> true);
    cluster.startSwitchover(second);
    awaitOnlyHolder(second);
    write(second);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "status").out())
                .filteredOn(line -> line.contains(ADDRESS))
                .containsExactly(
                    "  %s holds the virtual IP address %s".formatted(second, ADDRESS)));
    CLUSTER.testbed().awaitSteady(RealCluster.RECOVERY_TIMEOUT);

    // No message tells this host of its successor.
    ClusterUnderTest.Repair repair =
        CLUSTER.testbed().partition(second, HostNetworkNamespaces.Direction.OTHER_HOSTS);
    try {
      NodeId third =
          await().atMost(RealCluster.SOON).until(cluster::findPrimary, now -> !now.equals(second));
      awaitOnlyHolder(third);
      write(third);
      await()
          .until(() ->
              processes
                  .get(cluster.host(second))
                  .saidOnError()
                  .toString()
                  .contains("neither managers nor standbys"));
    } finally {
      repair.apply();
    }
  }

  private Run.Started start(PlannedNode node) {
    List<String> prefix = new ArrayList<>(node.prefix());
    prefix.addAll(
        List.of(
            "setpriv",
            "--reuid",
            cluster.plan().user().name(),
            "--no-new-privs",
            "--inh-caps",
            RIGHTS,
            "--ambient-caps",
            RIGHTS,
            "--"));
    return Run.start(
        cluster, prefix, "virtual-ip", ADDRESS, "--config", node.configFile().toString());
  }

  private void awaitOnlyHolder(NodeId node) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(holders())
                .as(() -> processes.stream().map(Run.Started::saidOnError).toList().toString())
                .containsExactly(node));
  }

  private List<NodeId> holders() {
    return cluster.plan().nodes().stream()
        .map(PlannedNode::id)
        .filter(node -> on(node, "ip", "address").contains(ADDRESS))
        .toList();
  }

  private String on(NodeId node, String... command) {
    List<String> whole = new ArrayList<>(cluster.plan().node(node).prefix());
    whole.addAll(List.of(command));
    return ProgramRunner.run(whole, "", RealCluster.SOON).output();
  }

  /**
   * Without gratuitous ARP, this host would send to the former holder for longer than the timeout.
   */
  private void write(NodeId node) throws SQLException {
    String url =
        "jdbc:postgresql://%s:%d/app?connectTimeout=4&socketTimeout=30"
            .formatted(ADDRESS, cluster.plan().node(node).postgres().port());
    try (Connection client =
            DriverManager.getConnection(url, "app", cluster.connectionString().password());
        Statement statement = client.createStatement()) {
      statement.execute("select pg_logical_emit_message(true, 'test', '')");
    }
  }
}
