package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The life of a cascade that was made by hand: n1 is primary, n2 follows it, and n3 follows n2. */
class CascadeIT {
  @RegisterExtension
  static final RealCluster CLUSTER =
      RealCluster.withoutServers(3).using(TestPostgres.withFailoverSlots());

  private static final NodeId N1 = new NodeId("n1");
  private static final NodeId N2 = new NodeId("n2");
  private static final NodeId N3 = new NodeId("n3");
  private static final List<NodeId> NODES = List.of(N1, N2, N3);
  private static final String RULE = "show synchronous_standby_names";
  private static final String COPIES =
      "select count(*) from pg_replication_slots where synced and not temporary";

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final HandMadeCluster byHand = new HandMadeCluster(cluster);

  @Test
  void aCascadeIsAdoptedSurvivesItsUpstreamAndThePrimaryAndIsReleased() throws Exception {
    setUpByHand();
    adopt();
    try (ChaosWriter writer =
        ChaosWriter.start(cluster.connectionString(), Duration.ofMillis(20))) {
      showTheCascadeAndMoveItsSlots();
      substituteForTheUpstream(writer);
      release();
      run(0, "adopt", "--yes");
      awaitCascade();
      try (FrozenProcesses _ = cluster.freezeHost(N1)) {
        eventually(() -> assertThat(cluster.findPrimary()).isEqualTo(N2));
        assertThat(writer.awaitMore(20, RealCluster.SOON)).isTrue();
        assertThat(sql(N2, RULE)).contains("n3");
      }
      eventually(() -> assertThat(node(N1).getState()).isNotEqualTo(NODE_STATE_UNEXPECTED_PRIMARY));
      assertThat(writer.compare().lost()).isEmpty();
    }
  }

  private void setUpByHand() throws IOException {
    byHand.makePrimary(N1);
    sql(N1, "alter system set wal_level = logical");
    byHand.pgCtl(N1, "restart");
    byHand.makeStandby(N2, N1);
    byHand.makeStandby(N3, N2);
    sql(N2, "select pg_create_physical_replication_slot('old', true)");
    sql(N3, "alter system set primary_slot_name = old; select pg_reload_conf()");
    for (NodeId node : NODES) {
      byHand.shortenHostFile(node);
    }
  }

  private void adopt() throws IOException {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    run(0, "cluster", "create", "demo", "--adopt", "failover.delay=1200ms");
    NODES.forEach(cluster::startAgent);
    eventually(() -> assertThat(run(1, "adopt", "--dry-run")).contains("set agent.tags.upstream"));

    Path file = cluster.plan().node(N3).configFile();
    Files.writeString(
        file, Files.readString(file).replace("agent:\n", "agent:\n  tags: {upstream: n2}\n"));
    Libc.kill(Math.toIntExact(cluster.agent(N3).orElseThrow().pid()), Libc.SIGHUP);
    eventually(() -> run(0, "adopt", "--dry-run"));
    run(0, "adopt", "--yes");
    awaitCascade();
  }

  private void showTheCascadeAndMoveItsSlots() {
    assertThat(run(0, "status")).contains("streaming from n2", "never synchronous");
    assertThat(run(0, "check", "--allow-pending-restart", "--wait", "30s"))
        .contains("a failover would work");
    assertThat(run(1, "switchover", "--to", "n3", "--yes"))
        .contains("n3 streams from another standby");

    String end = sql(N1, "select pg_current_wal_lsn()");
    String slot =
        "select active, restart_lsn > '%s' from pg_replication_slots where slot_name = 'primacy_n3'"
            .formatted(end);
    eventually(() -> {
      assertThat(sql(N1, slot)).isEqualTo("f|t");
      assertThat(sql(N2, slot)).isEqualTo("t|t");
      assertThat(slots(N2)).doesNotContain("old");
      assertThat(slots(N3)).contains("barman", "primacy__archive");
      assertThat(node(N3).hasLagBytes()).isTrue();
    });
  }

  private void substituteForTheUpstream(ChaosWriter writer) {
    sql(N1, "select pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");

    cluster.killAgent(N2);
    var _ = cluster.server(N2).kill();
    eventually(() -> assertThat(sql(N1, RULE)).contains("n3"));
    assertThat(writer.awaitMore(20, RealCluster.SOON)).isTrue();
    assertThat(run(1, "check")).contains("from the primary instead of n2");
    eventually(() -> {
      sql(N1, "select pg_replication_slot_advance('cdc', pg_current_wal_lsn())");
      assertThat(sql(N3, COPIES)).isEqualTo("1");
    });

    cluster.startAgent(N2);
    awaitCascade();
    assertThat(slots(N3)).doesNotContain("cdc");
    sql(N1, "select pg_drop_replication_slot('cdc')");
  }

  private void release() {
    run(0, "release", "--yes");
    String end = sql(N1, "select pg_current_wal_lsn()");
    eventually(() ->
        assertThat(sql(N3, "select pg_last_wal_replay_lsn() > '%s'".formatted(end)))
            .isEqualTo("t"));
    assertThat(sql(N3, "show primary_conninfo"))
        .doesNotContain("primacy.primary", "target_session_attrs");
    for (NodeId node : NODES) {
      assertThat(
              sql(node, "select slot_name from pg_replication_slots where restart_lsn is not null"))
          .doesNotContain("primacy_n3");
    }
  }

  private void awaitCascade() {
    eventually(() -> {
      assertThat(node(N3).getUpstream()).isEqualTo("n2");
      assertThat(node(N3).getState()).isEqualTo(NODE_STATE_STREAMING);
      assertThat(sql(N1, RULE)).contains("n2").doesNotContain("n3");
      assertThat(sql(N2, "select application_name from pg_stat_replication")).contains("n3_");
      assertThat(sql(N1, "select application_name from pg_stat_replication")).doesNotContain("n3_");
    });
  }

  private NodeStatus node(NodeId id) {
    return cluster.fetchStatus().orElseThrow().getClusters(0).getNodes(NODES.indexOf(id));
  }

  private List<String> slots(NodeId node) {
    return sql(node, "select slot_name from pg_replication_slots").lines().toList();
  }

  private String sql(NodeId node, String statement) {
    return cluster.server(node).executeSql(statement);
  }

  private String run(int exit, String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as(run.toString()).isEqualTo(exit);
    return run.toString();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(RealCluster.SOON).ignoreExceptions().untilAsserted(assertion);
  }
}
