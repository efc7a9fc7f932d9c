package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.RebuildReason;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.NodePostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Standbys that were away for so long that the primary no longer has the WAL that they need. */
@Tag(RealCluster.SHARING)
@Tag("nightly")
class RemovedWalIT {

  // More than a primary usually keeps, in files of 16 MB.
  private static final int FILES = 90;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @Test
  void aStandbyIsCloned() throws SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    cluster.killHost(standbys().getFirst());
    removeWal();
    cluster.startAgent(standbys().getFirst());
    awaitRebuild(List.of(standbys().getFirst()));
    CLUSTER.requireAllRows(writer);
  }

  /** No commit is possible before one of them has been cloned. */
  @Test
  @Tag("nightly")
  void soAreAllStandbysTogether() throws SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriter();
    List<NodeId> standbys = standbys();
    standbys.forEach(cluster::killHost);
    removeWal();
    standbys.forEach(cluster::startAgent);
    awaitRebuild(standbys);
    CLUSTER.requireAllRows(writer);
  }

  /** The standby's slot keeps more WAL than usual. */
  @Test
  @Tag("nightly")
  void aStandbyThatIsSoonBackIsNotCloned() throws SQLException, IOException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    NodeId standby = standbys().getFirst();
    Path mark = cluster.plan().node(standby).dataDir().resolve("base/mark");
    Files.createFile(mark);
    cluster.killHost(standby);
    write(FILES);
    cluster.startAgent(standby);
    CLUSTER.requireAllRows(writer);
    assertThat(mark).as("something that no clone has").exists();
  }

  /** Lets the primary keep hardly any WAL, as an operator with a small disk might. */
  private static void removeWal() {
    NodePostgres primary = CLUSTER.cluster().server(CLUSTER.primary());
    var _ = primary.executeSql("alter system set max_slot_wal_keep_size = '64MB'");
    var _ = primary.executeSql("alter system set wal_keep_size = '64MB'");
    var _ = primary.executeSql("select pg_reload_conf()");
    write(FILES / 4);
    var _ = primary.executeSql("alter system reset max_slot_wal_keep_size");
    var _ = primary.executeSql("alter system reset wal_keep_size");
    var _ = primary.executeSql("select pg_reload_conf()");
  }

  /** Writes WAL into nearly empty files, and lets the primary remove what it does not keep. */
  private static void write(int files) {
    NodePostgres primary = CLUSTER.cluster().server(CLUSTER.primary());
    for (int i = 0; i < files; i += 5) {
      var _ =
          primary.executeSql(
              "select pg_logical_emit_message(false, 'x', 'x'), pg_switch_wal();".repeat(5));
    }
    var _ = primary.executeSql("checkpoint");
  }

  private static List<NodeId> standbys() {
    NodeId primary = CLUSTER.primary();
    return CLUSTER.cluster().plan().nodes().stream()
        .map(node -> node.id())
        .filter(node -> !node.equals(primary))
        .toList();
  }

  /** Watches all standbys at once, because the status shows a clone only while it lasts. */
  private static void awaitRebuild(List<NodeId> standbys) {
    Set<NodeId> cloned = new HashSet<>();
    await(standbys + " to be cloned because WAL was removed")
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofMillis(25))
        .until(() -> {
          CLUSTER.cluster().fetchStatus().stream()
              .flatMap(status -> status.getClusters(0).getNodesList().stream())
              .filter(node -> node.getRebuild() == RebuildReason.REBUILD_REASON_WAL_REMOVED)
              .forEach(node -> cloned.add(new NodeId(node.getName())));
          return cloned.containsAll(standbys);
        });
  }
}
