package dev.primacy.agent.clients.health;

import static java.net.HttpURLConnection.HTTP_OK;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.MetricsPage;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpPage;
import dev.primacy.ports.HttpPage.Response;
import dev.primacy.ports.HttpPort;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Serves the agent's HTTP pages: its metrics, and the {@link PatroniApi}. */
public final class AgentPages {

  private AgentPages() {}

  /** Serves the metrics and Patroni's pages to the callers that may see this cluster. */
  public static HttpListener serve(
      Address address, Optional<TlsFiles> tls, ClusterId cluster, HttpPage api, Metrics metrics)
      throws IOException {
    HttpPage pages =
        request ->
            request.uri().getPath().startsWith(MetricsPage.PATH)
                ? Response.of(HTTP_OK, MetricsPage.CONTENT_TYPE, new MetricsPage(metrics).render())
                : api.respond(request);
    try {
      return HttpPort.open(
          new InetSocketAddress(address.host(), address.port()),
          tls,
          HttpPort.guardAgainstRevoked(tls, HttpPort.restrictToCluster(cluster.name(), pages)));
    } catch (IOException e) {
      throw buildListenFailure(address, "agent.http", e);
    }
  }

  /** Serves only Patroni's pages, to callers without a certificate. */
  static HttpListener serveHealth(Address address, Optional<SSLContext> tls, HttpPage api)
      throws IOException {
    try {
      return HttpPort.openToAll(new InetSocketAddress(address.host(), address.port()), tls, api);
    } catch (IOException e) {
      throw buildListenFailure(address, "agent.health", e);
    }
  }

  private static IOException buildListenFailure(Address address, String key, IOException cause) {
    return new IOException(
        "cannot listen on %s: %s; stop the program that uses this port, or choose another port (%s)"
            .formatted(address, cause.getMessage(), key),
        cause);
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
