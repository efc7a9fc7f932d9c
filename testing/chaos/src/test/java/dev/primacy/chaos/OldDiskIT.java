package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** All hosts lose power, and one of them returns with an older copy of its disk. */
@Tag(RealCluster.SHARING)
class OldDiskIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private final ChaosCluster cluster = CLUSTER.cluster();

  /** Only the managers can know what is missing there, and they have been off, too. */
  @Test
  void theOldPrimaryIsNotPrimaryAgainWithAnOlderCopyOfItsDisk() throws Exception {
    try (ChaosWriter writer = CLUSTER.startWriter()) {
      PlannedNode host = cluster.plan().node(CLUSTER.primary());
      Path copy = host.dataDir().resolveSibling("copy");

      long epoch = CLUSTER.epoch();
      nodes().forEach(cluster::killHost);
      Files.createDirectory(copy);
      copy(host.dataDir(), copy);
      copy(host.stateDir(), copy);
      nodes().forEach(cluster::startAgent);
      await().atMost(RealCluster.SOON).until(() -> CLUSTER.epoch() > epoch);
      awaitPrimary(host.id());
      assertThat(writer.awaitMore(100, RealCluster.SOON)).as("rows that the copy lacks").isTrue();
      awaitSaved(Instant.now());

      List<ManagerId> managers = cutPower();
      putBack(copy, host.dataDir());
      putBack(copy, host.stateDir());
      managers.forEach(cluster::startManager);
      cluster.startAgent(host.id());
      // The verdict lasts. The node's state "restored" ends as soon as its agent has enrolled
      // again.
      var _ =
          cluster.await(
              "the verdict on the old copy",
              RealCluster.SOON,
              status ->
                  status.getClustersCount() > 0
                      && status.getClusters(0).getVerdict() == Verdict.VERDICT_STATE_LOST);
      nodes().stream().filter(node -> !node.equals(host.id())).forEach(cluster::startAgent);
      CLUSTER.requireAllRows(writer);
    }
  }

  private List<NodeId> nodes() {
    return cluster.plan().nodes().stream().map(PlannedNode::id).toList();
  }

  private List<ManagerId> cutPower() {
    List<ManagerId> managers = cluster.plan().managers().stream().map(PlannedManager::id).toList();
    managers.forEach(cluster::killManager);
    nodes().forEach(cluster::killHost);
    return managers;
  }

  private void awaitPrimary(NodeId wanted) throws SQLException {
    if (!CLUSTER.awaitSteady().getPrimary().equals(wanted.name())) {
      cluster.startSwitchover(wanted);
      var _ =
          cluster.await(
              "the switchover",
              RealCluster.SOON,
              s -> s.getClusters(0).getPrimary().equals(wanted.name()));
      var _ = CLUSTER.awaitSteady();
    }
  }

  /** Waits until every manager has saved how far the nodes had come at {@code time}. */
  private void awaitSaved(Instant time) {
    var _ =
        cluster.await(
            "to save how far the nodes have come",
            RealCluster.SOON,
            _ ->
                cluster.plan().managers().stream()
                    .allMatch(manager -> isNewer(manager.dataDir().resolve("nodes"), time)));
  }

  private static boolean isNewer(Path file, Instant time) {
    try {
      return Files.getLastModifiedTime(file).compareTo(FileTime.from(time)) > 0;
    } catch (IOException e) {
      return false;
    }
  }

  private static void copy(Path directory, Path to) throws IOException, InterruptedException {
    run("cp", "-a", directory.toString(), to.toString());
  }

  private static void putBack(Path copy, Path directory) throws IOException, InterruptedException {
    run("rm", "-r", directory.toString());
    run("mv", copy.resolve(directory.getFileName()).toString(), directory.toString());
  }

  private static void run(String... command) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }
}
