package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Absence;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.MissingSyncStandby;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.metrics.Page;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A primary that runs and cannot commit is seen, with the standbys that it waits for. */
@Tag(RealCluster.SHARING)
class StalledCommitsIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @Test
  void aPrimaryWhoseStandbysAreFrozenIsNotCalledHealthy() throws SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    NodeId primary = cluster.findPrimary();
    long epoch = CLUSTER.epoch();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    List<NodeId> standbys =
        cluster.plan().nodes().stream()
            .map(node -> node.id())
            .filter(node -> !node.equals(primary))
            .toList();
    try (FrozenProcesses _ = cluster.freezeServer(standbys.getFirst());
        FrozenProcesses _ = cluster.freezeServer(standbys.getLast())) {
      cluster.await(
          "word that commits wait for both standbys",
          RealCluster.SOON,
          s -> isMissing(s.getClusters(0), standbys));
      Page leader = ScrapedMetrics.of(cluster).leader();
      assertThat(leader.only("primacy_cluster_commit_wait_seconds")).isGreaterThanOrEqualTo(2);
      assertThat(leader.only("primacy_cluster_primary_up")).isZero();
      assertThat(Run.of(cluster, "status").out().getFirst()).contains("writes hang");
      awaitHistory("ongoing +too few standbys acknowledged commits");
    }
    int before = writer.countAcknowledged();
    await().atMost(RealCluster.SOON).until(() -> writer.countAcknowledged() > before);
    cluster.await(
        "no word of it any more", RealCluster.SOON, s -> !s.getClusters(0).hasCommitWait());
    assertThat(CLUSTER.epoch()).as("nobody was replaced").isEqualTo(epoch);
    awaitHistory("\\d s +too few standbys acknowledged commits");
    assertThat(String.join("\n", Run.of(cluster, "status").out()))
        .containsPattern("too few standbys acknowledged commits; writes stopped for \\d");
    CLUSTER.requireAllRows(writer);
  }

  private static void awaitHistory(String pattern) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(String.join("\n", Run.of(CLUSTER.cluster(), "history").out()))
                .containsPattern(pattern));
  }

  private static boolean isMissing(ClusterStatus status, List<NodeId> standbys) {
    return status.getCommitWait().getMissingList().stream()
        .filter(m -> m.getAbsence() == Absence.ABSENCE_NOT_CONNECTED)
        .map(MissingSyncStandby::getNode)
        .toList()
        .equals(standbys.stream().map(NodeId::name).sorted().toList());
  }
}
