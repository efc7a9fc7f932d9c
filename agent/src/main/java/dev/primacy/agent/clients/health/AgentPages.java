package dev.primacy.agent.clients.health;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.MetricsPage;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.tls.HttpPort;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;

/**
 * Serves the agent's HTTP pages: metrics, and the health checks of {@link PatroniChecks}. A check
 * answers 200 or 503, with the server's state as one word.
 */
public final class AgentPages {

  private static final int UP = 200;
  private static final int NOT_UP = 503;
  private static final int NO_BODY = -1;

  private AgentPages() {}

  /** Serves the metrics and the health checks. */
  public static HttpServer serve(
      Address address,
      Optional<TlsFiles> tls,
      ClusterId cluster,
      HealthChecks checks,
      Metrics metrics)
      throws IOException {
    try {
      HttpServer http = HttpPort.open(new InetSocketAddress(address.host(), address.port()), tls);
      UnaryOperator<HttpHandler> guarded =
          page ->
              HttpPort.guardAgainstRevoked(tls, HttpPort.restrictToCluster(cluster.name(), page));
      http.createContext(MetricsPage.PATH, guarded.apply(new MetricsPage(metrics)));
      return start(http, guarded.apply(exchange -> answer(exchange, checks)));
    } catch (IOException e) {
      throw buildListenFailure(address, "agent.http", e);
    }
  }

  /** Serves only the health checks, to callers without a certificate. */
  static HttpServer serveHealth(Address address, Optional<SSLContext> tls, HealthChecks checks)
      throws IOException {
    try {
      return start(
          HttpPort.openToAll(new InetSocketAddress(address.host(), address.port()), tls),
          exchange -> answer(exchange, checks));
    } catch (IOException e) {
      throw buildListenFailure(address, "agent.health", e);
    }
  }

  private static HttpServer start(HttpServer http, HttpHandler checks) {
    http.setExecutor(TaskSupervisor.current().executor());
    http.createContext("/", checks);
    http.start();
    return http;
  }

  private static IOException buildListenFailure(Address address, String key, IOException cause) {
    return new IOException(
        "cannot listen on %s: %s; stop the program that uses this port, or choose another port (%s)"
            .formatted(address, cause.getMessage(), key),
        cause);
  }

  private static void answer(HttpExchange exchange, HealthChecks checks) throws IOException {
    try (exchange) {
      int status = checks.passes(exchange.getRequestURI()) ? UP : NOT_UP;
      if (!exchange.getRequestMethod().equals("GET")) {
        exchange.sendResponseHeaders(status, NO_BODY);
        return;
      }
      String stateName =
          checks.findRecentReport().map(report -> stateName(report.server())).orElse("unknown");
      byte[] body = ("{\"state\": \"" + stateName + "\"}\n").getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  public static String stateName(ObservedServer server) {
    return switch (server) {
      case ObservedServer.Absent _ -> "absent";
      case ObservedServer.Unusable _ -> "unusable";
      case ObservedServer.Down _ -> "down";
      case ObservedServer.Unresponsive _ -> "unresponsive";
      case ObservedServer.Standby _ -> "standby";
      case ObservedServer.Primary _ -> "primary";
    };
  }
}
