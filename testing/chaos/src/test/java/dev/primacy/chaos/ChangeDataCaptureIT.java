package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Phase;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChangeStream;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A subscription, pgjdbc's replication stream and Debezium get exactly the rows that survive a
 * switchover and each kind of failover.
 */
class ChangeDataCaptureIT {

  @RegisterExtension
  static final RealCluster CLUSTER =
      RealCluster.onHosts(RealCluster.StorageSetup.NONE, 3).using(TestPostgres.withFailoverSlots());

  private static final String IDS = "select id from acknowledged_writes order by 1";
  private static final String READY =
      "select count(*) from pg_replication_slots where synced and not temporary and invalidation_reason is null";

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path subscriber =
      cluster.plan().nodes().getFirst().stateDir().resolveSibling("subscriber");
  private final PlainServer subscriberServer = new HandMadeCluster(cluster).server(subscriber);

  enum Fault {
    CRASH,
    CRASH_WITH_A_COMMIT_OF_ITS_OWN,
    FREEZE,
    POWER_LOSS
  }

  List<Fault> listFaults() {
    return List.of(Fault.CRASH_WITH_A_COMMIT_OF_ITS_OWN, Fault.FREEZE, Fault.POWER_LOSS);
  }

  @AfterEach
  void stopSubscriber() {
    NodePostgres.stop(cluster.plan().binDir(), cluster.plan().user(), subscriber);
  }

  @Test
  void consumersMissNoCommitAndSeeNoneThatIsTakenBack() throws SQLException, IOException {
    primacy("config", "set", "parameters.wal_level=logical", "--yes");
    primacy("restart", "--rolling", "--yes");
    var _ =
        onPrimary(
            "alter role app replication; select pg_create_logical_replication_slot('stream', 'test_decoding', failover => true)");
    try (ChangeStream stream = ChangeStream.start(cluster.connectionString(), "stream");
        ChaosWriter writer = CLUSTER.startWriter();
        DebeziumConsumer debezium = publishAndStartDebezium()) {
      subscribe();
      awaitCopies();
      primacy("switchover", "--yes");
      for (Fault fault : listFaults()) {
        awaitNewRows(debezium);
        awaitCopies();
        failOver(fault, debezium);
        assertThat(writer.awaitMore(20, RealCluster.SOON)).isTrue();
      }
      CLUSTER.requireAllRows(writer);

      cluster.killHost(CLUSTER.testbed().standby(_ -> true));
      var _ = onPrimary("insert into acknowledged_writes values (2000000000)");
      // After a power loss, two of the consumers go on only at TCP's next retransmission.
      await()
          .atMost(RealCluster.RECOVERY_TIMEOUT)
          .untilAsserted(() -> {
            List<Integer> rows = onPrimary(IDS).lines().map(Integer::valueOf).toList();
            assertThat(debezium.ids()).isEqualTo(rows);
            assertThat(stream.ids()).as(stream.lastError()).isEqualTo(rows);
            assertThat(onSubscriber(IDS).lines().map(Integer::valueOf).toList()).isEqualTo(rows);
          });
      awaitHeartbeatWithoutRows();
    }
  }

  private DebeziumConsumer publishAndStartDebezium() throws IOException {
    var _ = onPrimary("create publication writes for table acknowledged_writes");
    return new DebeziumConsumer(
        cluster.connectionString(), cluster.plan().directory().resolve("offsets"));
  }

  private void awaitNewRows(DebeziumConsumer debezium) {
    int newest = Integer.parseInt(onPrimary("select max(id) from acknowledged_writes"));
    await("Debezium reads from the primary")
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .until(() -> debezium.ids().stream().anyMatch(id -> id > newest));
  }

  private void awaitHeartbeatWithoutRows() {
    String hasAdvanced =
        "select confirmed_flush_lsn > '%s' from pg_replication_slots where slot_name = 'debezium'"
            .formatted(onPrimary("select pg_current_wal_lsn()"));
    await().atMost(RealCluster.SOON).until(() -> onPrimary(hasAdvanced).equals("t"));
  }

  private void failOver(Fault fault, DebeziumConsumer debezium) {
    System.out.println("fault: " + fault);
    long epoch = CLUSTER.epoch();
    NodeId old = cluster.findPrimary();
    ClusterUnderTest.Repair repair =
        switch (fault) {
          case CRASH -> CLUSTER.testbed().crash(old);
          case CRASH_WITH_A_COMMIT_OF_ITS_OWN -> crashWithACommitOfItsOwn(old, -epoch);
          case FREEZE -> CLUSTER.testbed().freeze(old);
          case POWER_LOSS -> CLUSTER.testbed().cutPower(old);
        };
    try {
      var _ =
          cluster.await(
              "a new primary",
              RealCluster.SOON,
              status ->
                  status.getClustersList().stream()
                      .anyMatch(c -> c.getEpoch() > epoch && c.getPhase() == Phase.PHASE_STEADY));
      awaitNewRows(debezium); // while the old primary is still silent
    } finally {
      repair.apply();
    }
  }

  private ClusterUnderTest.Repair crashWithACommitOfItsOwn(NodeId primary, long id) {
    List<ProcessHandle> senders = ServerProcesses.list(cluster.server(primary), " streaming ");
    senders.forEach(sender -> Libc.kill((int) sender.pid(), Libc.SIGSTOP));
    try {
      var _ =
          onPrimary(
              "set synchronous_commit = local; insert into acknowledged_writes values (%d)"
                  .formatted(id));
      return CLUSTER.testbed().crash(primary);
    } finally {
      senders.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private void awaitCopies() {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
    NodeId primary = cluster.findPrimary();
    cluster.plan().nodes().stream()
        .map(node -> node.id())
        .filter(id -> !id.equals(primary))
        .forEach(id ->
            await("copies on " + id)
                .atMost(RealCluster.RECOVERY_TIMEOUT)
                .until(() -> cluster.server(id).executeSql(READY).equals("3")));
  }

  private void subscribe() {
    subscriberServer.initdb(
        "-clisten_addresses=",
        "-cunix_socket_directories=" + subscriber,
        "-cwal_retrieve_retry_interval=200ms",
        "-cwal_receiver_status_interval=1s");
    subscriberServer.pgCtl("start");
    ConnectionString target = cluster.connectionString();
    // Without a primary key, so that a row that comes twice is seen twice.
    var _ = onSubscriber("create table acknowledged_writes (id integer, written_at timestamptz)");
    var _ =
        onSubscriber(
            """
            create subscription writes connection
              'postgresql://%s:%s@%s/%s?target_session_attrs=primary&connect_timeout=5'
              publication writes with (failover, synchronous_commit = local)
            """
                .formatted(
                    target.user(),
                    target.password(),
                    target.addresses().stream()
                        .map(Object::toString)
                        .collect(Collectors.joining(",")),
                    target.database()));
    await()
        .atMost(RealCluster.SOON)
        .until(() -> onSubscriber("select srsubstate from pg_subscription_rel").equals("r"));
  }

  private String onPrimary(String sql) {
    return cluster.server(cluster.findPrimary()).executeSql("\\c app\n" + sql);
  }

  private String onSubscriber(String sql) {
    return subscriberServer
        .execute("psql", List.of("-XqAt", "-h" + subscriber, "-dpostgres", "-c" + sql))
        .strip();
  }

  private void primacy(String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as("%s %s", run.out(), run.err()).isZero();
  }
}
