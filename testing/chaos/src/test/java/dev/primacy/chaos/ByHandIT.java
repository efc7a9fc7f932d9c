package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import java.io.File;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What people do to a server without a word to Primacy, at the worst moment. */
@Tag(RealCluster.SHARING)
class ByHandIT {

  private static final int SOME_ROWS = 200;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosCluster cluster;
  private ChaosWriter writer;
  private long firstEpoch;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriter();
    firstEpoch = CLUSTER.awaitSteady().getEpoch();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("nightly")
  void aStandbyThatWasPromotedByHandNeverPassesForTheNextPrimary() {
    NodeId primary = cluster.findPrimary();
    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    NodePostgres promoted = cluster.server(standby);
    List<FrozenProcesses> managers =
        cluster.fetchStatus().orElseThrow().getManagersList().stream()
            .map(m -> cluster.freezeManager(new ManagerId(m.getId())))
            .toList();
    try {
      promoteByHand(promoted);
      await().atMost(RealCluster.SOON).ignoreExceptions().until(() -> isStandby(promoted));
      assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
      var _ = cluster.server(primary).kill();
    } finally {
      managers.forEach(FrozenProcesses::close);
    }
    awaitRejoin(standby);
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
  }

  @Test
  void aStandbyThatWasPromotedByHandAMomentAgoIsNoReasonToLoseARow() {
    NodeId primary = cluster.findPrimary();
    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    promoteByHand(cluster.server(standby));
    var _ = cluster.server(primary).kill();
    awaitRejoin(standby);
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
  }

  /** The agent ends, instead of taking its server for a failed one. */
  @Test
  @Tag("nightly")
  void anAgentThatCanOpenNoFilesCausesNoFailover() throws Exception {
    NodeId primary = cluster.findPrimary();
    ProcessHandle agent = cluster.agent(primary).orElseThrow();
    List<String> limit = List.of("prlimit", "--pid", Long.toString(agent.pid()), "--nofile=20:");
    Process limited =
        new ProcessBuilder(cluster.plan().user().wrapCommand(limit)).inheritIO().start();
    assertThat(limited.waitFor()).isZero();
    await().atMost(RealCluster.SOON).until(() -> !agent.isAlive());
    cluster.startAgent(primary);
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
    assertThat(cluster.findPrimary()).isEqualTo(primary);
  }

  /** As an upgrade of packages does, if every host has the same timer. */
  @Test
  void everyServerMayBeRestartedAtOnce() throws Exception {
    LocalClusterLayout plan = cluster.plan();
    List<Process> restarts = new ArrayList<>();
    for (PlannedNode node : plan.nodes()) {
      String program = plan.binDir().resolve("pg_ctl").toString();
      String data = node.dataDir().toString();
      // If the agent starts the server again between two polls of pg_ctl, then pg_ctl waits for the
      // new server to stop, until its own timeout. So that timeout is shorter than this test's.
      List<String> restart =
          List.of(program, "restart", "-D", data, "-m", "fast", "-t", "10", "-l", "/dev/null");
      restarts.add(
          new ProcessBuilder(plan.user().wrapCommand(restart))
              .directory(new File("/"))
              .inheritIO()
              .start());
    }
    for (Process restart : restarts) {
      assertThat(restart.waitFor(1, TimeUnit.MINUTES)).isTrue();
    }
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
  }

  /** The writer may have reached the promoted server. Only an operator gives such a commit up. */
  private void awaitRejoin(NodeId node) {
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .until(() -> {
          Optional<NodeStatus> now = findStatus(node);
          if (now.filter(NodeStatus::getKeepsData).isPresent()) {
            var _ = Run.of(cluster, "reinit", node.name(), "--yes", "--wait", "0");
          }
          return now.filter(n ->
                  Set.of(NODE_STATE_STREAMING, NODE_STATE_RUNNING).contains(n.getState())
                      && n.getPromisedEpoch() > firstEpoch)
              .isPresent();
        });
  }

  private Optional<NodeStatus> findStatus(NodeId node) {
    return cluster.fetchStatus().stream()
        .flatMap(status -> status.getClustersList().stream())
        .flatMap(status -> status.getNodesList().stream())
        .filter(status -> status.getName().equals(node.name()))
        .findFirst();
  }

  private static void promoteByHand(NodePostgres standby) {
    String before = newestHistory(standby);
    assertThat(standby.executeSql("select pg_promote(false)")).isEqualTo("t");
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(() -> newestHistory(standby).compareTo(before) > 0);
  }

  private static String newestHistory(NodePostgres server) {
    return server.executeSql(
        "select coalesce(max(name), '') from pg_ls_dir('pg_wal') name where name ~ 'history$'");
  }

  private static boolean isStandby(NodePostgres server) {
    return server.executeSql("select pg_is_in_recovery()").equals("t");
  }
}
