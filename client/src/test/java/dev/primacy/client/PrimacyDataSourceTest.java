package dev.primacy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.WatchTopologyResponse;
import java.io.File;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.logging.Level;
import javax.sql.DataSource;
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
  void listensOnlyWhileItIsInUseAndKeepsWhatItKnew() throws Exception {
    TopologyClient client = TopologyClient.at(manager.address()).twoManagers().build();
    try (ClusterConnections connections =
            new ClusterConnections(client, "orders", Duration.ofMillis(50));
        ServerSocket old = silentServer();
        ServerSocket next = silentServer()) {
      manager.greetsWith(primaryAt(1, old), ScriptedPeer.heartbeat(1, true));
      expectAttempt(connections, old);
      await().until(() -> !manager.hasSubscribers());
      await()
          .untilAsserted(() ->
              assertThat(Thread.getAllStackTraces().keySet())
                  .extracting(Thread::getName)
                  .noneMatch(name -> name.startsWith("primacy-")));

      manager.greetsWith(primaryAt(2, next), ScriptedPeer.heartbeat(2, true));
      long begun = System.nanoTime();
      expectAttempt(connections, next);
      if (System.nanoTime() - begun < ClusterConnections.CATCH_UP_TIMEOUT.toNanos()) {
        old.setSoTimeout(1);
        assertThatThrownBy(old::accept).isInstanceOf(SocketTimeoutException.class);
      }
      await().until(() -> !manager.hasSubscribers());

      manager.close();
      expectAttempt(connections, next);
    }
  }

  /** Lets a call wait until it has reached this server, and then ends it. */
  private static void expectAttempt(ClusterConnections connections, ServerSocket server)
      throws IOException, InterruptedException {
    Properties login = new Properties();
    login.setProperty("sslmode", "disable");
    Thread caller =
        new Thread(
            new FutureTask<>(
                () -> connections.open(ServerChoice.PRIMARY, login, Duration.ofHours(1))));
    caller.start();
    try (Socket attempt = server.accept()) {
      assertThat(attempt.getInputStream().read()).isZero();
      caller.interrupt();
      caller.join();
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
  void theFailureToReachTheManagersIsTheCause() {
    manager.close();
    source.setLoginTimeout(1);
    await()
        .untilAsserted(() ->
            assertThatThrownBy(source::getConnection)
                .hasMessageContaining("ConnectException")
                .hasRootCauseInstanceOf(ConnectException.class));
  }

  @Test
  void anErrorInALibraryIsLoggedAndIsTheCause() throws Exception {
    try (ClientLog log = new ClientLog();
        URLClassLoader application = loadWithout("com.google.protobuf.RuntimeVersion")) {
      Class<?> type = application.loadClass(PrimacyDataSource.class.getName());
      DataSource broken = (DataSource) type.getConstructor().newInstance();
      type.getMethod("setManagers", String.class).invoke(broken, manager.address());
      type.getMethod("setCluster", String.class).invoke(broken, "orders");
      broken.setLoginTimeout(1);
      try {
        await()
            .untilAsserted(() ->
                assertThatThrownBy(broken::getConnection)
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("NoClassDefFoundError")
                    .hasStackTraceContaining("Caused by: java.lang.NoClassDefFoundError"));
      } finally {
        ((AutoCloseable) broken).close();
      }
      assertThat(log.list(Level.SEVERE)).first().asString().contains("protobuf/RuntimeVersion");
    }
  }

  /** Loads the class path again, but not these classes. Protobuf 3 lacks some of version 4. */
  private static URLClassLoader loadWithout(String prefix) throws IOException {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
      @Override
      protected Class<?> findClass(String name) throws ClassNotFoundException {
        if (name.startsWith(prefix)) {
          throw new ClassNotFoundException(name);
        }
        return super.findClass(name);
      }
    };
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
