package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.TestPorts;
import dev.primacy.localcluster.OsUser;
import dev.primacy.pooler.haproxy.HaProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the adapter, and the documented configuration, with a real HAProxy. */
final class HaProxyIT {

  static final Path SCRIPT = Path.of("../../docs/examples/haproxy.lua");

  private static final int MARK = 42;
  private static final long SWITCHOVER = 7;

  @TempDir Path directory;
  private int port;
  private int readerPort;

  @ParameterizedTest
  @CsvSource({
    // last check, the managers allow it, the primary is certain, result
    "L4CON, true, true, UP",
    "L7STS, true, true, UP",
    "L4CON, false, true, DOWN",
    "L4CON, true, false, DOWN",
    "L4TOUT, true, true, DOWN"
  })
  void keepsAPrimaryWhoseAgentIsAwayIfTheManagersAllowIt(
      String check, boolean mayKeep, boolean isCertain, String result) throws IOException {
    // Two connections fill this socket's queue. Then the kernel drops others, as a lost host does.
    try (ServerSocket lost = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket _ = new Socket(lost.getInetAddress(), lost.getLocalPort());
        Socket _ = new Socket(lost.getInetAddress(), lost.getLocalPort());
        OtherProgram _ = startHaProxy(check, lost.getLocalPort(), List.of())) {
      await()
          .atMost(RealCluster.SOON)
          .ignoreExceptions()
          .until(() -> readStat("n1").contains(check));
      HaProxy adapter = new HaProxy(directory.resolve("socket"), "primary");
      var _ = adapter.applyInstruction(buildInstruction(false, true));
      var _ = ask("set server primary/n1 health down");

      var _ = adapter.applyInstruction(buildInstruction(mayKeep, isCertain));

      assertThat(readStat("n1")).contains("," + result);
    }
  }

  @ParameterizedTest
  @CsvSource({
    // the server that passes its check, its state afterwards, that of this site's primary
    "n2, DOWN, UP",
    "other-site, UP, DOWN"
  })
  void leavesThePrimaryOfAnotherSiteAlone(String passing, String itsState, String ownState)
      throws IOException {
    try (OtherProgram _ = startHaProxy("L7STS", 0, List.of(passing))) {
      await()
          .atMost(RealCluster.SOON)
          .ignoreExceptions()
          .until(() -> readStat("n1").contains("L7STS") && readStat(passing).contains("L7OK"));
      HaProxy adapter = new HaProxy(directory.resolve("socket"), "primary");

      var _ = adapter.applyInstruction(buildInstruction(false, true));
      assertThat(readStat(passing)).contains("," + itsState);
      assertThat(readStat("n1")).contains("," + ownState);

      var _ = ask("set server primary/n1 health down");
      var _ = adapter.applyInstruction(buildInstruction(true, true));
      assertThat(readStat("n1")).contains("," + ownState);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "set server primary/n1 state drain, set server primary/n1 state ready",
    "disable server primary/n1, set server primary/n1 state ready",
    "set weight primary/n1 0, set weight primary/n1 1",
    "disable frontend primary, enable frontend primary"
  })
  void reportsAPrimaryThatWasLeftWithoutClients(String command, String fix) throws IOException {
    try (OtherProgram _ = startHaProxy("L7STS", 0, List.of())) {
      HaProxy adapter = new HaProxy(directory.resolve("socket"), "primary");
      awaitProblem(adapter, String::isEmpty);
      var _ = ask(command);
      awaitProblem(adapter, problem -> problem.contains(fix));
      var _ = ask(fix);
      awaitProblem(adapter, String::isEmpty);
    }
  }

  @Test
  void reportsADrainedPort() throws IOException {
    try (OtherProgram _ = startHaProxy("L7STS", 0, List.of());
        PacketFilter _ = PacketFilter.drain(port)) {
      awaitProblem(
          new HaProxy(directory.resolve("socket"), "primary"), text -> text.contains(":" + port));
    }
  }

  /** The guide's file leads to two servers that accept connections and never answer. */
  @Test
  void aFailoverCutsTheConnectionsFromBeforeAReload() throws Exception {
    try (ServerSocket first = new ServerSocket(0, 9, InetAddress.getLoopbackAddress());
        ServerSocket second = new ServerSocket(0, 9, InetAddress.getLoopbackAddress());
        OtherProgram proxy = startAsDocumented(first.getLocalPort(), second.getLocalPort())) {
      awaitCheck("pg1", "L7OK");
      try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
        first.setSoTimeout((int) RealCluster.SOON.toMillis());
        try (Socket server = first.accept()) {
          reload(proxy);
          awaitCheck("pg1", "L7OK");
          // As if its agent restarted. No other server could take the clients.
          var _ = ask("set server primary/pg1 health down");
          int before = countQuestionsOfOldWorkers();
          await().atMost(RealCluster.SOON).until(() -> countQuestionsOfOldWorkers() >= before + 2);
          client.setSoTimeout((int) RealCluster.SOON.toMillis());
          server.getOutputStream().write(1);
          assertThat(client.getInputStream().read()).as("after the reload").isEqualTo(1);

          var _ =
              new HaProxy(directory.resolve("socket"), "primary")
                  .applyInstruction(buildForNodes("pg2", "pg1", "pg2"));

          assertThat(client.getInputStream().read()).as("after the failover").isEqualTo(-1);
        }
      }
    }
  }

  @Test
  void reportsTheNodesThatHaProxyLacksOrCannotReach() throws IOException {
    try (OtherProgram _ = startAsDocumented(1, 2)) {
      awaitCheck("pg1", "L7OK");
      awaitCheck("pg2", "L7STS");
      awaitCheck("pg3", "L4CON");
      PoolerInstruction instruction = buildForNodes("pg1", "pg1", "pg2", "pg3", "pg4");
      HaProxy patient = new HaProxy(directory.resolve("socket"), "primary");
      assertThat(patient.applyInstruction(instruction).getUnreachableNodesMap())
          .as("pg3 may only stall")
          .containsOnlyKeys("pg4");
      HaProxy adapter =
          new HaProxy(directory.resolve("socket"), "primary", Duration.ZERO, RealCluster.SOON);

      assertThat(adapter.applyInstruction(instruction).getUnreachableNodesMap())
          .containsOnlyKeys("pg3", "pg4")
          .hasEntrySatisfying("pg3", reason -> assertThat(reason).contains("L4CON"))
          .containsEntry("pg4", "backend primary has no server for it");

      var _ = ask("disable server primary/pg2");
      assertThat(adapter.applyInstruction(instruction).getUnreachableNodesMap())
          .containsEntry("pg2", "server primary/pg2 is in the state MAINT");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "option socket-stats"})
  void reportsItsPortsAndClients(String omitted) throws IOException {
    try (ServerSocket first = new ServerSocket(0, 9, InetAddress.getLoopbackAddress());
        OtherProgram _ =
            startAsDocumented(first.getLocalPort(), 2, file -> file.replace(omitted, ""))) {
      awaitCheck("pg1", "L7OK");
      awaitCheck("pg2", "L7STS");
      awaitCheck("pg3", "L4CON");
      HaProxy adapter = new HaProxy(directory.resolve("socket"), "primary");
      PoolerInstruction instruction = buildForNodes("pg1", "pg1", "pg2", "pg3");
      try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
        await()
            .atMost(RealCluster.SOON)
            .untilAsserted(() -> {
              PoolerReport report = adapter.applyInstruction(instruction);
              assertThat(report.getProgram()).isEqualTo("haproxy");
              assertThat(report.getAddress()).isEqualTo("127.0.0.1:" + port);
              assertThat(report.getReaderAddress()).isEqualTo("127.0.0.1:" + readerPort);
              assertThat(report.getClients()).isPositive();
            });
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNewConnectionWaitsForTheNextPrimary(boolean isSwitchover) throws IOException {
    try (ServerSocket first = listen();
        ServerSocket second = listen();
        OtherProgram _ = startAndAwaitChecks(first, second, UnaryOperator.identity())) {
      HaProxy adapter = createAdapter(RealCluster.SOON.multipliedBy(2));
      assertThat(adapter.applyInstruction(buildPhase(Phase.PHASE_STEADY)).getPausedFor())
          .as("a switchover waits for the hold")
          .isZero();
      PoolerReport report =
          adapter.applyInstruction(
              isSwitchover ? buildPause() : buildPhase(Phase.PHASE_CHOOSING_PRIMARY));
      assertThat(report.getPausedFor()).isEqualTo(isSwitchover ? SWITCHOVER : 0);

      try (Socket _ = connectAndSend(port);
          Socket _ = connectAndSend(readerPort)) {
        assertThat(adapter.applyInstruction(buildPhase(Phase.PHASE_PROMOTING)).getProblem())
            .isEmpty();
        acceptClient(first).close(); // the reader, because only pg1 passes any check here

        PoolerInstruction.Builder next = buildForNodes("pg2", "pg1", "pg2", "pg3").toBuilder();
        next.getTopologyBuilder().setEpoch(2);
        var _ = adapter.applyInstruction(next.build());

        acceptClient(second).close();
      }
    }
  }

  @Test
  void aChangeThatOutlastsTheHoldSendsNobodyToTheFormerPrimary() throws IOException {
    try (ServerSocket first = listen();
        OtherProgram _ = startAndAwaitChecks(first, first, UnaryOperator.identity())) {
      HaProxy adapter = createAdapter(Duration.ZERO);
      var _ = adapter.applyInstruction(buildPhase(Phase.PHASE_STEADY));

      var _ = adapter.applyInstruction(buildPhase(Phase.PHASE_PROMOTING));
      try (Socket client = connectAndSend(port)) {
        assertIsCut(client);
      }

      // The change was cancelled.
      var _ = adapter.applyInstruction(buildPhase(Phase.PHASE_STEADY));
      try (Socket _ = connectAndSend(port)) {
        acceptClient(first).close();
      }
    }
  }

  @Test
  void theHoldEndsWhenTheChecksFindASuccessor() throws IOException {
    // Both pass, as if pg1 had not been checked since the promotion of pg2.
    try (ServerSocket first = listen();
        ServerSocket second = listen();
        OtherProgram _ =
            startAsDocumented(
                first.getLocalPort(),
                second.getLocalPort(),
                file -> file.replace("expect status 200", "expect status 200,503"))) {
      awaitCheck("pg1", "L7OK");
      awaitCheck("pg2", "L7OK");
      awaitCheck("pg3", "L4CON");

      var _ =
          createAdapter(Duration.ofHours(1)).applyInstruction(buildPhase(Phase.PHASE_PROMOTING));

      try (Socket _ = connectAndSend(port)) {
        acceptClient(second).close();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theHoldOfAnAdapterThatHasDiedEnds(boolean isRestarted) throws IOException {
    try (ServerSocket first = listen();
        OtherProgram _ = startAndAwaitChecks(first, first, UnaryOperator.identity())) {
      var _ =
          createAdapter(Duration.ofSeconds(isRestarted ? 3600 : 1)).applyInstruction(buildPause());
      try (Socket _ = connectAndSend(port)) {
        if (isRestarted) {
          var _ = createAdapter(Duration.ZERO).applyInstruction(buildPhase(Phase.PHASE_STEADY));
        }

        acceptClient(first).close();
      }
    }
  }

  @Test
  void aReloadEndsTheConnectionsThatWait() throws IOException {
    try (ServerSocket first = listen();
        OtherProgram proxy = startAndAwaitChecks(first, first, UnaryOperator.identity())) {
      var _ = createAdapter(Duration.ofHours(1)).applyInstruction(buildPause());
      try (Socket client = connectAndSend(port)) {
        await()
            .atMost(RealCluster.SOON)
            .until(() -> ask("show sess").contains(":" + client.getLocalPort() + " "));
        reload(proxy);

        assertIsCut(client);
      }
    }
  }

  @Test
  void endsTheConnectionsThatAFirewallHasForgotten() throws Exception {
    try (ServerSocket first = listen();
        OtherProgram _ = startAndAwaitChecks(first, first, UnaryOperator.identity());
        Socket waiting = connectAndSend(port);
        Socket _ = acceptClient(first);
        Socket sending = connectAndSend(readerPort);
        Socket _ = acceptClient(first);
        PacketFilter _ = PacketFilter.silence("127.0.0.1", first.getLocalPort())) {
      sending.getOutputStream().write(MARK);

      assertIsCut(waiting);
      assertIsCut(sending);
    }
  }

  @Test
  void namesTheLinesThatItsFileLacks() throws IOException {
    try (ServerSocket first = listen();
        OtherProgram _ =
            startAndAwaitChecks(
                first, first, file -> file.replaceAll(".*(tcpka|tcp-request).*", ""))) {
      PoolerReport report =
          createAdapter(Duration.ZERO).applyInstruction(buildPhase(Phase.PHASE_STEADY));

      assertThat(report.getProblem()).contains(directory + "/haproxy.cfg", "`option srvtcpka`");
      assertThat(report.getWarnings(0)).contains("`tcp-request content lua.primacy-hold`");
    }
  }

  private static ServerSocket listen() throws IOException {
    ServerSocket server = new ServerSocket(0, 9, InetAddress.getLoopbackAddress());
    server.setSoTimeout((int) RealCluster.SOON.toMillis());
    return server;
  }

  private OtherProgram startAndAwaitChecks(
      ServerSocket first, ServerSocket second, UnaryOperator<String> edit) throws IOException {
    OtherProgram proxy = startAsDocumented(first.getLocalPort(), second.getLocalPort(), edit);
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(() -> ask("show stat -1 4 -1").matches("(?s)#(?!.*INI,).*"));
    return proxy;
  }

  private HaProxy createAdapter(Duration hold) throws IOException {
    return new HaProxy(directory.resolve("socket"), "primary", RealCluster.SOON, hold);
  }

  private static Socket connectAndSend(int to) throws IOException {
    Socket client = new Socket(InetAddress.getLoopbackAddress(), to);
    client.setSoTimeout((int) RealCluster.SOON.toMillis());
    client.getOutputStream().write(MARK);
    return client;
  }

  /** Skips the empty connections with which the adapter tests the port. */
  private static Socket acceptClient(ServerSocket server) throws IOException {
    while (true) {
      Socket accepted = server.accept();
      if (readOrEnd(accepted) == MARK) {
        return accepted;
      }
      accepted.close();
    }
  }

  private static void assertIsCut(Socket client) throws IOException {
    assertThat(readOrEnd(client)).isEqualTo(-1);
  }

  private static int readOrEnd(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read();
    } catch (SocketException _) {
      return -1; // a reset
    }
  }

  private static PoolerInstruction buildPause() {
    return buildPhase(Phase.PHASE_PREPARING_SWITCHOVER).toBuilder().setPauseFor(SWITCHOVER).build();
  }

  private static PoolerInstruction buildPhase(Phase phase) {
    PoolerInstruction.Builder instruction = buildForNodes("pg1", "pg1", "pg2", "pg3").toBuilder();
    instruction
        .getTopologyBuilder()
        .setPhase(phase)
        .getPrimaryBuilder()
        .setCertain(phase == Phase.PHASE_STEADY || phase == Phase.PHASE_PREPARING_SWITCHOVER);
    return instruction.build();
  }

  private void reload(OtherProgram proxy) throws IOException {
    await().atMost(RealCluster.SOON).ignoreExceptions().until(this::masterCatchesSigusr2);
    String _ =
        OtherProgram.start(
                OsUser.forTests(), directory, Map.of(), "sh", "-c", "kill -USR2 $(cat haproxy.pid)")
            .awaitSuccess();
    proxy.awaitOutput("Proxy primary stopped");
  }

  private int countQuestionsOfOldWorkers() throws IOException {
    return ask("show stat")
        .lines()
        .filter(line -> line.startsWith("old-workers,FRONTEND,"))
        .mapToInt(line -> Integer.parseInt(line.split(",", -1)[7]))
        .sum();
  }

  private void awaitCheck(String server, String result) {
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(() -> readStat(server).contains(result));
  }

  /** HAProxy also plays the agents. That of pg1 is the primary's, and that of pg3 is away. */
  private OtherProgram startAsDocumented(int first, int second) throws IOException {
    return startAsDocumented(first, second, UnaryOperator.identity());
  }

  private OtherProgram startAsDocumented(int first, int second, UnaryOperator<String> edit)
      throws IOException {
    port = TestPorts.reserve();
    readerPort = TestPorts.reserve();
    int primary = TestPorts.reserve();
    int standby = TestPorts.reserve();
    String forOldWorkers = Integer.toString(TestPorts.reserve());
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    Files.writeString(
        directory.resolve("primacy.lua"), Files.readString(SCRIPT).replace("5002", forOldWorkers));
    Files.writeString(
        directory.resolve("haproxy.cfg"),
        edit.apply(OtherProgram.documented("haproxy"))
                .replace("pg1 pg1:", "pg1 ipv4@pg1:") // localhost may also have an IPv6 address
                .replace(":5002", ":" + forOldWorkers)
                .replace("*:5000", "127.0.0.1:" + port)
                .replace("*:5001", "127.0.0.1:" + readerPort)
                .replace("/run/haproxy/primacy.sock user postgres", directory + "/socket")
                .replace("/etc/haproxy", directory.toString())
                .replace("inter 3s", "inter 1h")
                .replace(
                    "pg1:5432 check port 8008",
                    "localhost:%d check port %d".formatted(first, primary))
                .replace(
                    "pg2:5432 check port 8008",
                    "127.0.0.1:%d check port %d".formatted(second, standby))
                .replace(
                    "pg3:5432 check port 8008", "127.0.0.1:%d check".formatted(TestPorts.reserve()))
            + """

            frontend agents
              bind 127.0.0.1:%1$d,127.0.0.1:%2$d
              mode http
              http-request return status 200 if { dst_port %1$d }
              http-request return status 503
            """
                .formatted(primary, standby));
    return OtherProgram.start(
        OsUser.forTests(),
        directory,
        Map.of(),
        "haproxy",
        "-W",
        "-p",
        "haproxy.pid",
        "-n",
        "100",
        "-f",
        directory.resolve("haproxy.cfg").toString());
  }

  private static PoolerInstruction buildForNodes(String primary, String... nodes) {
    Topology.Builder topology = Topology.newBuilder().setEpoch(1);
    topology.getPrimaryBuilder().setNode(primary).setAddress(primary + ":5432").setCertain(true);
    for (String node : nodes) {
      topology
          .addNodesBuilder()
          .setName(node)
          .setAddress("127.0.0.1:" + (5432 + topology.getNodesCount()));
    }
    return PoolerInstruction.newBuilder().setTopology(topology).build();
  }

  private static void awaitProblem(HaProxy adapter, Predicate<String> expected) {
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(() -> adapter.applyInstruction(buildInstruction(true, true)).getProblem(), expected);
  }

  /** HAProxy's master ignores the signal for a reload until some time after its worker serves. */
  private boolean masterCatchesSigusr2() throws IOException {
    String pid = Files.readString(directory.resolve("haproxy.pid")).strip();
    return Files.readAllLines(Path.of("/proc", pid, "status")).stream()
        .anyMatch(line -> line.matches("SigCgt:.*[89a-f]..")); // the bit of signal 12
  }

  /** HAProxy also plays the agent. It checks once, at its start. */
  private OtherProgram startHaProxy(String check, int lost, List<String> passing)
      throws IOException {
    port = TestPorts.reserve();
    int healthy = TestPorts.reserve();
    int starting = TestPorts.reserve();
    int checked =
        Map.of("L7STS", starting, "L4TOUT", lost).getOrDefault(check, TestPorts.reserve());
    String forConnect = checked == lost ? "100ms" : "1m";
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    Files.writeString(
        directory.resolve("haproxy.cfg"),
        """
        global
          stats socket unix@%s level admin
          max-spread-checks 1ms
        defaults
          mode http
          timeout connect %s
          timeout check 1m
          timeout client 1m
          timeout server 1m
        frontend starting-agent
          bind 127.0.0.1:%d
          http-request return status 503
        frontend healthy-agent
          bind 127.0.0.1:%d
          http-request return status 200
        listen primary
          bind 127.0.0.1:%d
          option socket-stats
          option httpchk
          server n1 127.0.0.1:%d check inter 1h
        """
                .formatted(
                    directory.resolve("socket"), forConnect, starting, healthy, port, checked)
            + passing.stream()
                .map(name -> "  server %s 127.0.0.1:%d check inter 1h\n".formatted(name, healthy))
                .collect(Collectors.joining()));
    return OtherProgram.start(
        OsUser.forTests(), directory, Map.of(), "haproxy", "-n", "100", "-f", "haproxy.cfg");
  }

  private static PoolerInstruction buildInstruction(boolean mayKeep, boolean isCertain) {
    TopologyPrimary.Builder primary =
        TopologyPrimary.newBuilder().setNode("n1").setAddress("n1:5432").setCertain(isCertain);
    return PoolerInstruction.newBuilder()
        .setTopology(
            Topology.newBuilder()
                .setEpoch(1)
                .setPrimary(primary)
                .addNodes(TopologyNode.newBuilder().setName("n2").setAddress("n2:5432")))
        .setMayKeepPrimary(mayKeep)
        .build();
  }

  private String readStat(String server) throws IOException {
    return ask("show stat")
        .lines()
        .filter(line -> line.startsWith("primary," + server + ","))
        .findFirst()
        .orElse("");
  }

  private String ask(String command) throws IOException {
    try (SocketChannel socket =
        SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("socket")))) {
      Channels.newOutputStream(socket).write((command + "\n").getBytes(UTF_8));
      return new String(Channels.newInputStream(socket).readAllBytes(), UTF_8);
    }
  }
}
