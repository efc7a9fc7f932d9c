package dev.primacy.metrics;

import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The metrics at {@code /metrics}, for Prometheus to scrape. */
public final class MetricsPage {

  public static final String PATH = "/metrics";

  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";
  // This pattern cannot match inside the value of another label, because a quotation mark there has
  // a backslash before it.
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

  public String render() {
    return text.get();
  }
}
