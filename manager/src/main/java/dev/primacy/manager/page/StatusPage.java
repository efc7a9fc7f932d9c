package dev.primacy.manager.page;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.util.JsonFormat;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.manager.operator.StatusQueries;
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
 * @param servedBy the manager that serves the page; empty if a command does
 * @param statusOf gives the status of the managers and of the named cluster. If there is no such
 *     cluster, it gives the summaries of all, or the status of the only one
 */
public record StatusPage(
    String servedBy,
    Function<String, StatusResponse> statusOf,
    Function<String, HistoryResponse> historyOf)
    implements HttpPage {

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;

  private static final Gson GSON = new Gson();
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().alwaysPrintFieldsWithNoPresence();

  public static StatusPage of(StatusQueries queries, CertificateLimits limits) {
    return new StatusPage(
        queries.settings().id().name(),
        name -> queries.fetchFromLeader(name, limits),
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
    String name = Objects.requireNonNullElse(wanted, "");
    StatusResponse status = statusOf.apply(name);
    HistoryResponse history =
        status.getClustersCount() > 0
            ? historyOf.apply(status.getClusters(0).getName())
            : HistoryResponse.getDefaultInstance();
    JsonArray operations = new JsonArray();
    for (OperationRecord operation : history.getOperationsList()) {
      operations.add(JsonParser.parseString(PRINTER.print(operation)));
    }
    JsonObject state = new JsonObject();
    state.addProperty("served_by", servedBy);
    state.add("status", JsonParser.parseString(PRINTER.print(status)));
    state.add("operations", operations);
    state.add("model", GSON.toJsonTree(PageModel.of(name, status, history)));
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
