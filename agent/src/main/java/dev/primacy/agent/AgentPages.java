package dev.primacy.agent;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.primacy.core.id.Address;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.MetricsPage;
import dev.primacy.tls.HttpPort;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Serves the agent's HTTP pages: metrics, and the health checks of {@link PatroniChecks}. A check
 * answers 200 or 503, with the server's state as one word.
 */
final class AgentPages {

  private static final int UP = 200;
  private static final int NOT_UP = 503;
  private static final int NO_BODY = -1;

  private AgentPages() {}

  /**
   * @param checks empty while the agent knows nothing recent about its server
   */
  static HttpServer serve(
      Address address,
      Optional<TlsFiles> tls,
      Supplier<Optional<PatroniChecks>> checks,
      Metrics metrics)
      throws IOException {
    HttpServer http = listen("agent.http", address, tls, checks);
    http.createContext(MetricsPage.PATH, new MetricsPage(metrics));
    http.start();
    return http;
  }

  /** Serves only the health checks, without TLS. */
  static HttpServer serveHealth(Address address, Supplier<Optional<PatroniChecks>> checks)
      throws IOException {
    HttpServer http = listen("agent.health", address, Optional.empty(), checks);
    http.start();
    return http;
  }

  private static HttpServer listen(
      String key, Address address, Optional<TlsFiles> tls, Supplier<Optional<PatroniChecks>> checks)
      throws IOException {
    try {
      HttpServer http = HttpPort.open(new InetSocketAddress(address.host(), address.port()), tls);
      http.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
      http.createContext("/", exchange -> answer(exchange, checks.get()));
      return http;
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on %s: %s; end the program that uses this port, or choose another port (%s)"
              .formatted(address, e.getMessage(), key),
          e);
    }
  }

  private static void answer(HttpExchange exchange, Optional<PatroniChecks> checks)
      throws IOException {
    try (exchange) {
      int status = checks.filter(c -> c.passes(exchange.getRequestURI())).isPresent() ? UP : NOT_UP;
      if (!exchange.getRequestMethod().equals("GET")) {
        exchange.sendResponseHeaders(status, NO_BODY);
        return;
      }
      String stateName = checks.map(c -> stateName(c.report().server())).orElse("unknown");
      byte[] body = ("{\"state\": \"" + stateName + "\"}\n").getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  static String stateName(ObservedServer server) {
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
