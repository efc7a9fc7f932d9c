package dev.primacy.metrics;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Serves the metrics at {@code /metrics}, for Prometheus to scrape. */
public final class MetricsPage implements HttpHandler {

  public static final String PATH = "/metrics";

  private static final int OK = 200;
  // A quotation mark in the value of another label would have a backslash before it.
  private static final Pattern CLUSTER = Pattern.compile("[{,]cluster=\"([^\"]*)\"");

  private final Supplier<String> text;

  public MetricsPage(Metrics metrics) {
    text = metrics::renderPage;
  }

  /** Leaves out the series of each cluster that is not shown. */
  public MetricsPage(Metrics metrics, Predicate<String> isShown) {
    text =
        () ->
            metrics
                .renderPage()
                .lines()
                .filter(line ->
                    CLUSTER.matcher(line).results().allMatch(label -> isShown.test(label.group(1))))
                .collect(Collectors.joining("\n", "", "\n"));
  }

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = text.get().getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
      exchange.sendResponseHeaders(OK, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
