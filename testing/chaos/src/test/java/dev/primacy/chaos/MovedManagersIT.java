package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.client.TopologyClient;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.ManagerClient;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Managers are added and removed by one command each while a writer runs. No configuration file of
 * the first managers, the agents or the client is changed.
 */
@Tag("nightly")
class MovedManagersIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.of(3);

  @Test
  void threeGrowToFiveAndTwoNewOnesAloneDoAFailover() throws IOException, SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    List<PlannedManager> first = cluster.plan().managers();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    long epoch = CLUSTER.epoch();
    try (TopologyClient client =
            TopologyClient.at(first.get(0).api().toString(), first.get(1).api().toString())
                .connect();
        AddedHost m4 = AddedHost.start(cluster, "m4", "fourth");
        AddedHost m5 = AddedHost.start(cluster, "m5", "fifth")) {
      for (AddedHost added : List.of(m4, m5)) {
        added.awaitAdvice("primacy managers add " + added.address());
        assertThat(run("managers", "add", added.address()))
            .contains(added.name() + " takes part in the group");
      }
      assertThat(run("managers", "add", m4.address())).contains("nothing was done");

      remove(first.get(0));
      remove(first.get(1));
      assertThat(writer.gaps()).isEmpty();
      assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
      awaitNewNeighbours(client, List.of(m4.address(), m5.address()), first.get(2));
      try (AddedHost moved = AddedHost.start(cluster, "m4", "sixth")) {
        move(m4, moved);
        failOver(moved, m5, first.get(2).id(), writer);
      }
      assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch + 1);
      CLUSTER.requireAllRows(writer);
    }
  }

  private static void move(AddedHost from, AddedHost to) {
    String command = "managers replace m4 --at " + to.address();
    to.awaitAdvice("primacy " + command);
    assertThat(run(command.split(" ", -1))).contains("m4 takes part in the group again");
    from.awaitAdvice("m4 was replaced by a newer member");
  }

  /**
   * The primary fails while only managers run that no configuration file of an agent names, and
   * after all agents were started again.
   */
  private static void failOver(AddedHost m4, AddedHost m5, ManagerId last, ChaosWriter writer) {
    ChaosCluster cluster = CLUSTER.cluster();
    NodeId old = cluster.findPrimary();
    cluster.killManager(last);
    for (PlannedNode node : cluster.plan().nodes()) {
      cluster.killAgent(node.id());
      cluster.startAgent(node.id());
    }
    awaitFailoverPossible(m4.address(), m5.address());
    var _ = cluster.server(old).kill();
    assertThat(writer.awaitMore(300, RealCluster.SOON)).isTrue();
    cluster.startManager(last);
    await().atMost(RealCluster.SOON).until(() -> cluster.fetchStatus().isPresent());
  }

  /** The removed manager says so, also if it comes back with its old directory. */
  private static void remove(PlannedManager manager) throws IOException {
    ChaosCluster cluster = CLUSTER.cluster();
    assertThat(run("managers", "remove", manager.id().name()))
        .contains(manager.id() + " was removed from the group");
    awaitInLog(manager, 0);
    cluster.killManager(manager.id());
    long before = timesInLog(manager);
    cluster.startManager(manager.id());
    awaitInLog(manager, before);
    cluster.killManager(manager.id());
  }

  private static void awaitInLog(PlannedManager manager, long before) {
    await().atMost(RealCluster.SOON).until(() -> timesInLog(manager) > before);
  }

  private static long timesInLog(PlannedManager manager) throws IOException {
    return Files.readAllLines(manager.logFile()).stream()
        .filter(line -> line.contains("takes no part in the group of"))
        .filter(line -> line.contains(manager.id() + " was removed from the group"))
        .count();
  }

  private static void awaitNewNeighbours(
      TopologyClient client, List<String> added, PlannedManager last) {
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            client
                .manager()
                .filter(m -> added.contains(m) || m.equals(last.api().toString()))
                .isPresent());
    StatusResponse status = CLUSTER.cluster().fetchStatus().orElseThrow();
    assertThat(status.getManagersList().stream().map(m -> m.getId()))
        .containsExactly("m3", "m4", "m5");
  }

  /** The managers know that only if they hear from the agents. */
  private static void awaitFailoverPossible(String... managers) {
    List<Address> asked =
        Stream.of(managers).flatMap(manager -> Address.parse(manager).stream()).toList();
    try (ManagerClient client = new ManagerClient(asked, RealCluster.SOON, Optional.empty())) {
      await()
          .atMost(RealCluster.RECOVERY_TIMEOUT)
          .until(() -> {
            StatusResponse status =
                client.query(operator -> operator.status(StatusRequest.getDefaultInstance()));
            return status.getClustersCount() == 1 && status.getClusters(0).getFailoverPossible();
          });
    }
  }

  private static String run(String... arguments) {
    Run run = Run.of(CLUSTER.cluster(), arguments);
    assertThat(run.exit()).as("%s", run).isZero();
    return String.join("\n", run.out());
  }
}
