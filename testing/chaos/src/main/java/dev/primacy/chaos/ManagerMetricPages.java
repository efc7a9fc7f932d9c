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
}
