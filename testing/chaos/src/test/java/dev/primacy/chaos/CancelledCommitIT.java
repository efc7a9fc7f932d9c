package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.ProcessStatus;
import dev.primacy.os.linux.RunningProcesses;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.postgresql.PGConnection;

/** A driver's query timeout cancels commits that no standby has, and nobody reads the warnings. */
@Tag(RealCluster.SHARING_HOSTS)
class CancelledCommitIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private final ChaosCluster cluster = CLUSTER.cluster();
  private NodeId primary;

  @BeforeEach
  void makeTable() throws SQLException {
    CLUSTER.testbed().awaitSteady(RealCluster.RECOVERY_TIMEOUT);
    primary = cluster.findPrimary();
    try (Connection client = connect();
        Statement statement = client.createStatement()) {
      statement.execute("drop table if exists payments; create table payments (id int)");
    }
  }

  @Test
  void aPartitionGivesNoFalseSuccessAndHistoryNamesOneThatAFrozenAgentHasLetThrough()
      throws Exception {
    try (Connection early = connect();
        Connection late = connect()) {
      // The managers wait, so that both commits are sent before they begin the failover.
      List<FrozenProcesses> managers =
          cluster.plan().managers().stream().map(m -> cluster.freezeManager(m.id())).toList();
      ClusterUnderTest.Repair repair =
          CLUSTER.testbed().partition(primary, HostNetworkNamespaces.Direction.OTHER_HOSTS);
      FutureTask<Integer> held;
      try {
        try {
          try (FrozenProcesses _ = cluster.freezeAgent(primary)) {
            assertThat(beginInsert(early).get(1, TimeUnit.MINUTES)).isOne();
          }
          held = beginInsert(late);
          awaitPendingCancel(late);
        } finally {
          managers.forEach(FrozenProcesses::close);
        }
        await()
            .atMost(RealCluster.SOON)
            .ignoreExceptions()
            .until(() -> !cluster.findPrimary().equals(primary));
      } finally {
        repair.apply();
      }
      assertThatThrownBy(() -> held.get(1, TimeUnit.MINUTES))
          .hasCauseInstanceOf(SQLException.class);
    }
    CLUSTER.testbed().awaitSteady(RealCluster.RECOVERY_TIMEOUT);

    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(String.join("\n", Run.of(cluster, "history").out()))
                .contains("LOST COMMITS: the rebuild of " + primary, ".primacy-quarantine/"));
    assertThat(String.join(" ", Run.of(cluster, "explain").out()))
        .containsIgnoringWhitespaces("cancelled commits that got a success (at most 1)");
    assertThat(String.join(" ", Run.of(cluster, "status").out()))
        .containsIgnoringWhitespaces("up to 1 cancelled commit lost");
  }

  @Test
  void aKilledAgentLeavesNoBackendStoppedAndGivesNoFalseSuccess() throws Exception {
    NodePostgres server = cluster.server(primary);
    try (Connection client = connect();
        FrozenProcesses _ = FrozenProcesses.of(ServerProcesses.list(server, "walsender"))) {
      FutureTask<Integer> held = beginInsert(client);
      awaitPendingCancel(client);
      int backend = client.unwrap(PGConnection.class).getBackendPID();
      cluster.killAgent(primary);
      try {
        assertThatThrownBy(() -> held.get(1, TimeUnit.MINUTES))
            .hasCauseInstanceOf(SQLException.class);
        await().until(() -> RunningProcesses.find(backend).isEmpty());
      } finally {
        cluster.startAgent(primary);
      }
    }
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection(cluster.connectionString().toJdbcUrl());
  }

  private static FutureTask<Integer> beginInsert(Connection client) {
    FutureTask<Integer> insert =
        new FutureTask<>(() -> {
          try (Statement statement = client.createStatement()) {
            statement.setQueryTimeout(2);
            return statement.executeUpdate("insert into payments values (1)");
          }
        });
    Thread.startVirtualThread(insert);
    return insert;
  }

  private static void awaitPendingCancel(Connection client) throws SQLException {
    int backend = client.unwrap(PGConnection.class).getBackendPID();
    await().until(() -> ProcessStatus.find(backend).orElseThrow().isPending(Libc.SIGINT));
  }
}
