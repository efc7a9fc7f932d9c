package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.LoopDisks;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.NodePostgres;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests standbys that are slow to flush or to replay (decision 0064). */
@Tag("nightly")
@Tag("alone")
class SlowStandbyIT {

  private static final LoopDisks DISKS = new LoopDisks(LoopDisks.Feature.LIMITS);

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.on(DISKS, 3);

  private final ChaosCluster cluster = CLUSTER.cluster();
  private ChaosWriter writer;
  private NodeId standby;

  @BeforeEach
  void startWriter() throws SQLException {
    writer = CLUSTER.startWriter();
    standby = CLUSTER.testbed().standby(_ -> true);
  }

  @AfterEach
  void noRowIsLost() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  /** The frozen receiver stands for one long fsync, whose length a real queue leaves to chance. */
  @Test
  void aStandbyWithABusyDiskLeavesTheRuleLateAndKeepsItsStream() {
    NodePostgres primary = cluster.server(CLUSTER.primary());
    String streams =
        "select array_agg(pid order by pid) from pg_stat_replication where sync_priority > 0";
    String before = primary.executeSql(streams);
    Repair slow = slowDownDisk();
    Callable<String> streamsWhileBusy =
        () -> {
          var _ = slowDownDisk();
          return primary.executeSql(streams);
        };
    ConditionFactory busy =
        await().pollInSameThread().pollInterval(Duration.ofSeconds(2)).atMost(RealCluster.SOON);
    try (FrozenProcesses _ = freeze("walreceiver")) {
      busy.during(Duration.ofSeconds(6)).until(streamsWhileBusy, before::equals);
      busy.until(streamsWhileBusy, now -> !now.equals(before));
    } finally {
      slow.apply();
    }
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> assertThat(primary.executeSql(streams)).isEqualTo(before));
  }

  @Test
  void theWaitForAFollowersReplayIsExplainedAndEndsWithTheFallback() {
    NodeId old = CLUSTER.primary();
    Repair host;
    try (FrozenProcesses _ = freeze("startup")) {
      // With such a backlog, the other standby is chosen.
      String end =
          cluster
              .server(old)
              .executeSql(
                  "select max(pg_logical_emit_message(true, '', repeat('x', 1 << 20))) from generate_series(1, 80)");
      await()
          .atMost(RealCluster.SOON)
          .until(() ->
              cluster
                  .server(old)
                  .executeSql(
                      "select count(replay_lsn >= '%1$s' or null) = 1 and min(flush_lsn) >= '%1$s' from pg_stat_replication"
                          .formatted(end))
                  .equals("t"));
      host = CLUSTER.testbed().killHost(old);
      var _ =
          cluster.await(
              "commits that wait", RealCluster.SOON, s -> s.getClusters(0).hasCommitWait());
      for (String command : List.of("status", "explain")) {
        assertThat(String.join("\n", Run.of(cluster, command).out()))
            .contains(
                "must replay its WAL before it connects",
                "of WAL to replay",
                "synchronous.fallback");
      }

      setFallback("2s");

      assertThat(writer.awaitMore(20, RealCluster.SOON)).as("writes").isTrue();
    }
    var _ =
        cluster.await(
            "synchronous commits",
            RealCluster.SOON,
            s -> s.getClusters(0).getDurability().getRequired() == 1);
    setFallback("auto");
    host.apply();
  }

  /**
   * Writes the standby's backlog at a normal speed, and then makes its disk slow. Call it every few
   * seconds: ext4's journal passes the throttle in bursts, and the throttle then holds back all
   * writes to make up for that. After 5 s without a write, the disk would count as hung, not busy.
   */
  private Repair slowDownDisk() {
    DISKS.dataVolume(standby).limit();
    DISKS.flush(standby);
    return DISKS.slowTo(standby, 3);
  }

  private FrozenProcesses freeze(String kind) {
    List<ProcessHandle> processes = ServerProcesses.list(cluster.server(standby), kind);
    assertThat(processes).hasSize(1);
    return FrozenProcesses.of(processes);
  }

  private void setFallback(String time) {
    Run run = Run.of(cluster, "config", "set", "--yes", "synchronous.fallback=" + time);
    assertThat(run.exit()).as("%s", run).isZero();
  }
}
