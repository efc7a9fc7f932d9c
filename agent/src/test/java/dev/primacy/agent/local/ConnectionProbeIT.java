package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.monitor.ConnectionProbe;
import dev.primacy.monitor.client.LargePacketProbe;
import dev.primacy.monitor.client.PeerClientProbes;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests what a manager learns about a server through one new connection. */
@ExtendWith(OrdinaryUser.class)
class ConnectionProbeIT {

  private TestCluster cluster;
  private TestServer a;
  private final ConnectionProbe probe = ConnectionProbe.DEFAULT;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    a.signalAll(Libc.SIGCONT);
    cluster.close();
  }

  @Test
  void aPrimaryAnswers() {
    assertThat(probe.probe(address())).contains(Answer.ANSWERED);
    for (int i = 0; i < 20; i++) {
      long began = System.nanoTime();
      assertThat(probe.probe(address())).contains(Answer.ANSWERED);
      if (i == 19) {
        a.print("probe", began);
      }
    }
  }

  @Test
  void aStandbyAnswersToo() throws IOException {
    TestServer b = cluster.standby("b", a, 11);
    assertThat(probe.probe(Address.parse(b.address()).orElseThrow())).contains(Answer.ANSWERED);
  }

  @Test
  void largePacketsAreTestedWithoutALineInTheServersLog() throws IOException {
    String user = a.config.replication().user();
    String before = a.log();

    assertThat(LargePacketProbe.probe(address(), user)).contains(PeerProbeResult.State.REACHED);

    a.does(new Stop()); // so the probe's process has ended
    assertThat(a.log().substring(before.length())).doesNotContain(user, "client", "startup packet");
    assertThat(LargePacketProbe.probe(address(), user))
        .contains(PeerProbeResult.State.NO_CONNECTION);
  }

  /** Any user can queue such a lock, and so must not be able to cause a switchover. */
  @Test
  void aLoginThatWaitsForALockIsNoBlackHole() throws SQLException {
    try (SuperuserSession session = a.session()) {
      session.execute("begin; lock table pg_authid");

      assertThat(LargePacketProbe.probe(address(), a.config.replication().user()))
          .contains(PeerProbeResult.State.REACHED);
    }
  }

  @Test
  void anAddressCountsOnlyOnceItHasAnswered() {
    AgentReport report =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .observationsByNode()
            .report("b");
    try (PeerClientProbes probes = new PeerClientProbes(() -> a.config)) {
      probes.setNodes(
          ReportsReceived.newBuilder()
              .putReplicationAddresses("a", a.address())
              .putClientAddresses("a", "127.0.0.1:1")
              .putReplicationAddresses("c", "no-such-host.invalid:5432")
              .build());
      Callable<List<PeerProbeResult>> results =
          () -> probes.addResults(report).facts().condition().peerProbes();
      TestCluster.await().until(results, found -> !found.isEmpty());

      a.does(new Stop());

      assertThat(
              TestCluster.await()
                  .until(results, found -> found.stream().allMatch(PeerProbeResult::hasFailed)))
          .map(PeerProbeResult::address)
          .containsExactly(a.address());
    }
  }

  @Test
  void aServerThatIsDownRefuses() {
    a.does(new Stop());
    assertThat(probe.probe(address())).contains(Answer.REFUSED);
  }

  @Test
  void aFrozenServerIsSilentAndTheProbeEndsInTime() throws IOException {
    a.signalAll(Libc.SIGSTOP);
    long began = System.nanoTime();
    assertThat(probe.probe(address())).contains(Answer.MUTE);
    assertThat(System.nanoTime() - began)
        .isBetween(Duration.ofMillis(500).toNanos(), Duration.ofMillis(1500).toNanos());
  }

  @Test
  void aServerWhoseRulesLackTheProbeRejectsItAndIsAlive() throws Exception {
    Files.writeString(a.config.hbaFile(), "local all all peer\n");
    assertThat(a.sql("select pg_reload_conf()")).isEqualTo("t");
    TestCluster.await().until(() -> probe.probe(address()).equals(Optional.of(Answer.REJECTED)));
    assertThat(a.log()).contains("no pg_hba.conf entry for host");
  }

  @Test
  void aFullServerRejectsTheProbeAndIsAlive() {
    List<SuperuserSession> sessions = new ArrayList<>();
    try {
      // A session that has just ended may leave one more connection free.
      TestCluster.await()
          .until(() -> {
            fill(sessions);
            return probe.probe(address()).equals(Optional.of(Answer.REJECTED));
          });
    } finally {
      sessions.forEach(SuperuserSession::close);
    }
  }

  private void fill(List<SuperuserSession> sessions) {
    try {
      while (true) {
        sessions.add(a.session());
      }
    } catch (SQLException e) {
      assertThat(e.getSQLState()).isEqualTo("53300");
    }
  }

  @Test
  void aListenerThatHangsUpIsAReset() throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual().start(() -> hangUp(listener));
      assertThat(probe.probe(new Address("127.0.0.1", listener.getLocalPort())))
          .contains(Answer.RESET);
    }
  }

  @Test
  void aNameThatNobodyKnowsSaysNothingAboutAServer() {
    assertThat(probe.probe(new Address("no-such-host.invalid", 5432))).isEmpty();
  }

  private Address address() {
    return Address.parse(a.address()).orElseThrow();
  }

  private static void hangUp(ServerSocket listener) {
    try {
      while (true) {
        Socket socket = listener.accept();
        socket.setSoLinger(true, 0);
        socket.close();
      }
    } catch (IOException e) {
      // The test is over.
    }
  }
}
