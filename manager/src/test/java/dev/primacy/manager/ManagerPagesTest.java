package dev.primacy.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.id.Address;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.control.ReportGaps;
import dev.primacy.manager.metrics.InstrumentedReplicatedLog;
import dev.primacy.manager.metrics.ManagerGauges;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpPage;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ManagerPagesTest {

  private final Metrics metrics = Metrics.ofManager("m1");
  private final InstrumentedReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log =
      new InstrumentedReplicatedLog<>(new FakeLog(), metrics);
  private HttpListener http;

  @BeforeEach
  void serve() throws Exception {
    metrics.setGaugeSource(
        new ManagerGauges(
            log::status,
            TreeMap::new,
            _ -> Map.of(),
            new ReportGaps(Duration.ZERO, new MonoTime(0)),
            () -> new MonoTime(System.nanoTime())));
    http =
        ManagerPages.serve(
            new Address("127.0.0.1", 0),
            Optional.empty(),
            log::status,
            metrics,
            (_, _) -> HttpPage.Response.empty(404));
  }

  @AfterEach
  void stop() {
    http.close();
  }

  @Test
  void aScraperReadsThemInTheTextFormat() throws Exception {
    log.confirmLeadership().toCompletableFuture().get();
    HttpResponse<String> answer = get("/metrics");
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("Content-Type"))
        .hasValue("text/plain; version=0.0.4; charset=utf-8");
    Page page = Page.read(answer.body());
    assertThat(page.value("primacy_manager_role", "manager=\"m1\",role=\"none\"")).isEqualTo(1);
    assertThat(
            page.value(
                "primacy_raft_commit_seconds_count", "answer=\"not_leading\",manager=\"m1\""))
        .isEqualTo(1);
  }

  @Test
  void healthIsBesideThem() throws Exception {
    assertThat(get("/health").statusCode()).isEqualTo(503);
  }

  private HttpResponse<String> get(String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + http.address().getPort() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
    }
  }
}
