package dev.primacy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.WatchTopologyResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PrimacyDataSourceTest {
  private final PrimacyDataSource source = new PrimacyDataSource();
  private final ScriptedPeer manager = new ScriptedPeer();

  @BeforeEach
  void configure() {
    source.setManagers(manager.address());
    source.setCluster("orders");
  }

  @AfterEach
  void close() {
    source.close();
    manager.close();
  }

  @Test
  void anAttemptAtASilentPrimaryEndsWhenThereIsANewOne() throws IOException {
    source.setLoginTimeout(3600);
    source.setSslMode("disable"); // its request has a timeout
    try (ServerSocket old = silentServer();
        ServerSocket next = silentServer()) {
      manager.greetsWith(primaryAt(1, old));
      new Thread(new FutureTask<>(source::getConnection)).start();
      try (Socket waiting = old.accept()) {
        assertThat(waiting.getInputStream().read()).isZero();
        manager.say(primaryAt(2, next));
        next.accept().close();
      }
    }
  }

  @Test
  void saysWhyThereIsNoConnection() {
    source.setLoginTimeout(1);
    assertThatThrownBy(source::getConnection)
        .hasMessageContainingAll("found no primary within 1 s", "no manager");
    source.setTargetServerType("any");
    assertThatThrownBy(source::getConnection).hasMessageContaining("set it to primary, secondary");
  }

  @Test
  void aStandbyMeetsALimitOnlyWithARecentLag() {
    Topology topology = TopologyMessageReader.read(ScriptedPeer.topology(1, 1, "n1").getTopology());
    KnownTopology recent = new KnownTopology(topology, Optional.of(Duration.ZERO));
    KnownTopology old = new KnownTopology(topology, Optional.of(Duration.ofMinutes(1)));

    assertThat(new ServerChoice(true, true, 7).listAddresses(recent))
        .containsExactly("n2.example:5432", "n1.example:5432");
    assertThat(new ServerChoice(false, true, 6).listAddresses(recent)).isEmpty();
    assertThat(new ServerChoice(false, true, 7).listAddresses(old)).isEmpty();
    assertThat(new ServerChoice(false, true, -1).listAddresses(old)).hasSize(1);
  }

  @Test
  void aPrimaryThatIsBeingReplacedGetsNoNewConnection() {
    Topology topology =
        TopologyMessageReader.read(
            ScriptedPeer.topology("orders", 1, 1, "n1", false).getTopology());

    assertThat(ServerChoice.PRIMARY.listAddresses(new KnownTopology(topology, Optional.empty())))
        .isEmpty();
  }

  private static ServerSocket silentServer() throws IOException {
    ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    server.setSoTimeout(30_000);
    return server;
  }

  private static WatchTopologyResponse primaryAt(long epoch, ServerSocket server) {
    WatchTopologyResponse.Builder response = ScriptedPeer.topology(epoch, epoch, "n1").toBuilder();
    response
        .getTopologyBuilder()
        .getPrimaryBuilder()
        .setAddress("127.0.0.1:" + server.getLocalPort());
    return response.build();
  }
}
