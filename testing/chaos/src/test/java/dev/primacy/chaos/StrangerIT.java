package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a program that streams under the name of a node and acknowledges WAL that the node does not
 * have.
 */
@Tag(RealCluster.SHARING)
class StrangerIT {

  private static final int SOME_ROWS = 50;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @TempDir Path received;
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
  void whatAnUnknownClientAcknowledgesIsNotLostWithThePrimary() throws Exception {
    NodeId old = cluster.findPrimary();
    NodePostgres primary = cluster.server(old);
    List<PlannedNode> nodes = new ArrayList<>(cluster.plan().nodes());
    PlannedNode host = nodes.stream().filter(n -> n.id().equals(old)).findFirst().orElseThrow();
    nodes.remove(host);
    List<FrozenProcesses> standbys = nodes.stream().map(n -> cluster.freezeServer(n.id())).toList();
    Process foreignClient = null;
    try {
      await().atMost(RealCluster.SOON).until(() -> !hasFlushed(primary));
      foreignClient = receive(host, name(primary, nodes.getFirst().id()));
      await().atMost(RealCluster.SOON).until(() -> hasFlushed(primary));
      var _ = primary.kill();
    } finally {
      standbys.forEach(FrozenProcesses::close);
      if (foreignClient != null) {
        foreignClient.destroyForcibly().waitFor();
      }
    }
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
  }

  /**
   * Whether a standby has confirmed all WAL that the primary has flushed, so that commits continue.
   */
  private static boolean hasFlushed(NodePostgres primary) {
    return primary
        .executeSql("select max(flush_lsn) >= pg_current_wal_flush_lsn() from pg_stat_replication")
        .equals("t");
  }

  private static String name(NodePostgres primary, NodeId node) {
    String names = primary.executeSql("show synchronous_standby_names");
    return names.replaceAll(".*\\b(%s_\\d+)\\b.*".formatted(node.name()), "$1");
  }

  private Process receive(PlannedNode host, String name) throws IOException {
    String source =
        "host=%s port=%d user=primacy_replication application_name=%s passfile=%s"
            .formatted(
                host.postgres().host(),
                host.postgres().port(),
                name,
                host.directory().resolve("state/replication.pgpass"));
    List<String> command =
        List.of(
            cluster.plan().binDir().resolve("pg_receivewal").toString(),
            "--synchronous",
            "--directory=" + received,
            "--dbname=" + source);
    return new ProcessBuilder(command).inheritIO().start();
  }
}
