package dev.primacy.agent.clients.health;

import static dev.primacy.agent.clients.health.HealthChecksTest.ADOPT;
import static dev.primacy.agent.clients.health.HealthChecksTest.ALONE;
import static dev.primacy.agent.clients.health.HealthChecksTest.OBSERVE;
import static dev.primacy.agent.clients.health.HealthChecksTest.report;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.adoption.othertools.IdleProgram;
import dev.primacy.agent.config.HealthAddress;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.metrics.Metrics;
import dev.primacy.os.Deadline;
import dev.primacy.ports.HttpPage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AgentPortsTest {

  // No other test listens here, and no connection begins here.
  private static final String HOST = "127.0.80.8";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir private Path data;
  private HealthChecks checks = new HealthChecks(() -> {});
  private int port;

  @BeforeEach
  void observeAServerOfPatroni() throws IOException {
    try (ServerSocket free = listen()) {
      port = free.getLocalPort();
    }
    Files.writeString(
        data.resolve("patroni.yml"),
        "restapi:\n  listen: '*:%d'\npostgresql:\n  listen: a:5432\n  data_dir: %s\n"
            .formatted(port, data));
    pause(false);
    checks.onReport(report(OBSERVE, ALONE));
  }

  @Test
  void takesThePortOnlyFromAPausedPatroniAndGivesItBack() throws IOException {
    try (AgentPorts ports = startedBesidePatroni()) {
      assertThat(listens(ports)).as("while Patroni restarts").isFalse();
      pause(true);
      assertThat(listens(ports)).isTrue();
      try (var _ = patroni()) {
        assertThat(listens(ports)).as("before a new Patroni listens").isFalse();
      }
      assertThat(listens(ports)).isTrue();
    }
  }

  @Test
  void leavesThePortAloneAtABootButNotForAFileFromABackup() throws IOException {
    checks.onReport(report(OBSERVE, new ObservedServer.Down(false)));
    try (AgentPorts ports = ports()) {
      assertThat(listens(ports)).isFalse();
      checks.onReport(report(OBSERVE, ALONE));
      assertThat(listens(ports)).isTrue();
    }
  }

  @Test
  void aManagedNodeWantsThePortAndKeepsIt() throws IOException {
    try (AgentPorts ports = startedBesidePatroni()) {
      checks.onReport(report(ADOPT, ALONE));
      try (var _ = listen()) {
        ports.updateSharedPorts();
        assertThat(ports.findings()).hasSize(1);
      }
      try (var _ = patroni()) {
        assertThat(listens(ports)).isTrue();
        assertThat(ports.findings()).isEmpty();
      }
      assertThat(ports.needsPolling()).isFalse();
      checks.onReport(report(OBSERVE, ALONE));
      assertThat(ports.needsPolling()).as("after a release").isTrue();
      assertThat(listens(ports)).as("after a release").isTrue();
    }
  }

  @Test
  void aReleasedNodeWatchesForPatroniAgain() throws Exception {
    pause(true);
    checks.onReport(report(ADOPT, ALONE));
    try (AgentPorts ports = ports()) {
      ports.portSharing().onReport(report(ADOPT, ALONE));
      assertThat(isListening()).isTrue();
      checks.onReport(report(OBSERVE, ALONE));
      ports.portSharing().onReport(report(OBSERVE, ALONE));
      try (var _ = patroni()) {
        assertThat(Deadline.after(TIMEOUT).await(Duration.ofMillis(5), () -> !isListening()))
            .isTrue();
      }
    }
  }

  @Test
  void aRestartedAgentTakesPatronisPortAtOnceAndACheckWaitsForTheFirstReport() throws IOException {
    checks = new HealthChecks(() -> {});
    checks.onStart(report(ADOPT, ALONE).memory());
    try (var _ = ports();
        Socket caller = new Socket(InetAddress.ofLiteral(HOST), port)) {
      caller
          .getOutputStream()
          .write("GET /primary HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      caller.setSoTimeout(500);
      assertThatThrownBy(caller.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
      caller.setSoTimeout(0);
      checks.onReport(report(OBSERVE, ALONE));
      assertThat(caller.getInputStream())
          .asString(StandardCharsets.UTF_8)
          .startsWith("HTTP/1.1 200");
    }
  }

  private AgentPorts startedBesidePatroni() throws IOException {
    try (var _ = patroni();
        var _ = listen()) {
      return ports();
    }
  }

  private AgentPorts ports() throws IOException {
    return new AgentPorts(
        new Address("127.0.0.1", 0),
        Optional.empty(),
        new ClusterId("c"),
        Optional.of(new HealthAddress(new Address(HOST, port), Optional.empty())),
        data,
        checks,
        request -> HttpPage.Response.empty(checks.passes(request.uri()) ? 200 : 503),
        Metrics.ofAgent("c", "b"));
  }

  private IdleProgram patroni() throws IOException {
    return IdleProgram.start(data, "patroni patroni.yml");
  }

  private void pause(boolean isPaused) throws IOException {
    Files.writeString(
        data.resolve("patroni.dynamic.json"), "{\"ttl\": 30, \"pause\": " + isPaused + "}");
  }

  private ServerSocket listen() throws IOException {
    return new ServerSocket(port, 1, InetAddress.ofLiteral(HOST));
  }

  private boolean listens(AgentPorts ports) throws IOException {
    ports.updateSharedPorts();
    return isListening();
  }

  private boolean isListening() throws IOException {
    try (var _ = new Socket(InetAddress.ofLiteral(HOST), port)) {
      return true;
    } catch (SocketException e) {
      return false; // refused, or reset because the port was closed during the attempt
    }
  }
}
