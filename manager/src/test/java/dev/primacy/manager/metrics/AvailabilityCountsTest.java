package dev.primacy.manager.metrics;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterAvailability;
import dev.primacy.api.v1.GetAvailabilityResponse;
import dev.primacy.core.view.ClusterView;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AvailabilityCountsTest {

  private static final String UNAVAILABLE = "primacy_cluster_unavailable_seconds_total";

  @TempDir Path directory;
  private final ClusterView view = aCluster().withPrimary("a").view();
  private Metrics metrics = Metrics.ofManager("m1");

  @Test
  void aRestartKeepsTheTotalsAndAddsTheTimeThatNobodySaw() throws IOException {
    start(0).runRound(() -> answerOf("own"), false);

    AvailabilityCounts restarted = start(60_000);
    for (int round = 0; round < 10; round++) {
      restarted.runRound(List::of, true);
    }

    assertThat(page().only(UNAVAILABLE)).isEqualTo(2.5);
    assertThat(page().only("primacy_cluster_unobserved_seconds_total")).isEqualTo(60);
  }

  @Test
  void nothingIsExportedBeforeAMajorityOfItsOwnGroupAnswers() throws IOException {
    start(0).runRound(() -> answerOf("another"), true);
    assertThat(page().of(UNAVAILABLE)).isEmpty();
  }

  @Test
  void theOthersMakeUpForADamagedFile() throws IOException {
    Files.writeString(directory.resolve("availability"), "not a message");
    start(0).runRound(() -> answerOf("own"), false);
    assertThat(page().only(UNAVAILABLE)).isEqualTo(2.5);
  }

  @Test
  void aDeletedClusterLeavesNothingBehind() throws IOException {
    AvailabilityCounts counts = start(0);
    counts.runRound(() -> answerOf("own"), false);
    counts.onClusterRemoved(view.state().id());
    counts.runRound(() -> answerOf("own"), false);

    assertThat(page().of(UNAVAILABLE)).isEmpty();
    assertThat(counts.buildAnswer().getClustersMap()).isEmpty();
  }

  private AvailabilityCounts start(long wallMillis) {
    metrics = Metrics.ofManager("m1");
    var counts = new AvailabilityCounts(directory, "own", metrics, view::now, () -> wallMillis);
    counts.observe(view);
    return counts;
  }

  private List<Optional<GetAvailabilityResponse>> answerOf(String group) {
    var totals = ClusterAvailability.newBuilder().setUnavailableMillis(2500).build();
    return List.of(
        Optional.empty(),
        Optional.of(
            GetAvailabilityResponse.newBuilder()
                .setGroup(group)
                .putClusters(view.state().id().name(), totals)
                .build()));
  }

  private Page page() {
    return Page.read(metrics.renderPage());
  }
}
