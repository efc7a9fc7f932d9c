package dev.primacy.manager;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.api.JsonText;
import dev.primacy.api.MessageTree;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.cluster.ClusterId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves the read-only page for browsers: three files, and the state that their script shows.
 *
 * @param problems says in words what is wrong, and what to do
 */
record StatusPage(StatusQueries questions, Function<StatusResponse, List<String>> problems)
    implements HttpHandler {

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;
  private static final int NO_BODY = -1;

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      switch (exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath()) {
        case "GET /" -> send(exchange, "text/html", file("page.html"));
        case "GET /page.css" -> send(exchange, "text/css", file("page.css"));
        case "GET /page.js" -> send(exchange, "text/javascript", file("page.js"));
        case "GET /state" ->
            send(exchange, "application/json", state(exchange.getRequestURI().getQuery()));
        default -> exchange.sendResponseHeaders(NOT_FOUND, NO_BODY);
      }
    }
  }

  /** Returns the names of all clusters, and the state of the wanted one or else of the first. */
  private byte[] state(@Nullable String wanted) {
    List<String> names =
        questions.clusters().snapshots().keySet().stream().map(ClusterId::name).toList();
    String shown =
        wanted != null && names.contains(wanted) ? wanted : names.stream().findFirst().orElse("");
    StatusResponse status = questions.status(shown);
    List<?> operations =
        shown.isEmpty()
            ? List.of()
            : questions.history(shown).getOperationsList().stream().map(MessageTree::of).toList();
    return JsonText.of(
            Map.of(
                "names",
                names,
                "status",
                MessageTree.of(status),
                "problems",
                problems.apply(status),
                "operations",
                operations))
        .getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] file(String name) throws IOException {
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
