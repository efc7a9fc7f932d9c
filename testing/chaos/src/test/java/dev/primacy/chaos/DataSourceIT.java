package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.primacy.client.CommitOutcome;
import dev.primacy.client.PrimacyDataSource;
import dev.primacy.client.UnansweredCommitException;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A Java application uses {@link PrimacyDataSource}, and sets no timeout on its connections. */
@Tag(RealCluster.SHARING_HOSTS)
class DataSourceIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final PrimacyDataSource source = buildDataSource();

  @BeforeEach
  void makeTable() throws SQLException {
    CLUSTER.testbed().awaitSteady(RealCluster.RECOVERY_TIMEOUT);
    try (Connection client = source.getConnection();
        Statement statement = client.createStatement()) {
      statement.execute(
          "drop table if exists orders; create table orders (id int unique initially deferred)");
    }
  }

  @AfterEach
  void close() {
    source.close();
  }

  @Test
  void aCommittedTransactionStaysAndARolledBackOneDoesNot() throws SQLException {
    try (Connection client = source.getConnection();
        Connection reader = source.getConnection()) {
      client.setAutoCommit(false);
      String _ = select(client, "insert into orders values (1) returning id");
      client.commit();
      String _ = select(client, "insert into orders values (2) returning id");
      client.rollback();
      client.commit(); // without a transaction
      String _ = select(client, "select count(*) from orders");
      client.commit(); // without an ID
      assertThat(select(reader, "select array_agg(id) from orders")).isEqualTo("{1}");
    }
  }

  @Test
  void aPoolWritesAgainAfterItsPrimaryHasFallenSilent() {
    NodeId old = cluster.findPrimary();
    Predicate<String> isOld = cluster.plan().node(old).postgres().host()::equals;
    try (PooledWriter pool = new PooledWriter(source)) {
      pool.awaitWrite(isOld, RealCluster.SOON);
      ClusterUnderTest.Repair repair = CLUSTER.testbed().cutPower(old);
      try {
        pool.awaitWrite(isOld.negate(), RealCluster.RECOVERY_TIMEOUT);
      } finally {
        repair.apply();
      }
      CLUSTER.testbed().awaitSteady(RealCluster.RECOVERY_TIMEOUT);
    }
  }

  @Test
  void aLostCommitIsNotTakenForTheTransactionThatGetsItsIdOnTheNextPrimary() throws Exception {
    try (Connection client = source.getConnection()) {
      client.setAutoCommit(false);
      // The managers wait, so that the commit is sent before they begin the failover.
      List<FrozenProcesses> managers =
          cluster.plan().managers().stream().map(m -> cluster.freezeManager(m.id())).toList();
      ClusterUnderTest.Repair repair =
          CLUSTER.testbed().partition(nodeOf(client), HostNetworkNamespaces.Direction.OTHER_HOSTS);
      try {
        String id;
        FutureTask<UnansweredCommitException> commit;
        try {
          id = select(client, "insert into orders values (1) returning pg_current_xact_id()");
          commit = commitThatWaits(client, "SyncRep");
        } finally {
          managers.forEach(FrozenProcesses::close);
        }
        UnansweredCommitException lost = commit.get(1, TimeUnit.MINUTES);
        try (Connection next = source.getConnection()) {
          await()
              .until(() -> select(next, "select pg_current_xact_id() > '" + id + "'").equals("t"));
          assertThat(select(next, "select pg_xact_status('" + id + "')")).isEqualTo("committed");
          assertThat(select(next, "select count(*) from orders")).isEqualTo("0");
        }
        assertThat(lost.outcome(RealCluster.SOON)).isEqualTo(CommitOutcome.NOT_COMMITTED);
      } finally {
        repair.apply();
      }
    }
  }

  @Test
  void aCommitCountsOnlyWhenAStandbyHasItAndThenAlsoOnTheNextPrimary() throws Exception {
    NodeId primary = cluster.findPrimary();
    UnansweredCommitException lost;
    try (Connection client = source.getConnection();
        FrozenProcesses _ = cluster.freezeAgent(primary); // or it would hold the commit
        FrozenProcesses _ =
            FrozenProcesses.of(ServerProcesses.list(cluster.server(primary), "walsender"))) {
      client.setAutoCommit(false);
      String pid = select(client, "insert into orders values (1) returning pg_backend_pid()");
      FutureTask<UnansweredCommitException> commit = commitThatWaits(client, "SyncRep");
      String _ = cluster.server(primary).executeSql("select pg_cancel_backend(" + pid + ")");
      lost = commit.get(1, TimeUnit.MINUTES);
      assertThat(lost.outcome(Duration.ofSeconds(1))).isEqualTo(CommitOutcome.UNKNOWN);
    }
    assertThat(lost.outcome(RealCluster.SOON)).isEqualTo(CommitOutcome.COMMITTED);

    NodeId next = CLUSTER.testbed().standby(_ -> true);
    cluster.startSwitchover(next);
    // Each attempt during the switchover waits, and none fails.
    await()
        .atMost(RealCluster.SOON)
        .until(() -> {
          source.getConnection().close();
          return cluster.findPrimary().equals(next);
        });
    assertThat(lost.outcome(RealCluster.SOON)).isEqualTo(CommitOutcome.COMMITTED);
  }

  @Test
  void aCancelRequestThatFailsAKeptCommitIsNotTakenForARollback() throws Exception {
    NodePostgres server = cluster.server(cluster.findPrimary());
    String _ = server.executeSql("grant set on parameter log_duration to public");
    try (Connection client = source.getConnection()) {
      client.setAutoCommit(false);
      String _ = select(client, "select set_config('log_duration', 'on', false)");
      int pid =
          Integer.parseInt(
              select(client, "insert into orders values (1) returning pg_backend_pid()"));
      FutureTask<UnansweredCommitException> commit;
      try (FrozenProcesses _ = FrozenProcesses.of(ServerProcesses.list(server, "walsender"))) {
        commit = commitThatWaits(client, "SyncRep");
        await().until(() -> RunningProcesses.find(pid).orElseThrow().state() == 'T');
        String _ = server.executeSql("select pg_cancel_backend(" + pid + ")");
      }

      assertThat(commit.get(1, TimeUnit.MINUTES).outcome(RealCluster.SOON))
          .isEqualTo(CommitOutcome.COMMITTED);
    } finally {
      String _ = server.executeSql("revoke set on parameter log_duration from public");
    }
  }

  @Test
  void aCommitWhoseSessionIsTerminatedBeforeItsRecordIsNotCommitted() throws Exception {
    try (Connection rival = source.getConnection();
        Connection client = source.getConnection()) {
      rival.setAutoCommit(false);
      client.setAutoCommit(false);
      String _ = select(rival, "insert into orders values (1) returning id");
      String pid = select(client, "insert into orders values (1) returning pg_backend_pid()");
      // The check of the deferred constraint waits for the rival.
      FutureTask<UnansweredCommitException> commit = commitThatWaits(client, "transactionid");
      String _ =
          cluster.server(nodeOf(rival)).executeSql("select pg_terminate_backend(" + pid + ")");

      assertThat(commit.get(1, TimeUnit.MINUTES).outcome(RealCluster.SOON))
          .isEqualTo(CommitOutcome.NOT_COMMITTED);
    }
  }

  @Test
  void noSettingHidesThatTheWaitOfACommitWasCancelled() throws Exception {
    NodeId primary = cluster.findPrimary();
    NodePostgres server = cluster.server(primary);
    String hide =
        "insert into orders values (null) returning set_config('client_min_messages', 'error', %s)";
    source.setOptions("-c client_min_messages=error");
    source.setTrackCommits(false);
    List<ThrowingConsumer<Connection>> commits =
        List.of(
            client -> select(client, "insert into orders values (1) returning id"),
            client -> {
              client.setAutoCommit(false);
              select(client, hide.formatted(true));
              client.commit();
            },
            client -> {
              client.setAutoCommit(false);
              select(client, hide.formatted(false));
              client.setAutoCommit(true);
            });
    for (ThrowingConsumer<Connection> commit : commits) {
      try (Connection client = source.getConnection();
          FrozenProcesses _ = cluster.freezeAgent(primary); // or it would hold the commit
          FrozenProcesses _ = FrozenProcesses.of(ServerProcesses.list(server, "walsender"))) {
        String cancel =
            "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep' and pid = "
                + select(client, "select pg_backend_pid()");
        FutureTask<Throwable> failure =
            new FutureTask<>(() -> catchThrowable(() -> commit.acceptThrows(client)));
        Thread.startVirtualThread(failure);
        await().until(() -> server.executeSql(cancel).equals("t"));
        assertThat(failure.get(1, TimeUnit.MINUTES)).isInstanceOf(UnansweredCommitException.class);
      }
    }
  }

  @Test
  void readersLeaveAStandbyThatFallsBehind() throws SQLException {
    try (PrimacyDataSource readers = buildDataSource()) {
      readers.setTargetServerType("secondary");
      readers.setMaxLagBytes(500_000);
      try (Connection reader = readers.getConnection();
          Connection writer = source.getConnection()) {
        NodeId slow = nodeOf(reader);
        String _ = cluster.server(slow).executeSql("select pg_wal_replay_pause()");
        try {
          String _ =
              select(
                  writer,
                  "select pg_logical_emit_message(true, 'x', repeat('x', 600000)) from generate_series(1, 3)");
          await().atMost(RealCluster.SOON).until(() -> !reader.isValid(0));
        } finally {
          String _ = cluster.server(slow).executeSql("select pg_wal_replay_resume()");
        }
        await().atMost(RealCluster.SOON).until(() -> reader.isValid(0));
      }
    }
  }

  @Test
  void theDocumentedPoolPassesRefusalsOnAsTheyAre() throws IOException, SQLException {
    Properties settings = new Guide("applications").readProperties("dataSourceClassName");
    settings.replace(
        "dataSource.managers", cluster.plan().managerAddresses().getFirst().toString());
    settings.replace("dataSource.cluster", "demo");
    settings.replace("dataSource.certificates", "");
    settings.replace("dataSource.databaseName", "postgres");
    settings.replace("password", cluster.connectionString().password());
    settings.put("maximumPoolSize", "1");
    try (HikariDataSource pool = new HikariDataSource(new HikariConfig(settings));
        PrimacyDataSource inner = pool.unwrap(PrimacyDataSource.class);
        Connection client = pool.getConnection()) {
      client.setAutoCommit(false);
      assertThat(
              select(
                  client,
                  "select current_database(); create temp table orders (id int unique initially deferred)"))
          .isEqualTo("postgres");
      String _ = select(client, "insert into orders values (1), (1) returning id");
      assertThatThrownBy(client::commit).hasFieldOrPropertyWithValue("SQLState", "23505");
      assertThatThrownBy(() -> inner.getConnection("app", "wrong"))
          .hasFieldOrPropertyWithValue("SQLState", "28P01");
    }
  }

  private PrimacyDataSource buildDataSource() {
    PrimacyDataSource built = new PrimacyDataSource();
    built.setManagers(
        cluster.plan().managerAddresses().stream()
            .map(Object::toString)
            .collect(Collectors.joining(",")));
    built.setCluster(cluster.plan().cluster().toString());
    built.setDatabaseName(cluster.connectionString().database());
    built.setUser(cluster.connectionString().user());
    built.setPassword(cluster.connectionString().password());
    return built;
  }

  private FutureTask<UnansweredCommitException> commitThatWaits(Connection client, String waitEvent)
      throws SQLException {
    NodePostgres server = cluster.server(nodeOf(client));
    String waits =
        "select wait_event from pg_stat_activity where pid = "
            + select(client, "select pg_backend_pid()");
    FutureTask<UnansweredCommitException> commit =
        new FutureTask<>(
            () -> catchThrowableOfType(UnansweredCommitException.class, client::commit));
    Thread.startVirtualThread(commit);
    await().until(() -> server.executeSql(waits).equals(waitEvent));
    return commit;
  }

  private NodeId nodeOf(Connection client) throws SQLException {
    String host = select(client, "select host(inet_server_addr())");
    return cluster.plan().nodes().stream()
        .filter(node -> node.postgres().host().equals(host))
        .findAny()
        .orElseThrow()
        .id();
  }

  private static String select(Connection client, String sql) throws SQLException {
    try (Statement statement = client.createStatement()) {
      statement.execute(sql);
      ResultSet row = statement.getResultSet();
      row.next();
      return row.getString(1);
    }
  }
}
