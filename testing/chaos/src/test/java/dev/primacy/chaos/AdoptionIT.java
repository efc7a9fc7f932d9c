package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DOWN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.metrics.Page;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The life of one cluster that was set up by hand: observed, adopted, failed over and released. */
@Tag("nightly")
class AdoptionIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.withoutServers(3);

  private static final NodeId N1 = new NodeId("n1");
  private static final NodeId N2 = new NodeId("n2");
  private static final NodeId N3 = new NodeId("n3");
  private static final List<NodeId> NODES = List.of(N1, N2, N3);

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final HandMadeCluster byHand = new HandMadeCluster(cluster);

  @Test
  void aClusterThatWasMadeByHandIsAdoptedAndReleasedWithoutARestart() throws Exception {
    setUpByHand();
    List<String> untouched = fingerprints();
    observe();
    refuseOtherCommands();
    refuseBadNodes();
    assertThat(fingerprints()).isEqualTo(untouched);

    try (ChaosWriter writer =
        ChaosWriter.start(cluster.connectionString(), Duration.ofMillis(2), RealCluster.SOON)) {
      adoptUnderWrites(writer);
      keepWhatTheServersHad();
      failOver(writer);
      release(writer);
      waitForAStartingAgent();
      restartWithoutPrimacy(writer);
      assertThat(writer.compare().lost()).isEmpty();
    }
  }

  private void setUpByHand() throws IOException {
    byHand.makePrimary(N1);
    byHand.makeStandby(N2, N1);
    byHand.makeStandby(N3, N1);
    sql(
        N1,
        "alter system set synchronous_standby_names = 'ANY 1 (walreceiver)'; select pg_reload_conf()");
    awaitSynchronousStandbys(N1);
    for (NodeId node : NODES) {
      byHand.shortenHostFile(node);
    }
  }

  private void observe() {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    run(0, "cluster", "create", "demo", "--adopt", "failover.delay=1200ms");
    NODES.forEach(cluster::startAgent);
    ClusterStatus status =
        awaitStates(NODE_STATE_RUNNING, NODE_STATE_STREAMING, NODE_STATE_STREAMING);

    assertThat(status.getPrimary()).isEqualTo("n1");
    assertThat(status.getNodes(0).getTimeline()).isEqualTo(HandMadeCluster.TIMELINE);
    assertThat(run(0, "status"))
        .contains("only observes")
        .doesNotContain("synchronous_standby_names is not set");
    assertThat(run(0, "check", "--wait", "30s")).contains("n1 is primary");
    assertThat(run(0, "explain")).contains("only observed");
    assertThat(run(0, "topology")).contains("only observed").doesNotContain("standby");
    assertThat(run(0, "dsn")).contains("target_session_attrs");
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> {
          Page metrics = ScrapedMetrics.of(cluster).leader();
          assertThat(metrics.only("primacy_cluster_primary_up")).isOne();
          assertThat(metrics.of("primacy_node_lag_seconds")).hasSize(6);
        });
    assertThat(run(0, "adopt", "--dry-run"))
        .contains("n1, n2, n3:", "wal_log_hints", "No obstacle");
    assertThat(run(2, "adopt")).contains("needs --yes");
  }

  private void refuseOtherCommands() {
    for (String command :
        List.of(
            "switchover",
            "failover --to n2",
            "pause",
            "resume",
            "reload",
            "restart --rolling",
            "reinit n2",
            "backup verify")) {
      assertThat(run(1, command.split(" "))).contains("demo is only observed").hasLineCount(1);
    }
    assertThat(run(0, "config", "set", "demo", "parameters.temp_buffers=9MB", "--yes"))
        .contains("only after primacy adopt");
  }

  private void refuseBadNodes() throws IOException {
    byHand.pgCtl(N3, "promote");
    awaitStates(NODE_STATE_UNEXPECTED_PRIMARY, NODE_STATE_STREAMING, NODE_STATE_UNEXPECTED_PRIMARY);
    assertThat(run(1, "check")).contains("n1 and n3 run as primaries");
    assertRefused("n1 and n3 run as primaries");

    byHand.pgCtl(N3, "stop");
    byHand.startAsStandby(N3);
    awaitStates(NODE_STATE_RUNNING, NODE_STATE_STREAMING, NODE_STATE_CONNECTING);
    assertRefused("diverged");

    byHand.pgCtl(N3, "stop");
    DirectoryTree.remove(byHand.data(N3));
    Files.deleteIfExists(
        byHand.archive().resolve("%08X.history".formatted(HandMadeCluster.TIMELINE + 1)));
    byHand.initdb(N3);
    SortedMap<String, String> otherDatabase = DirectoryTree.of(byHand.data(N3));
    awaitStates(NODE_STATE_RUNNING, NODE_STATE_STREAMING, NODE_STATE_DOWN);
    assertRefused("system identifier");
    assertThat(DirectoryTree.of(byHand.data(N3))).isEqualTo(otherDatabase);

    DirectoryTree.remove(byHand.data(N3));
    byHand.makeStandby(N3, N1);
    awaitStates(NODE_STATE_RUNNING, NODE_STATE_STREAMING, NODE_STATE_STREAMING);
  }

  private void assertRefused(String obstacle) {
    assertThat(run(1, "adopt", "--yes"))
        .contains(obstacle, "nothing was changed")
        .containsOnlyOnce("remedy:");
  }

  /** A server that keeps its process was neither restarted nor cloned. */
  private void adoptUnderWrites(ChaosWriter writer) throws Exception {
    List<Long> before = postmasters();
    interruptAnAdoption();
    assertThat(run(0, "adopt", "--yes")).contains("loses no acknowledged commit", "1 of (n2 n3)");
    awaitWrites(writer);

    System.out.printf(
        "longest pause of writes during the adoption: %d ms%n", writer.longestPause().toMillis());
    assertThat(writer.gaps()).as("ended sessions").isEmpty();
    assertThat(postmasters()).isEqualTo(before);
    assertThat(run(0, "adopt", "--discard", "n2", "-o", "json"))
        .contains("ADOPTION_OUTCOME_NOTHING_TO_DO");
    run(0, "check", "--allow-pending-restart", "--wait", "30s");
  }

  /**
   * A lock holds the primary's agent in the middle of its work, while it and the leader are killed.
   */
  private void interruptAnAdoption() throws IOException {
    Process session = cluster.server(N1).startPsql();
    try (var statements = session.outputWriter(UTF_8)) {
      statements.write("begin; lock pg_authid in share mode; select 'locked';\n");
      statements.flush();
      assertThat(session.inputReader(UTF_8).readLine()).isEqualTo("locked");
      assertThat(run(4, "adopt", "--yes", "--wait", "1s")).contains("not complete");
      assertThat(run(1, "check")).contains("the adoption waits");
      ManagerId leader = CLUSTER.testbed().leader();
      cluster.killManager(leader);
      cluster.killAgent(N1);
      cluster.startManager(leader);
    }
    cluster.startAgent(N1);
  }

  private void keepWhatTheServersHad() {
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            NODES.stream()
                .allMatch(node ->
                    sql(node, "select slot_name from pg_replication_slots").contains("barman")));
    assertThat(sql(N1, "show work_mem; show temp_buffers")).isEqualTo("7MB\n9MB");
    ConnectionString app = cluster.connectionString();
    assertThatThrownBy(() ->
            DriverManager.getConnection(
                    "jdbc:postgresql://%s/postgres".formatted(cluster.plan().node(N1).postgres()),
                    app.user(),
                    app.password())
                .close())
        .hasMessageContaining("pg_hba.conf");
  }

  private void failOver(ChaosWriter writer) {
    cluster.killHost(N1);
    cluster.await(
        "a new primary",
        RealCluster.SOON,
        status -> status.getClustersList().stream().anyMatch(c -> c.getPrimary().matches("n2|n3")));
    cluster.startAgent(N1);
    var _ = CLUSTER.awaitSteady();
    awaitWrites(writer);
    String file = sql(cluster.findPrimary(), "select pg_walfile_name(pg_switch_wal())");
    await().atMost(RealCluster.SOON).until(() -> Files.exists(byHand.archive().resolve(file)));
  }

  private void release(ChaosWriter writer) {
    List<Long> before = postmasters();
    int gaps = writer.gaps().size();
    assertThat(run(0, "release", "--yes")).contains("is released");
    awaitWrites(writer);

    assertThat(postmasters()).isEqualTo(before);
    assertThat(writer.gaps()).hasSize(gaps);
    assertThat(run(0, "release")).contains("nothing was done");
    assertThat(run(0, "history")).contains("adopt", "released");
    run(0, "check", "--wait", "30s");
  }

  private void waitForAStartingAgent() {
    NodeId primary = cluster.findPrimary();
    cluster.killAgent(primary);
    assertThat(run(1, "adopt", "--yes", "--wait", "1s"))
        .contains("no answer yet from " + primary)
        .doesNotContain("--discard", "remove-node");
    cluster.startAgent(primary);
    assertThat(run(2, "adopt")).contains("needs --yes");
  }

  private void restartWithoutPrimacy(ChaosWriter writer) throws IOException {
    NodeId primary = cluster.findPrimary();
    NODES.forEach(cluster::killAgent);
    for (NodeId node : NODES) {
      DirectoryTree.remove(cluster.plan().node(node).stateDir());
      byHand.pgCtl(node, "stop");
      byHand.pgCtl(node, "start");
    }
    awaitSynchronousStandbys(primary);
    awaitWrites(writer);
  }

  private void awaitSynchronousStandbys(NodeId primary) {
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            sql(primary, "select count(*) from pg_stat_replication where sync_state = 'quorum'")
                .equals("2"));
  }

  private ClusterStatus awaitStates(NodeState... states) {
    return cluster
        .await(
            "the states " + List.of(states),
            RealCluster.SOON,
            status ->
                status.getClustersList().stream()
                    .flatMap(c -> c.getNodesList().stream())
                    .map(NodeStatus::getState)
                    .toList()
                    .equals(List.of(states)))
        .getClusters(0);
  }

  private static void awaitWrites(ChaosWriter writer) {
    assertThat(writer.awaitMore(50, RealCluster.SOON)).isTrue();
  }

  private List<String> fingerprints() {
    return List.of(byHand.fingerprint(N1), byHand.fingerprint(N2));
  }

  private List<Long> postmasters() {
    return NODES.stream()
        .map(node -> cluster.server(node).findPostmaster().orElseThrow().pid())
        .toList();
  }

  private String sql(NodeId node, String statement) {
    return cluster.server(node).executeSql(statement);
  }

  private String run(int exit, String... arguments) {
    Run run = Run.of(cluster, arguments);
    String said =
        Stream.concat(run.out().stream(), run.err().stream()).collect(Collectors.joining("\n"));
    System.out.printf("$ primacy %s%n%s%n", String.join(" ", arguments), said);
    assertThat(run.exit()).as(said).isEqualTo(exit);
    return said;
  }
}
