package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_NOT_ENROLLED;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNUSABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.id.ManagerId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Directories that are there a moment later than the agents that need them. */
@Tag(RealCluster.SHARING)
class LateVolumeIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosCluster cluster;
  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriter();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  void afterAPowerCutOfAllHostsEveryNodeRemembersItsData() throws IOException {
    List<PlannedNode> nodes = cluster.plan().nodes();
    List<ManagerId> managers =
        cluster.fetchStatus().orElseThrow().getManagersList().stream()
            .map(m -> new ManagerId(m.getId()))
            .toList();
    managers.forEach(cluster::killManager);
    nodes.forEach(node -> cluster.killHost(node.id()));
    for (PlannedNode node : nodes) {
      Files.move(node.dataDir(), hidden(node));
    }
    managers.forEach(cluster::startManager);
    nodes.forEach(node -> cluster.startAgent(node.id()));
    awaitNodes("to miss their data", node -> node.getState() == NODE_STATE_UNUSABLE, nodes);
    for (PlannedNode node : nodes) {
      Files.move(hidden(node), node.dataDir());
    }
  }

  /**
   * Without their state files, the agents are evidence for no commit, so no node could be primary.
   */
  @Test
  void afterAPowerCutOfAllHostsEveryAgentFindsItsStateFile() throws IOException {
    List<PlannedNode> nodes = cluster.plan().nodes();
    long epoch = CLUSTER.epoch();
    nodes.forEach(node -> cluster.killHost(node.id()));
    for (PlannedNode node : nodes) {
      Files.move(node.stateDir(), hidden(node));
    }
    nodes.forEach(node -> cluster.startAgent(node.id()));
    awaitNodes(
        "to miss their state files",
        node ->
            node.getState() == NODE_STATE_NOT_ENROLLED
                && node.getTrouble().contains("mounted late"),
        nodes);
    for (PlannedNode node : nodes) {
      // What the agent has written meanwhile lies below the mount point.
      Files.move(node.stateDir(), node.stateDir().resolveSibling("below-the-mount"));
      Files.move(hidden(node), node.stateDir());
    }
    assertThat(CLUSTER.awaitSteady().getEpoch()).isGreaterThan(epoch);
  }

  @Test
  void aStandbyWhoseDataAreMissingForAMomentIsNotMadeAgain() throws IOException {
    PlannedNode standby = planned(CLUSTER.testbed().standby(_ -> true).name());
    Object before = Files.getAttribute(standby.dataDir().resolve("base"), "unix:ino");
    cluster.killHost(standby.id());
    Files.move(standby.dataDir(), hidden(standby));
    cluster.startAgent(standby.id());
    awaitNodes("to miss its data", n -> n.getState() == NODE_STATE_UNUSABLE, List.of(standby));
    Files.move(hidden(standby), standby.dataDir());
    awaitNodes("to stream again", n -> n.getState() == NODE_STATE_STREAMING, List.of(standby));
    assertThat(Files.getAttribute(standby.dataDir().resolve("base"), "unix:ino")).isEqualTo(before);
  }

  private PlannedNode planned(String name) {
    return cluster.plan().nodes().stream()
        .filter(node -> node.id().name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private void awaitNodes(String what, Predicate<NodeStatus> wanted, List<PlannedNode> nodes) {
    List<String> names = nodes.stream().map(node -> node.id().name()).toList();
    var _ =
        cluster.await(
            what,
            RealCluster.SOON,
            status ->
                // A manager that has just started may not know the cluster yet.
                status.getClustersCount() > 0
                    && status.getClusters(0).getNodesList().stream()
                        .filter(node -> names.contains(node.getName()))
                        .allMatch(wanted));
  }

  private static Path hidden(PlannedNode node) {
    return node.dataDir().resolveSibling("not-mounted-yet");
  }
}
