package dev.primacy.manager;

import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import com.google.gson.FormattingStyle;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.rpc.PortOpener;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.MetricsPage;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpPage.Response;
import dev.primacy.ports.HttpPort;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Serves a manager's health, metrics and status page over HTTP. The health page answers 200 while
 * the manager takes part in a group that has a leader, and 503 otherwise.
 */
final class ManagerPages {

  private static final Gson GSON =
      new GsonBuilder()
          .serializeNulls()
          .setFormattingStyle(FormattingStyle.COMPACT.withSpaceAfterSeparators(true))
          .create();

  private ManagerPages() {}

  static HttpListener serve(
      Address address,
      Optional<TlsFiles> tls,
      Supplier<LogStatus> status,
      Metrics metrics,
      HttpPort.Page statusPage)
      throws IOException {
    HttpPort.Page pages =
        (request, limits) -> {
          String path = request.uri().getPath();
          if (path.startsWith("/health")) {
            return answerHealthCheck(status.get());
          }
          return path.startsWith(MetricsPage.PATH)
              ? Response.of(
                  HTTP_OK, MetricsPage.CONTENT_TYPE, createMetricsPage(metrics, limits).render())
              : statusPage.respond(request, limits);
        };
    return PortOpener.open(
        address,
        "http",
        () ->
            HttpPort.open(
                new InetSocketAddress(address.host(), address.port()),
                tls,
                HttpPort.guardAgainstRevoked(tls, pages)));
  }

  private static MetricsPage createMetricsPage(Metrics metrics, CertificateLimits limits) {
    return limits.allowsAllClusters()
        ? new MetricsPage(metrics)
        : new MetricsPage(metrics, cluster -> cluster.isEmpty() || limits.allowsCluster(cluster));
  }

  private static Response answerHealthCheck(LogStatus log) {
    boolean healthy = log.alive() && log.leader().isPresent();
    JsonObject health = new JsonObject();
    health.addProperty("role", log.role().name().toLowerCase(Locale.ROOT));
    health.addProperty("leader", log.leader().map(ManagerId::name).orElse(null));
    return Response.of(
        healthy ? HTTP_OK : HTTP_UNAVAILABLE, "application/json", GSON.toJson(health) + "\n");
  }
}
