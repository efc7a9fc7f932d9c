package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.NodeState;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Work by hand during a pause, and the ways back from it. */
@Tag(RealCluster.SHARING)
class PauseIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosCluster cluster;
  private ChaosWriter writer;
  private NodeId primary;
  private NodeId standby;
  private NodeId other;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriter();
    primary = cluster.findPrimary();
    List<NodeId> standbys =
        cluster.plan().nodes().stream()
            .map(PlannedNode::id)
            .filter(n -> !n.equals(primary))
            .toList();
    standby = standbys.getFirst();
    other = standbys.getLast();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("nightly")
  void aPrimaryThatIsRestartedByHandStaysPrimary() {
    long epoch = CLUSTER.epoch();
    run(0, "pause", "--reason", "new disks");
    pgCtl(standby, "stop");
    pgCtl(primary, "stop");
    killAgent(primary);
    cluster.startAgent(primary);
    await()
        .atMost(RealCluster.SOON)
        .until(() -> Run.of(cluster, "resume", "--dry-run").exit() == 0);

    assertThat(cluster.server(standby).findPostmaster()).isEmpty();
    assertThat(run(0, "status")).contains("paused", "new disks", "writes fail");
    assertThat(run(1, "check")).contains("primacy resume").doesNotContain("commits work");
    assertThat(run(1, "switchover", "--yes")).contains("is paused");
    pgCtl(primary, "start");
    awaitWrites();

    pgCtl(standby, "start");
    run(0, "pause", "--for", "3s");
    await()
        .atMost(RealCluster.SOON)
        .until(() -> String.join("", Run.of(cluster, "history").out()).contains("had run out"));
    assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
    assertThat(data(primary).resolve("standby.signal")).exists();
  }

  @Test
  @Tag("basic")
  void commitsThatOnlyAStoppedPrimaryHoldsSurvive() {
    run(0, "pause");
    pgCtl(standby, "stop");
    pgCtl(other, "stop");
    commitAlone(primary);
    awaitWrites();
    pgCtl(primary, "stop");
    pgCtl(standby, "start");
    pgCtl(other, "start");

    assertThat(run(0, "resume")).contains("started as the primary again");
    awaitWrites();
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(run(0, "status"))
                .containsPattern(
                    "became primary again; writes stopped for .*; no acknowledged commit lost"));
  }

  @Test
  void aSwitchoverByHandIsKeptOnRequest() throws IOException {
    run(0, "pause");
    String upstream =
        cluster
            .server(standby)
            .executeSql(
                "select current_setting('primary_conninfo') || ' port=' || current_setting('port')");
    pgCtl(primary, "stop");
    pgCtl(standby, "promote");
    commitAlone(standby);
    cluster.server(standby).executeSql("create table by_hand as select 7 as n");
    Files.copy(
        data(other).resolve("standby.signal"),
        data(primary).resolve("standby.signal"),
        StandardCopyOption.COPY_ATTRIBUTES);
    pgCtl(primary, "start");
    cluster
        .server(primary)
        .executeSql(
            "alter system set primary_conninfo = $$" + upstream + "$$; select pg_reload_conf()");
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            cluster
                .server(primary)
                .executeSql("select to_regclass('by_hand') is null")
                .equals("f"));

    assertThat(run(1, "resume"))
        .contains("--primary " + standby)
        .doesNotContain("--primary " + primary);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(run(0, "status")).contains("writes fail").doesNotContain("agent silent"));
    run(0, "resume", "--primary", standby.name());
    assertThat(CLUSTER.awaitSteady().getPrimary()).isEqualTo(standby.name());
    assertThat(run(0, "explain")).contains("promoted by hand");

    run(0, "switchover", "--yes", "--to", other.name());
    assertThat(cluster.server(other).executeSql("select n from by_hand; drop table by_hand"))
        .isEqualTo("7");
  }

  @Test
  @Tag("nightly")
  void oneOfTwoPrimariesMustBeDiscarded() {
    run(0, "pause");
    pgCtl(standby, "promote");
    awaitWrites();
    assertThat(run(1, "resume", "--primary", standby.name())).contains("--discard " + primary);
    pgCtl(standby, "stop", "-m", "immediate");

    assertThat(run(1, "resume")).contains("--discard " + standby);
    run(0, "resume", "--discard", standby.name());
    assertThat(CLUSTER.awaitSteady().getPrimary()).isEqualTo(primary.name());
  }

  @Test
  void aResumeAndARewindAreRoutineThroughout() {
    run(0, "pause");
    resumeWithoutAlarm("resume");

    run(0, "pause", "--node", standby.name());
    resumeWithoutAlarm("resume", "--node", standby.name());

    run(0, "pause", "--node", standby.name());
    pgCtl(standby, "promote");
    pgCtl(standby, "stop");
    var _ =
        cluster.await(
            "the report of the stop",
            RealCluster.SOON,
            status ->
                status.getClusters(0).getNodesList().stream()
                    .anyMatch(node -> node.getState() == NodeState.NODE_STATE_DOWN));
    resumeWithoutAlarm("resume", "--node", standby.name(), "--discard", standby.name());
    assertThat(cluster.fetchHistory().getRebuildsList().getLast().getNode())
        .isEqualTo(standby.name());
  }

  private void resumeWithoutAlarm(String... arguments) {
    try (var _ = new AlarmWatch(cluster)) {
      run(0, arguments);
      var _ = CLUSTER.awaitSteady();
    }
  }

  @Test
  void theOtherNodesFailOverWithoutAPausedOne() {
    run(0, "pause", "--node", primary.name());
    NodeId next = cluster.findPrimary();
    assertThat(next).isNotEqualTo(primary);
    assertThat(cluster.server(next).executeSql("show synchronous_standby_names"))
        .doesNotContain(primary.name());
    assertThat(run(1, "pause", "--node", next.name())).contains("writes would stop");
    run(0, "restart", "--node", next.name(), "--in-place", "--yes");
    pgCtl(primary, "stop");
    assertThat(run(0, "status")).contains(primary + " is paused");

    long epoch = CLUSTER.epoch();
    var _ = cluster.server(next).kill();
    await().atMost(RealCluster.SOON).until(() -> CLUSTER.epoch() > epoch);
    awaitWrites();
    assertThat(cluster.server(primary).findPostmaster()).isEmpty();
    run(0, "resume", "--node", primary.name());
  }

  @Test
  @Tag("nightly")
  void anOperatorReplacesAPrimaryWhoseHostIsLostDuringAPause() {
    run(0, "pause");
    pgCtl(primary, "stop");
    killAgent(primary);

    run(0, "resume", "--discard", primary.name());
    assertThat(run(1, "failover", "--to", standby.name(), "--yes")).contains("--primary-is-down");
    run(
        0,
        "failover",
        "--to",
        standby.name(),
        "--yes",
        "--primary-is-down",
        "--accept-data-loss",
        "0");
    awaitWrites();
    cluster.startAgent(primary);
  }

  private void killAgent(NodeId node) {
    ProcessHandle agent = cluster.agent(node).orElseThrow();
    agent.destroyForcibly();
    agent.onExit().join();
  }

  private void awaitWrites() {
    assertThat(writer.awaitMore(50, RealCluster.SOON)).isTrue();
  }

  private void commitAlone(NodeId node) {
    cluster
        .server(node)
        .executeSql("alter system set synchronous_standby_names = ''; select pg_reload_conf()");
  }

  private String run(int exit, String... arguments) {
    Run run = Run.of(cluster, arguments);
    String said = String.join("\n", run.out()) + "\n" + run.sentence();
    System.out.printf("$ primacy %s%n%s%n", String.join(" ", arguments), said);
    assertThat(run.exit()).as(said).isEqualTo(exit);
    return said;
  }

  private Path data(NodeId node) {
    return cluster.plan().nodes().stream()
        .filter(n -> n.id().equals(node))
        .findFirst()
        .orElseThrow()
        .dataDir();
  }

  private void pgCtl(NodeId node, String... arguments) {
    new HandMadeCluster(cluster).pgCtl(node, arguments);
  }
}
