package dev.primacy.agent.clients.health;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.config.HealthAddress;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.TestPorts;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.LocalEffect;
import dev.primacy.core.order.Goal;
import dev.primacy.metrics.Metrics;
import dev.primacy.ports.HttpListener.Binding;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import dev.primacy.wire.ReportMapper;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ends and starts the ports of an agent beside real servers, with a real stand-in. */
@ExtendWith(OrdinaryUser.class)
class StandInIT {

  private static final ClusterId CLUSTER = new ClusterId("c");
  private static final URI PRIMARY = URI.create("/primary");
  private static final ReportsReceived CONFIRMATION =
      ReportsReceived.newBuilder()
          .setStanding(
              NodeStanding.newBuilder().setEpoch(1).setSyncStandby(true).setWriteLagBytes(0))
          .putAllReplicationAddresses(Map.of("a", "", "b", ""))
          .build();

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;
  private TlsFiles tls;
  private int tlsPort;
  private final List<Thread> callers = new ArrayList<>();
  private final Queue<String> answers = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.standby("b", a, 11);
    tlsPort = TestPorts.reserve();
    tls =
        TlsFiles.open(
            TestCa.create(Files.createDirectory(cluster.root().resolve("ca")))
                .issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1),
            _ -> {});
  }

  @AfterEach
  void end() throws IOException, InterruptedException {
    stopCallers();
    cluster.close();
  }

  @Test
  void answersUntilTheNextAgentKnowsItsServerAndEndsWithPostgres() throws Exception {
    int port = TestPorts.reserve();
    HealthChecks checks = new HealthChecks(() -> {});
    StandInProcess first = new StandInProcess(CLUSTER, a.config);
    try (var _ = startPorts(port, checks, first)) {
      checks.onReport(report(a));
      first.onReport(report(a));
      first.onConfirmation(CONFIRMATION);
      assertThat(List.of(ask(port, "/"), ask(port, "/")))
          .containsOnly(HttpURLConnection.HTTP_ACCEPTED);
      first.awaitReady();
      startCallers(port);
    }
    assertThat(ask(port, "/primary")).isEqualTo(200);
    assertThat(ask(port, "//primary")).isEqualTo(200);
    assertThat(
            List.of(
                ask(port, "/replica"),
                ask(port, "//replica"),
                ask(port, "/liveness"),
                ask(port, "/metrics")))
        .containsOnly(503);
    assertThat(askWithCertificate()).startsWith("HTTP/1.1 200");
    assertThatAnotherAgentIsRefused(port);

    checks = new HealthChecks(() -> {});
    StandInProcess second = new StandInProcess(CLUSTER, a.config);
    try (var _ = startPorts(port, checks, second)) {
      assertThat(ask(port, "/primary")).isEqualTo(200);
      second.onReport(report(a));
      checks.onReport(report(a));
      await().until(() -> ask(port, "/") == HttpURLConnection.HTTP_ACCEPTED);
      await().until(() -> !second.isPreviousRunning());
      assertThatAnotherAgentIsRefused(port);
      second.awaitReady();
    }
    stopCallers();
    assertThat(Set.copyOf(answers)).containsExactlyInAnyOrder("HTTP/1.1 200", "HTTP/1.1 202");
    StandInProcess third = new StandInProcess(CLUSTER, a.config);
    assertThat(third.isPreviousRunning()).isTrue();
    a.kill();
    await().until(() -> !third.isPreviousRunning());
  }

  @Test
  void theNextAgentJoinsNoOtherProgramAndEndsTheStandInWhenItFences() throws Exception {
    int port = TestPorts.reserve();
    StandInProcess first = new StandInProcess(CLUSTER, a.config);
    try (var _ = startPorts(port, new HealthChecks(() -> {}), first)) {
      first.onReport(report(a));
      first.onRoleCheck();
      first.onRoleCheck();
      first.awaitReady();
    }
    StandInProcess second = new StandInProcess(CLUSTER, a.config);
    second.onReport(report(a));
    assertThat(ask(port, "/health")).isEqualTo(200);
    Address taken = new Address("127.0.0.1", TestPorts.reserve());
    try (var _ = AgentPages.serveHealth(taken, Binding.JOIN, Optional.empty(), _ -> {})) {
      assertThat(second.isPreviousListening(taken)).isFalse();
    }
    second.onReport(HealthChecksTest.report(new Goal.Stopped(), a.primary()).with(a.facts()));
    await().until(() -> !second.isPreviousRunning());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noNodeKeepsItsRoleAfterAPromotion(boolean isSynchronous) throws Exception {
    if (isSynchronous) {
      a.does(new LocalEffect.LoadRule(12, DurabilityRule.anyOf(1, List.of(b.admission(11)))));
    } else {
      a.does(new LocalEffect.LoadRule(12, DurabilityRule.NONE_REQUIRED));
    }
    try (StandInChecks ofA = createChecks(report(a), a);
        StandInChecks ofB = createChecks(report(b), b);
        StandInChecks observed =
            createChecks(
                HealthChecksTest.report(HealthChecksTest.OBSERVE, a.primary()).with(a.facts()),
                a)) {
      assertThat(observed.findManagedServer()).isEmpty();
      await().until(() -> ofA.passes(PRIMARY) && ofB.passes(URI.create("/replica?lag=1MB")));
      assertThat(ofB.passes(PRIMARY)).isFalse();

      assertThat(ofB.passes(URI.create("/sync"))).isTrue();
      b.execute("alter system set primary_conninfo = ''");
      assertThat(b.sql("select pg_reload_conf()")).isEqualTo("t");
      await().until(() -> b.sql("select count(*) from pg_stat_wal_receiver").equals("0"));
      assertThat(ofB.passes(URI.create("/sync"))).as("without a stream").isFalse();
      assertThat(ofB.passes(URI.create("/replica"))).isTrue();

      assertThat(b.sql("select pg_promote(false)")).isEqualTo("t");
      await().until(() -> b.sql("select pg_is_in_recovery()").equals("f"));
      assertThat(ofA.passes(PRIMARY)).isFalse();
      assertThat(ofB.passes(URI.create("/read-only"))).isFalse();
    }
  }

  private static StandInChecks createChecks(AgentReport report, TestServer server) {
    return new StandInChecks(
        new StandInState(
            StandInState.Host.of(CLUSTER, List.of(), server.config),
            ReportMapper.write(report, ServerDetails.getDefaultInstance()),
            CONFIRMATION,
            Binding.ALONE));
  }

  private static AgentReport report(TestServer server) {
    ClusterBuilder model = ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
    Goal goal = NodeGoals.computeGoal(model.view(), server.node).orElseThrow();
    String name = server.node.name();
    return model
        .memory(name, memory -> memory.goal(goal))
        .observationsByNode()
        .report(name)
        .with(server.facts());
  }

  /** The agent's own answer is 202 here, so that it differs from all of the stand-in. */
  private AgentPorts startPorts(int port, HealthChecks checks, StandInProcess standIn)
      throws IOException {
    AgentPorts ports =
        new AgentPorts(
            new Address("127.0.0.1", tlsPort),
            Optional.of(tls),
            CLUSTER,
            Optional.of(new HealthAddress(new Address("127.0.0.1", port), Optional.empty())),
            a.config.dataDir(),
            standIn,
            checks,
            exchange -> exchange.sendResponseHeaders(HttpURLConnection.HTTP_ACCEPTED, -1),
            Metrics.ofAgent("c", "a"));
    ports.start();
    return ports;
  }

  private void assertThatAnotherAgentIsRefused(int port) {
    assertThatThrownBy(() ->
            startPorts(port, new HealthChecks(() -> {}), new StandInProcess(CLUSTER, b.config)))
        .hasMessageContaining("cannot listen on");
  }

  private void startCallers(int port) {
    Runnable loop =
        () -> {
          while (!Thread.interrupted()) {
            answers.add(askOnce(port));
          }
        };
    for (int i = 0; i < 3; i++) {
      callers.add(Thread.ofPlatform().start(loop));
    }
    await().until(() -> !answers.isEmpty());
  }

  private void stopCallers() throws InterruptedException {
    for (Thread caller : callers) {
      caller.interrupt();
      caller.join();
    }
  }

  /** HttpURLConnection would hide a reset by asking again. */
  private static String askOnce(int port) {
    try (Socket caller = new Socket(InetAddress.ofLiteral("127.0.0.1"), port)) {
      caller.setSoTimeout(30_000);
      caller.setSoLinger(true, 0); // as HAProxy does, so that no local ports stay in use
      caller.getOutputStream().write("GET /health HTTP/1.0\n\n".getBytes(StandardCharsets.UTF_8));
      return new String(
          caller.getInputStream().readNBytes("HTTP/1.1 200".length()), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }

  private String askWithCertificate() throws IOException {
    try (Socket caller =
        tls.createSslContext(Set.of(CertificateRole.MANAGER))
            .getSocketFactory()
            .createSocket(InetAddress.ofLiteral("127.0.0.1"), tlsPort)) {
      caller.getOutputStream().write("OPTIONS / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      return new String(caller.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static int ask(int port, String path) throws IOException {
    var request =
        (HttpURLConnection) URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
    try {
      return request.getResponseCode();
    } finally {
      request.disconnect();
    }
  }
}
