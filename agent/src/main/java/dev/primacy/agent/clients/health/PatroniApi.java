package dev.primacy.agent.clients.health;

import static java.net.HttpURLConnection.HTTP_BAD_METHOD;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.api.v1.ClusterStatus;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Serves the read-only part of Patroni's REST API (docs/reference/http.md). The body of a health
 * check comes from memory. Only the pages for monitoring ask PostgreSQL or the managers.
 */
public final class PatroniApi implements HttpHandler {
  private static final int NO_BODY = -1;
  private static final List<String> METHODS = List.of("GET", "HEAD", "OPTIONS");

  private record Answer(int status, String type, String body) {
    Answer(int status, JsonObject body) {
      this(status, "application/json", body + "\n");
    }

    static Answer error(int status, String message) {
      return new Answer(status, "text/plain; charset=utf-8", message + "\n");
    }
  }

  private final HealthChecks checks;
  private final PatroniNode node;
  private final Supplier<Optional<JsonObject>> server;
  private final Supplier<Optional<ClusterStatus>> cluster;

  /**
   * @param server gives the result of {@link PatroniNode#queryServer}
   * @param cluster asks the managers; empty if none answers that knows a leader
   */
  public PatroniApi(
      HealthChecks checks,
      PatroniNode node,
      Supplier<Optional<JsonObject>> server,
      Supplier<Optional<ClusterStatus>> cluster) {
    this.checks = checks;
    this.node = node;
    this.server = new OncePerSecond<>(server);
    this.cluster = new OncePerSecond<>(cluster);
  }

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String method = exchange.getRequestMethod();
      Answer answer =
          METHODS.contains(method)
              ? answer(exchange.getRequestURI())
              : Answer.error(
                  HTTP_BAD_METHOD,
                  "nothing was done: this port is read-only; use the command primacy");
      exchange.getResponseHeaders().set("Allow", String.join(", ", METHODS));
      if (method.equals("HEAD") || method.equals("OPTIONS")) {
        exchange.sendResponseHeaders(answer.status(), NO_BODY);
        return;
      }
      byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", answer.type());
      exchange.sendResponseHeaders(answer.status(), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private Answer answer(URI request) {
    if (PatroniChecks.isCheck(request)) {
      int status = checks.passes(request) ? HTTP_OK : HTTP_UNAVAILABLE;
      return new Answer(status, node.describe(checks, Optional.empty()));
    }
    return switch (PatroniChecks.readPath(request)) {
      case "patroni" -> new Answer(HTTP_OK, describeNode());
      // On agent.http, Primacy's own metrics have this path.
      case "metrics" ->
          new Answer(HTTP_OK, "text/plain; version=0.0.4", PatroniMetrics.format(describeNode()));
      case "cluster" ->
          cluster
              .get()
              .map(status -> new Answer(HTTP_OK, PatroniCluster.describe(status)))
              .orElse(
                  Answer.error(
                      HTTP_UNAVAILABLE,
                      "no majority of the managers has answered this agent in time; type: primacy managers"));
      default ->
          Answer.error(HTTP_NOT_FOUND, "no such page; docs/reference/http.md lists the paths");
    };
  }

  private JsonObject describeNode() {
    // Sessions would pile up on a server that hangs.
    return node.describe(
        checks, checks.passes(URI.create("/health")) ? server.get() : Optional.empty());
  }

  /** Shares an answer for a second, so that callers without a certificate can overload nobody. */
  private static final class OncePerSecond<T> implements Supplier<Optional<T>> {
    private final Supplier<Optional<T>> source;
    // A caller gets 25 threads of a port, and its health checks need some of them.
    private final Semaphore waiting = new Semaphore(20);
    private Optional<T> last = Optional.empty();
    private long expiry = System.nanoTime();

    OncePerSecond(Supplier<Optional<T>> source) {
      this.source = source;
    }

    @Override
    public Optional<T> get() {
      if (!waiting.tryAcquire()) {
        return Optional.empty();
      }
      try {
        return refresh();
      } finally {
        waiting.release();
      }
    }

    private synchronized Optional<T> refresh() {
      if (System.nanoTime() - expiry >= 0) {
        last = source.get();
        expiry = System.nanoTime() + Duration.ofSeconds(1).toNanos();
      }
      return last;
    }
  }
}
