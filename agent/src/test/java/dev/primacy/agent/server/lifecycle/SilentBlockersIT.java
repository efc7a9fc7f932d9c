package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.EffectiveUser;
import dev.primacy.os.linux.Sockets;
import dev.primacy.os.linux.Sockets.TcpConnection;
import dev.primacy.postgres.session.Queries;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Drops the packets of clients that hold locks. Needs root and nftables. */
@ExtendWith({SilentBlockersIT.Firewall.class, OrdinaryUser.class})
class SilentBlockersIT {

  private static final String CLIENTS = "127.77.0.1";
  private static final String LOSE = "127.77.0.2";
  private static final String STALL = "127.77.0.3";
  private static final String INSERT = "insert into t values (10)";
  private static final String WAITS =
      """
      select string_agg(distinct concat(application_name, ': ', wait_event) collate "C", ', ')
      from pg_stat_activity where usename = 'app'
      """;

  /**
   * The test does not run as root, so it commands the firewall with datagrams. One to {@link #LOSE}
   * or {@link #STALL} silences the client that has the datagram's port.
   */
  static final class Firewall implements BeforeAllCallback, AfterAllCallback {
    private static final String TABLE = "ip primacy_test_" + ProcessHandle.current().pid();

    @Override
    public void beforeAll(ExtensionContext context) {
      runAsRoot(
          """
          table %s {
            set silent { type inet_service; flags dynamic, timeout; }
            chain input {
              type filter hook input priority -10
              iif lo ip daddr %s add @silent { udp dport timeout 2m } drop
              iif lo ip daddr %s add @silent { udp dport timeout 4s } drop
              iif lo ip saddr %s tcp sport @silent drop
            }
          }
          """
              .formatted(TABLE, LOSE, STALL, CLIENTS));
    }

    @Override
    public void afterAll(ExtensionContext context) {
      runAsRoot("delete table " + TABLE);
    }

    private static void runAsRoot(String rules) {
      if (EffectiveUser.isRoot()) {
        ShellCommand.Ended ended =
            new ShellCommand("nft '" + rules + "'").run(Deadline.after(TestServer.WAIT_TIMEOUT));
        assertThat(ended.failure()).as(ended.output()).isEmpty();
      }
    }
  }

  private final class Session {
    private final Connection connection;
    private final int port;

    Session(Connection connection) throws SQLException {
      this.connection = connection;
      port =
          Queries.queryAll(connection, "select inet_client_port()", row -> row.getInt(1))
              .getFirst();
    }

    Session run(String sql) throws SQLException {
      Queries.execute(connection, sql);
      return this;
    }

    /** Starts a statement, and returns once it waits. */
    Session start(String sql, String waitEvent) {
      Thread.ofVirtual().start(new FutureTask<>(() -> run(sql)));
      String waits = "select max(wait_event) from pg_stat_activity where client_port = " + port;
      TestCluster.await().until(() -> a.sql(waits).equals(waitEvent));
      return this;
    }

    void silence(String command) throws IOException {
      try (DatagramSocket socket = new DatagramSocket()) {
        socket.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress(command, port)));
      }
    }
  }

  private final List<Session> sessions = new ArrayList<>();
  private TestCluster cluster;
  private TestServer a;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    a = cluster.primary("a");
    a.execute(
        "create table public.t (id int primary key, n int)",
        "insert into public.t select generate_series(1, 9), 0",
        "grant all on public.t to app");
  }

  @AfterEach
  void end() throws Exception {
    for (Session session : sessions) {
      session.connection.abort(Runnable::run);
    }
    cluster.close();
  }

  @Test
  void onlyLostClientsThatBlockLiveOnesAreTerminated() throws Exception {
    beginSessionsToSpare();
    // The waiters for a key form no queue, so each of them could be the next blocker.
    List<Session> lost = new ArrayList<>(List.of(begin("lost").run(INSERT)));
    for (int i = 0; i < 10; i++) {
      lost.add(begin("lost").start(INSERT, "transactionid"));
    }
    // At the head of this chain, the server retransmits an answer instead of sending keepalives.
    Session gate = begin("idle").run("select pg_advisory_xact_lock(1)");
    lost.add(begin("lost").run(update(1)).start("select pg_advisory_xact_lock(1)", "advisory"));
    lost.add(begin("lost").run(update(2)).start(update(1), "transactionid"));
    for (Session session : lost) {
      session.silence(LOSE);
    }
    gate.run("rollback");
    TestCluster.await().until(() -> a.isPrimary() && areSilent(lost));
    assertThat(a.sql("select count(*) from pg_stat_activity where application_name = 'lost'"))
        .isEqualTo("13");

    begin("writer").start(INSERT, "transactionid");
    begin("writer").start(update(2), "transactionid");

    TestCluster.await()
        .during(Duration.ofMillis(1500))
        .untilAsserted(() -> {
          assertThat(a.isPrimary()).isTrue();
          assertThat(a.sql(WAITS))
              .isEqualTo(
                  "blocks a silent one: ClientRead, blocks nobody: ClientRead, committing: SyncRep,"
                      + " idle: ClientRead, silent waiter: transactionid, stalled: ClientRead,"
                      + " waiter: transactionid, writer: ClientRead");
        });
  }

  private void beginSessionsToSpare() throws Exception {
    begin("blocks nobody").run(update(3)).silence(LOSE);
    Session blocker = begin("blocks a silent one").run(update(4));
    begin("silent waiter").start(update(4), "transactionid").silence(LOSE);
    blocker.silence(LOSE);
    begin("idle").run(update(5));
    begin("stalled").run(update(6)).silence(STALL);
    a.does(new LoadRule(cluster.number(), DurabilityRule.anyOf(1, List.of(a.grant(42)))));
    begin("committing").run(update(7)).start("commit", "SyncRep").silence(LOSE);
    for (int row = 5; row <= 7; row++) {
      begin("waiter").start(update(row), "transactionid");
    }
  }

  private boolean areSilent(List<Session> clients) {
    int port = a.config.listen().port();
    List<TcpConnection> connections =
        clients.stream()
            .map(client -> new TcpConnection(port, new InetSocketAddress(CLIENTS, client.port)))
            .toList();
    return Sockets.readUnanswered(connections).values().stream()
            .filter(packets -> packets.probes() >= 4 || packets.retransmissions() >= 5)
            .count()
        == clients.size();
  }

  private static String update(int row) {
    return "update t set n = n + 1 where id = " + row;
  }

  private Session begin(String name) throws SQLException {
    Connection connection =
        DriverManager.getConnection(
            "jdbc:postgresql://%s/postgres?localSocketAddress=%s".formatted(a.address(), CLIENTS),
            "app",
            "pass:app");
    sessions.add(new Session(connection));
    return sessions.getLast().run("set application_name = '%s'".formatted(name)).run("begin");
  }
}
