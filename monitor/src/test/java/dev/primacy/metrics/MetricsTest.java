package dev.primacy.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class MetricsTest {

  private final Metrics metrics = Metrics.ofManager("m1");

  @Test
  void aGaugeShowsItsValueWhenThePageIsRead() {
    metrics.setGaugeSource(page -> page.set(ManagerMetric.CLUSTER_EPOCH, 3, "orders"));
    assertThat(page().value("primacy_cluster_epoch", "cluster=\"orders\",manager=\"m1\""))
        .isEqualTo(3);
    metrics.setGaugeSource(page -> page.set(ManagerMetric.CLUSTER_EPOCH, 4, "orders"));
    assertThat(page().value("primacy_cluster_epoch", "cluster=\"orders\",manager=\"m1\""))
        .isEqualTo(4);
  }

  @Test
  void aNodeThatLeftLeavesNoSeriesBehind() {
    metrics.setGaugeSource(page -> {
      page.set(ManagerMetric.NODE_AGENT_UP, true, "orders", "a");
      page.set(ManagerMetric.NODE_AGENT_UP, false, "orders", "b");
    });
    assertThat(page().of("primacy_node_agent_up")).hasSize(2);
    metrics.setGaugeSource(page -> page.set(ManagerMetric.NODE_AGENT_UP, true, "orders", "a"));
    assertThat(page().of("primacy_node_agent_up"))
        .containsExactly("primacy_node_agent_up{cluster=\"orders\",manager=\"m1\",node=\"a\"}");
  }

  @Test
  void aCounterCountsUnderTheNameOfTheCatalogue() {
    metrics.increment(ManagerMetric.VERDICTS, "orders", "crashed");
    metrics.increment(ManagerMetric.VERDICTS, "orders", "crashed");
    assertThat(
            page()
                .value(
                    "primacy_verdicts_total",
                    "cluster=\"orders\",manager=\"m1\",verdict=\"crashed\""))
        .isEqualTo(2);
  }

  @Test
  void aHistogramIsInSeconds() {
    metrics.recordDuration(ManagerMetric.RAFT_COMMIT, Duration.ofMillis(7), "applied");
    String labels = "answer=\"applied\",manager=\"m1\"";
    assertThat(page().value("primacy_raft_commit_seconds_sum", labels)).isEqualTo(0.007);
    assertThat(page().value("primacy_raft_commit_seconds_count", labels)).isEqualTo(1);
    assertThat(page().value("primacy_raft_commit_seconds_bucket", bucket("0.005"))).isZero();
    assertThat(page().value("primacy_raft_commit_seconds_bucket", bucket("0.01"))).isEqualTo(1);
  }

  @Test
  void anAgentSaysOfWhichNodeItIs() {
    Metrics agent = Metrics.ofAgent("orders", "a");
    agent.setGaugeSource(page -> page.set(AgentMetric.TIMELINE, 3));
    assertThat(
            Page.read(agent.renderPage())
                .value("primacy_agent_timeline", "cluster=\"orders\",node=\"a\""))
        .isEqualTo(3);
  }

  @Test
  void anUnknownOrWronglyLabelledMetricIsRefused() {
    metrics.setGaugeSource(page -> page.set(AgentMetric.TIMELINE, 1));
    assertThatThrownBy(metrics::renderPage).hasMessageContaining("TIMELINE");
    metrics.setGaugeSource(page -> page.set(ManagerMetric.NODE_AGENT_UP, true, "orders"));
    assertThatThrownBy(metrics::renderPage).hasMessageContaining("[cluster, node]");
  }

  private static String bucket(String bound) {
    return "answer=\"applied\",le=\"%s\",manager=\"m1\"".formatted(bound);
  }

  private Page page() {
    return Page.read(metrics.renderPage());
  }
}
