package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Durability;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.NodePostgres;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Changes the policy of a running cluster, while a client writes. */
@Tag(RealCluster.SHARING)
class PolicyChangeIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private final ChaosCluster cluster = CLUSTER.cluster();
  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    writer = CLUSTER.startWriter();
  }

  @AfterEach
  void noRowIsLost() throws SQLException {
    set(
        "failover.delay=1200ms failover.fence=lease synchronous.standbys=1 synchronous.remote_apply=false");
    CLUSTER.requireAllRows(writer);
  }

  /** The delay is far above the stall, so that a busy machine cannot make up the difference. */
  @Test
  @Tag("nightly")
  void aStalledHostWithTheLeaderKeepsItsPrimaryAndACrashWaitsForNothing() {
    Duration delay = Duration.ofSeconds(30);
    set("failover.delay=%ds".formatted(delay.toSeconds()));
    NodeId primary = CLUSTER.primary();
    long epoch = CLUSTER.epoch();
    ManagerId leader = CLUSTER.testbed().leader();

    try (FrozenProcesses _ = cluster.freezeManager(leader);
        FrozenProcesses _ = cluster.freezeHost(primary)) {
      assertThat(writer.awaitMore(10, Duration.ofSeconds(8)))
          .as("writes on another node")
          .isFalse();
    }
    requireWrites();
    assertThat(CLUSTER.awaitSteady().getBegunEpoch()).isEqualTo(epoch);

    var _ = cluster.server(primary).kill();
    var _ =
        cluster.await(
            "a failover", delay.dividedBy(2), s -> s.getClusters(0).getBegunEpoch() > epoch);
    requireWrites();
  }

  @Test
  void standbysAndLeaseChangeWithoutANewEpoch() {
    long epoch = CLUSTER.epoch();
    assertThat(run("synchronous.standbys=3").sentence()).contains("more standbys than the 2");

    setAndAwait("failover.delay=20s synchronous.standbys=2", 2);
    setAndAwait("synchronous.standbys=0 failover.fence=command", 0);
    setAndAwait("failover.fence=lease", 0);
    setAndAwait("failover.delay=10s", 0);
    setAndAwait("failover.fence=command", 0);
    setAndAwait("synchronous.standbys=2", 2);

    assertThat(status().getBegunEpoch()).isEqualTo(epoch);
  }

  @Test
  void remoteApplyLetsCommitsWaitForReplayAndSaysSo() {
    NodePostgres primary = cluster.server(CLUSTER.primary());
    NodePostgres standby = cluster.server(CLUSTER.testbed().standby(_ -> true));
    setAndAwait("failover.delay=20s synchronous.standbys=2 synchronous.remote_apply=true", 2);
    awaitSynchronousCommit(standby, "remote_apply");

    var _ = standby.executeSql("select pg_wal_replay_pause()");
    Thread commit =
        Thread.startVirtualThread(
            () -> primary.executeSql("select pg_logical_emit_message(true, 'test', '')"));
    try {
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(Run.of(cluster, "status").out())
                  .anyMatch(line -> line.contains("has not replayed the commits")));
      assertThat(commit.isAlive()).isTrue();

      set("synchronous.remote_apply=false");
      awaitSynchronousCommit(primary, "on");
      assertThat(run("synchronous.remote_apply=true").sentence()).contains("is paused");
    } finally {
      var _ = standby.executeSql("select pg_wal_replay_resume()");
    }
    await().atMost(RealCluster.SOON).until(() -> !commit.isAlive());
  }

  private static void awaitSynchronousCommit(NodePostgres server, String value) {
    await()
        .atMost(RealCluster.SOON)
        .until(() -> server.executeSql("show synchronous_commit").equals(value));
  }

  private void setAndAwait(String settings, int required) {
    set(settings);
    await()
        .atMost(RealCluster.SOON)
        .until(() -> {
          Durability rule = status().getDurability();
          return rule.getRequired() == required
              && rule.getPendingCount() == 0
              && !rule.getLeasePending();
        });
    assertThat(cluster.server(CLUSTER.primary()).executeSql("show synchronous_standby_names"))
        .matches(required == 0 ? "" : "ANY " + required + " .*");
    requireWrites();
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            status().getNodesList().stream()
                    .filter(n -> n.getState() == NODE_STATE_STREAMING)
                    .count()
                == 2);
  }

  private void requireWrites() {
    assertThat(writer.awaitMore(20, RealCluster.SOON)).as("writes").isTrue();
  }

  private ClusterStatus status() {
    return cluster.await("an answer", RealCluster.SOON, _ -> true).getClusters(0);
  }

  private void set(String settings) {
    Run run = run(settings);

    assertThat(run.exit()).as("%s", run).isZero();
  }

  private Run run(String settings) {
    return Run.of(cluster, ("config set --yes " + settings).split(" "));
  }
}
