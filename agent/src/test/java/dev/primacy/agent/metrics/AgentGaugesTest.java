package dev.primacy.agent.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.clients.health.AgentPages;
import dev.primacy.agent.managers.ManagerLink;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpPage;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AgentGaugesTest {

  private static final String NODE = "cluster=\"orders\",node=\"a\"";

  private final ServerDetails.Builder details = ServerDetails.newBuilder();
  private final Metrics metrics = Metrics.ofAgent("orders", "a");

  @Test
  void aPrimaryHasAnEndAndACommitThatWaits() throws Exception {
    Page page = page(facts(PrimaryBuilder.aPrimary().at("3:100").commitWaits(1_500).build()));
    assertThat(page.of("primacy_agent_server_state"))
        .containsExactly("primacy_agent_server_state{" + NODE + ",state=\"primary\"}");
    assertThat(page.value("primacy_agent_timeline", NODE)).isEqualTo(3);
    assertThat(page.value("primacy_agent_wal_end_bytes", NODE)).isEqualTo(100);
    assertThat(page.value("primacy_agent_commit_probe_waiting_seconds", NODE)).isEqualTo(1.5);
    assertThat(page.value("primacy_agent_promised_epoch", NODE)).isEqualTo(4);
    assertThat(page.value("primacy_agent_trouble", NODE)).isZero();
    assertThat(page.of("primacy_agent_wal_replayed_bytes")).isEmpty();
  }

  @Test
  void exportsTheDelayOfTheArchiver() throws Exception {
    details.getArchiverBuilder().setOldestWaitingMillis(1_500);

    Page page = page(facts(new ObservedServer.Absent()));

    assertThat(page.value("primacy_agent_archive_delay_seconds", NODE)).isEqualTo(1.5);
  }

  @Test
  void theVersionAndEachDiskHaveASeries() throws Exception {
    details
        .setServerVersion("15.8")
        .addDisksBuilder()
        .setContent("WAL")
        .setPath("/wal")
        .setFreeBytes(7);
    Page page = page(facts(new ObservedServer.Absent()));
    assertThat(page.value("primacy_agent_postgres_version", NODE + ",version=\"15.8\""))
        .isEqualTo(1);
    assertThat(
            page.value(
                "primacy_agent_disk_free_bytes",
                "cluster=\"orders\",content=\"WAL\",node=\"a\",path=\"/wal\""))
        .isEqualTo(7);
  }

  @Test
  void aStandbyReplays() throws Exception {
    Page page = page(facts(StandbyBuilder.aStandby().at("2:100").build()));
    assertThat(page.value("primacy_agent_wal_replayed_bytes", NODE)).isEqualTo(100);
    assertThat(page.of("primacy_agent_commit_probe_waiting_seconds")).isEmpty();
  }

  @Test
  void aCopyUnderWayTellsHowFarItHasCome() throws Exception {
    details.getCopyingBuilder().setDoneBytes(3 * 1024).setTotalBytes(10 * 1024);
    Page page =
        page(
            facts(new ObservedServer.Absent())
                .withTrouble(Trouble.Kind.EFFECT_FAILED, "Rewind: no checksums"));
    assertThat(page.value("primacy_agent_copied_bytes", NODE)).isEqualTo(3 * 1024);
    assertThat(page.value("primacy_agent_copy_size_bytes", NODE)).isEqualTo(10 * 1024);
    assertThat(page.value("primacy_agent_trouble", NODE)).isEqualTo(1);
    assertThat(page.of("primacy_agent_timeline")).isEmpty();
  }

  @Test
  void aManagerThatIsNotThereHasNoStream() throws Exception {
    Page page = page(facts(new ObservedServer.Absent()));
    assertThat(
            page.value(
                "primacy_agent_stream_up", "address=\"127.0.0.1:1\",cluster=\"orders\",node=\"a\""))
        .isZero();
  }

  @Test
  void aRunningEffectAndAnAbandonedCloneAreReported() throws Exception {
    Page page = page(facts(new ObservedServer.Absent()));
    assertThat(page.of("primacy_agent_effect_running_seconds"))
        .containsExactly(
            "primacy_agent_effect_running_seconds{cluster=\"orders\",effect=\"clone\",node=\"a\"}");
    assertThat(page.value("primacy_agent_clone_retries_exhausted", NODE)).isEqualTo(1);
  }

  private static LocalFacts facts(ObservedServer server) {
    return FactsBuilder.facts(server).build();
  }

  /** Returns the metrics page of an agent that found these facts. */
  private Page page(LocalFacts facts) throws Exception {
    AgentReport report =
        new AgentReport(
            new NodeId("a"),
            NodeSettings.forAddress("a.example:5432"),
            new Incarnation(1, 1),
            MemoryBuilder.aMemory().accepted(4, 1, 20).build(),
            facts,
            new MonoTime(0));
    long now = System.nanoTime();
    try (ManagerLink link =
        new ManagerLink(
            new Address("127.0.0.1", 1),
            Optional.empty(),
            Hello.getDefaultInstance(),
            _ -> {},
            _ -> {},
            _ -> {},
            _ -> {})) {
      metrics.setGaugeSource(
          new AgentGauges(
              () -> Optional.of(new AgentGauges.TimedReport(report, details.build(), now)),
              () -> Optional.of(new InstrumentedLocalServer.Running("clone", now)),
              () -> true,
              () -> List.of(link)));
      return scrape();
    }
  }

  private Page scrape() throws Exception {
    HttpListener http =
        AgentPages.serve(
            new Address("127.0.0.1", 0),
            Optional.empty(),
            new ClusterId("orders"),
            _ -> HttpPage.Response.empty(404),
            metrics);
    try (HttpClient client = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://127.0.0.1:" + http.address().getPort() + "/metrics");
      return Page.read(
          client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body());
    } finally {
      http.close();
    }
  }
}
