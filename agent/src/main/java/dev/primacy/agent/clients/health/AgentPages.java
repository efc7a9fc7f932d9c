package dev.primacy.agent.clients.health;

import com.sun.net.httpserver.HttpHandler;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.MetricsPage;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpListener.Binding;
import dev.primacy.ports.HttpPort;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Serves the agent's HTTP pages: its metrics, and the {@link PatroniApi}. */
public final class AgentPages {

  private AgentPages() {}

  /** Serves the metrics and Patroni's pages. */
  public static HttpListener serve(
      Address address,
      Binding binding,
      Optional<TlsFiles> tls,
      ClusterId cluster,
      HttpHandler api,
      Metrics metrics)
      throws IOException {
    HttpHandler metricsPage = new MetricsPage(metrics);
    return serve(
        address,
        binding,
        tls,
        cluster,
        exchange ->
            (exchange.getRequestURI().getPath().startsWith(MetricsPage.PATH) ? metricsPage : api)
                .handle(exchange));
  }

  /** Serves pages to the callers that may see this cluster. */
  static HttpListener serve(
      Address address,
      Binding binding,
      Optional<TlsFiles> tls,
      ClusterId cluster,
      HttpHandler pages)
      throws IOException {
    try {
      return HttpPort.open(
          new InetSocketAddress(address.host(), address.port()),
          binding,
          tls,
          TaskSupervisor.current().executor(),
          HttpPort.guardAgainstRevoked(tls, HttpPort.restrictToCluster(cluster.name(), pages)));
    } catch (IOException e) {
      throw buildListenFailure(address, "agent.http", e);
    }
  }

  /** Serves only Patroni's pages, to callers without a certificate. */
  static HttpListener serveHealth(
      Address address, Binding binding, Optional<SSLContext> tls, HttpHandler api)
      throws IOException {
    try {
      return HttpPort.openToAll(
          new InetSocketAddress(address.host(), address.port()),
          binding,
          tls,
          TaskSupervisor.current().executor(),
          api);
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
