package dev.primacy.manager;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.util.JsonFormat;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.manager.operator.ClusterSummaries;
import dev.primacy.manager.operator.StatusQueries;
import dev.primacy.manager.rpc.ResponseFilter;
import dev.primacy.tls.CertificateLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves the read-only page for browsers: three files, and the state that their script shows.
 *
 * @param statusOf gives the status of the managers and of the named cluster. If there is no such
 *     cluster, it gives the summaries of all, or the status of the only one
 */
public record StatusPage(
    Function<String, StatusResponse> statusOf, Function<String, HistoryResponse> historyOf)
    implements HttpHandler {

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;
  private static final int NO_BODY = -1;

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().alwaysPrintFieldsWithNoPresence();

  static StatusPage of(StatusQueries queries, CertificateLimits limits) {
    return new StatusPage(
        name -> {
          boolean isKnown =
              Names.isName(name)
                  && limits.allowsCluster(name)
                  && queries.clusters().snapshots().containsKey(new ClusterId(name));
          StatusResponse status = queries.buildStatus(isKnown ? name : "", limits);
          return ClusterSummaries.summarize(new ResponseFilter(limits).filter(status));
        },
        queries::buildHistory);
  }

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      // `primacy page` serves these below a secret directory.
      String path = exchange.getRequestURI().getPath();
      switch (exchange.getRequestMethod() + " /" + path.substring(path.lastIndexOf('/') + 1)) {
        case "GET /" -> send(exchange, "text/html", readResource("page.html"));
        case "GET /page.css" -> send(exchange, "text/css", readResource("page.css"));
        case "GET /page.js" -> send(exchange, "text/javascript", readResource("page.js"));
        case "GET /state" ->
            send(
                exchange, "application/json", renderStateJson(exchange.getRequestURI().getQuery()));
        default -> exchange.sendResponseHeaders(NOT_FOUND, NO_BODY);
      }
    }
  }

  private byte[] renderStateJson(@Nullable String wanted) throws IOException {
    StatusResponse status = statusOf.apply(wanted == null ? "" : wanted);
    JsonArray operations = new JsonArray();
    if (status.getClustersCount() > 0) {
      String shown = status.getClusters(0).getName();
      for (OperationRecord operation : historyOf.apply(shown).getOperationsList()) {
        operations.add(JsonParser.parseString(PRINTER.print(operation)));
      }
    }
    JsonObject state = new JsonObject();
    state.add("status", JsonParser.parseString(PRINTER.print(status)));

    state.add("operations", operations);
    return state.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] readResource(String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(StatusPage.class.getResourceAsStream(name))) {
      return in.readAllBytes();
    }
  }

  private static void send(HttpExchange exchange, String type, byte[] body) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
    exchange.getResponseHeaders().set("Content-Security-Policy", "default-src 'self'");
    exchange.getResponseHeaders().set("Cache-Control", "no-store");
    exchange.sendResponseHeaders(OK, body.length);
    exchange.getResponseBody().write(body);
  }
}
