package dev.primacy.chaos;

import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.metrics.Page;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;

/** What a scraper reads of every process of a cluster. */
record ScrapedMetrics(List<Page> managers, List<Page> agents) {

  private static final Duration LIMIT = Duration.ofSeconds(10);

  static ScrapedMetrics of(ChaosCluster cluster) {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return new ScrapedMetrics(
          cluster.plan().managers().stream()
              .map(PlannedManager::http)
              .map(http -> page(client, http))
              .toList(),
          cluster.plan().nodes().stream()
              .map(PlannedNode::http)
              .map(http -> page(client, http))
              .toList());
    }
  }

  /** The page of the manager that is the leader. */
  Page leader() {
    List<Page> leading =
        managers.stream().filter(page -> !page.of("primacy_cluster_epoch").isEmpty()).toList();
    if (leading.size() != 1) {
      throw new AssertionError(leading.size() + " managers tell of the cluster");
    }
    return leading.getFirst();
  }

  private static Page page(HttpClient client, Address http) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + http + "/metrics")).timeout(LIMIT).build();
    try {
      return Page.read(client.send(request, BodyHandlers.ofString()).body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    }
  }
}
