package dev.primacy.agent.clients.health;

import static java.net.HttpURLConnection.HTTP_BAD_METHOD;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import com.google.gson.JsonObject;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.ports.HttpPage;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Serves the read-only part of Patroni's REST API (docs/reference/http.md). The body of a health
 * check comes from memory. Only the pages for monitoring ask PostgreSQL or the managers.
 */
public final class PatroniApi implements HttpPage {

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
  public Response respond(Request request) {
    Response response =
        switch (request.method()) {
          case "GET", "HEAD" -> answer(request.uri());
          case "OPTIONS" -> Response.empty(answer(request.uri()).status());
          default ->
              Response.error(
                  HTTP_BAD_METHOD,
                  "nothing was done: this port is read-only; use the command primacy");
        };
    return response.withHeader("Allow", "GET, HEAD, OPTIONS");
  }

  private static Response json(int status, JsonObject body) {
    return Response.of(status, "application/json", body + "\n");
  }

  private Response answer(URI request) {
    if (PatroniChecks.isCheck(request)) {
      int status = checks.passes(request) ? HTTP_OK : HTTP_UNAVAILABLE;
      return json(status, node.describe(checks, Optional.empty()));
    }
    return switch (PatroniChecks.readPath(request)) {
      case "patroni" -> json(HTTP_OK, describeNode());
      // On agent.http, Primacy's own metrics have this path.
      case "metrics" ->
          Response.of(HTTP_OK, "text/plain; version=0.0.4", PatroniMetrics.format(describeNode()));
      case "cluster" ->
          cluster
              .get()
              .map(status -> json(HTTP_OK, PatroniCluster.describe(status)))
              .orElse(
                  Response.error(
                      HTTP_UNAVAILABLE,
                      "no majority of the managers has answered this agent in time; type: primacy managers"));
      default ->
          Response.error(HTTP_NOT_FOUND, "no such page; docs/reference/http.md lists the paths");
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
