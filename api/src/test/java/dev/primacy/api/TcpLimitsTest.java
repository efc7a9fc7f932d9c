package dev.primacy.api;

import static dev.primacy.api.TcpLimits.LONG;
import static dev.primacy.api.TcpLimits.SHORT;
import static dev.primacy.api.TcpLimits.TOWARDS_CLIENTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;

final class TcpLimitsTest {

  @Test
  void theReferenceListsTheLimits() {
    int ping = TcpLimits.PING_INTERVAL_MILLIS;
    int listener = TcpLimits.LISTENER_PING_INTERVAL_MILLIS + TcpLimits.LISTENER_PING_TIMEOUT_MILLIS;
    String connect = " %d s |".formatted(TcpLimits.CONNECT_TIMEOUT_MILLIS / 1000);

    assertThat(Path.of("../docs/reference/connections.md"))
        .content()
        .contains(
            formatRow("Raft", listener / 1000),
            formatRow("a manager's ports", listener / 1000),
            formatRow("manager to manager", (ping + TcpLimits.PEER_PING_TIMEOUT_MILLIS) / 1000),
            formatRow("command to manager", (ping + TcpLimits.PING_TIMEOUT_MILLIS) / 1000),
            connect,
            formatRow("slot synchronization", SHORT.timeoutSeconds()),
            formatRow("`primacy dsn`", TcpLimits.APPLICATIONS.timeoutSeconds()),
            formatRow("`pg_rewind`", LONG.timeoutSeconds()),
            formatRow("on the server", TcpLimits.WATCHED.timeoutSeconds()),
            formatRow("for Java", LONG.timeoutSeconds()));
  }

  private static String formatRow(String connection, int idleSeconds) {
    return "%s | %d s |".formatted(connection, idleSeconds);
  }

  @Test
  void haProxyHasTheLimits() {
    for (String file :
        List.of(
            "ansible/roles/pooler/templates/haproxy.cfg.j2",
            "packages/src/container/haproxy.cfg",
            "docs/guides/applications.md")) {
      assertThat(Path.of("..", file))
          .content()
          .contains("option tcpka\n", "check port 8008 tcp-ut " + SHORT.timeoutSeconds() + "s")
          .contains(formatKeepalives("cli", TOWARDS_CLIENTS))
          .contains(formatKeepalives("srv", SHORT));
    }
  }

  private static List<String> formatKeepalives(String side, TcpLimits limits) {
    return List.of(
        side + "tcpka-idle " + limits.idleSeconds() + "s",
        side + "tcpka-intvl " + limits.intervalSeconds() + "s\n",
        side + "tcpka-cnt " + limits.count() + "\n");
  }

  @Test
  void thePlaybooksLimitTheKernelsRetransmissions() {
    for (String file :
        List.of(
            "ansible/roles/host/tasks/main.yml",
            "docs/guides/installation.md",
            "docs/reference/connections.md")) {
      assertThat(Path.of("..", file))
          .content()
          .contains("net.ipv4.tcp_retries2 = " + TcpLimits.MAX_RETRANSMISSIONS);
    }
  }

  @Test
  void pgBouncerHasTheKeepalivesBeforeItsAdapterSetsThem() {
    TcpLimits limits = TcpLimits.WATCHED;
    for (String file :
        List.of("ansible/roles/pooler/vars/main.yml", "docs/guides/applications.md")) {
      assertThat(Path.of("..", file))
          .content()
          .containsPattern(
              "tcp_keepidle\\W+%d\\s+tcp_keepintvl\\W+%d\\s+tcp_keepcnt\\W+%d\\s"
                  .formatted(limits.idleSeconds(), limits.intervalSeconds(), limits.count()));
    }
  }

  @Test
  void aServerStillTriesToReachItsClientAfterAnOutageOf100Seconds() {
    // Linux waits 0.2 s before the first retransmission, and doubles that each time.
    double lastRetransmission = 0.2 * (Math.pow(2, TcpLimits.MAX_RETRANSMISSIONS) - 1);

    assertThat(lastRetransmission).isGreaterThan(100);
    // The outage may begin just before the first keepalive.
    assertThat(List.of(TOWARDS_CLIENTS, TcpLimits.WATCHED))
        .allMatch(limits -> limits.intervalSeconds() * (limits.count() - 1) > 100);
  }

  @Test
  void theSocketsOfTheJdbcDriverHaveTheKeepalives() throws IOException {
    try (Socket socket = new KeepaliveSocketFactory().createSocket()) {
      assertThat(
              new TcpLimits(
                  socket.getOption(ExtendedSocketOptions.TCP_KEEPIDLE),
                  socket.getOption(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                  socket.getOption(ExtendedSocketOptions.TCP_KEEPCOUNT)))
          .isEqualTo(LONG);
    }
  }

  @Test
  void noServerCutsASlowReader() {
    assertThat(TcpLimits.WATCHED.toServerSettings()).doesNotContainKey("tcp_user_timeout");
  }
}
