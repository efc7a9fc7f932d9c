package dev.primacy.manager;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.util.JsonFormat;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.manager.operator.ClusterSummaries;
import dev.primacy.manager.operator.StatusQueries;
import dev.primacy.manager.rpc.ResponseFilter;
import dev.primacy.ports.HttpPage;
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
    implements HttpPage {

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;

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
  public Response respond(Request request) throws IOException {
    // `primacy page` serves these below a secret directory.
    String path = request.uri().getPath();
    return switch (request.method() + " /" + path.substring(path.lastIndexOf('/') + 1)) {
      case "GET /" -> buildResponse("text/html", readResource("page.html"));
      case "GET /page.css" -> buildResponse("text/css", readResource("page.css"));
      case "GET /page.js" -> buildResponse("text/javascript", readResource("page.js"));
      case "GET /state" ->
          buildResponse("application/json", renderStateJson(request.uri().getQuery()));
      default -> Response.empty(NOT_FOUND);
    };
  }

  private String renderStateJson(@Nullable String wanted) throws IOException {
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
    return state.toString();
  }

  private static String readResource(String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(StatusPage.class.getResourceAsStream(name))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static Response buildResponse(String type, String body) {
    return Response.of(OK, type + "; charset=utf-8", body)
        .withHeader("Content-Security-Policy", "default-src 'self'")
        .withHeader("Cache-Control", "no-store");
  }
}
