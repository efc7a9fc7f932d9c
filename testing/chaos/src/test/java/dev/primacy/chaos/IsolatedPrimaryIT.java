package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.os.linux.RunningProcesses;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a primary that hears no leader, and to which no standby replies. */
@Tag(RealCluster.SHARING)
class IsolatedPrimaryIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private static final Duration LIMIT = Duration.ofSeconds(5);

  @Test
  void itRunsWhileItsStandbysConfirmItAndThenStatusSaysWhyItStopped() throws SQLException {
    ChaosWriter writer = CLUSTER.startWriter();
    ChaosCluster cluster = CLUSTER.cluster();
    NodeId primary = CLUSTER.primary();
    List<NodeId> standbys =
        cluster.plan().nodes().stream().map(n -> n.id()).filter(n -> !n.equals(primary)).toList();
    setLimit(LIMIT.toSeconds() + "s");
    List<ManagerId> majority = cluster.plan().managers().stream().skip(1).map(m -> m.id()).toList();
    Repair managers = CLUSTER.testbed().killManagers(majority);

    try (FrozenProcesses _ = freeze(standbys, "walreceiver")) {
      await()
          .during(LIMIT.multipliedBy(2))
          .atMost(RealCluster.SOON)
          .until(() -> cluster.server(primary).executeSql("select 1").equals("1"));
    }
    try (FrozenProcesses _ = freeze(standbys, "")) {
      await()
          .atMost(RealCluster.SOON)
          .until(() ->
              cluster.fetchStatus().orElseThrow().getClusters(0).getVerdict()
                  == Verdict.VERDICT_SHUT_DOWN);
      // The outages of the last hour include those of other tests.
      assertThat(String.join("\n", Run.of(cluster, "status").out()).replaceAll(".* ago: .*", ""))
          .contains("shut down", "failover.isolation_limit")
          .doesNotContain("crashed");
    }

    managers.apply();
    CLUSTER.requireAllRows(writer);
    setLimit("30s");
  }

  private static void setLimit(String limit) {
    Run run = Run.of(CLUSTER.cluster(), "config", "set", "failover.isolation_limit=" + limit);
    assertThat(run.exit()).as("%s", run).isZero();
  }

  /** Freezes the processes of these servers whose titles contain the word. */
  private static FrozenProcesses freeze(List<NodeId> nodes, String word) {
    return FrozenProcesses.of(
        nodes.stream()
            .flatMap(node -> ServerProcesses.list(CLUSTER.cluster().server(node)).stream())
            .filter(process ->
                RunningProcesses.readTitle(Math.toIntExact(process.pid())).contains(word))
            .toList());
  }
}
