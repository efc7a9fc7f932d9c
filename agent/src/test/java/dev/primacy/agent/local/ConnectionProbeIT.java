package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.monitor.ConnectionProbe;
import dev.primacy.monitor.client.LargePacketProbe;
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
