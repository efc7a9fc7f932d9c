package dev.primacy.chaos;

import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;

/** The lines of all managers' metrics pages at one moment. */
public record ManagerMetricPages(List<String> lines) {

  private static final int TIMEOUT_MILLIS = 20_000;

  public static ManagerMetricPages of(ChaosCluster cluster) throws IOException {
    Optional<TlsFiles> tls = cluster.plan().openOperatorCertificate();
    List<String> lines = new ArrayList<>();
    for (PlannedManager manager : cluster.plan().managers()) {
      String server =
          tls.isEmpty() ? "http://" + manager.http() : "https://localhost:" + manager.http().port();
      URLConnection request =
          URI.create(server + "/metrics").toURL().openConnection(Proxy.NO_PROXY);
      request.setReadTimeout(TIMEOUT_MILLIS);
      if (request instanceof HttpsURLConnection secure) {
        secure.setSSLSocketFactory(
            tls.orElseThrow().createSslContext(Set.of(CertificateRole.MANAGER)).getSocketFactory());
      }
      try (InputStream page = request.getInputStream()) {
        new String(page.readAllBytes(), StandardCharsets.UTF_8).lines().forEach(lines::add);
      }
    }
    return new ManagerMetricPages(lines);
  }

  /** Returns the increase of a counter on all managers. As in Prometheus, a fall is a restart. */
  public double sumIncreaseSince(ManagerMetricPages earlier, String counter) {
    return linesOf(counter)
        .mapToDouble(line -> {
          String series = line.substring(0, line.lastIndexOf(' ') + 1);
          double before =
              earlier.lines.stream()
                  .filter(old -> old.startsWith(series))
                  .mapToDouble(ManagerMetricPages::exactValue)
                  .sum();
          return exactValue(line) < before ? exactValue(line) : exactValue(line) - before;
        })
        .sum();
  }

  public long subscribers() {
    return linesOf("primacy_subscribers").mapToLong(ManagerMetricPages::value).sum();
  }

  /** Summarizes the intervals between the primary's reports since {@code earlier}. */
  public String reportIntervalsSince(ManagerMetricPages earlier) {
    SortedMap<Double, Long> within = reportsWithinSeconds();
    earlier
        .reportsWithinSeconds()
        .forEach((bound, count) -> within.merge(bound, -count, Long::sum));
    long all = within.lastEntry().getValue();
    return "%d reports, 99%% within %s s of the one before, all within %s s"
        .formatted(all, bound(within, Math.ceilDiv(all * 99, 100)), bound(within, all));
  }

  private static double bound(SortedMap<Double, Long> within, long count) {
    return within.entrySet().stream()
        .filter(bucket -> bucket.getValue() >= count)
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  private SortedMap<Double, Long> reportsWithinSeconds() {
    SortedMap<Double, Long> within = new TreeMap<>();
    for (String line : linesOf("primacy_primary_report_interval_seconds_bucket").toList()) {
      String bound = line.replaceFirst(".*le=\"([^\"]+)\".*", "$1").replace("+Inf", "Infinity");
      within.merge(Double.valueOf(bound), value(line), Long::sum);
    }
    return within;
  }

  private Stream<String> linesOf(String series) {
    return lines.stream().filter(line -> line.startsWith(series + "{"));
  }

  private static long value(String line) {
    return Math.round(exactValue(line));
  }

  private static double exactValue(String line) {
    return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
  }
}
