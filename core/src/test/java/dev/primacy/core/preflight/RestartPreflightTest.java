package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.report.ObservedServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RestartPreflightTest {
  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");

  @ParameterizedTest
  @ValueSource(strings = {"down", "silent", "stopping", "paused", "dropped"})
  void noCommandStopsTheLastWorkingStandby(String other) {
    cluster.withStandby("c");
    assertThat(judge("b")).isEqualTo(RestartPreflight.WRITES_CONTINUE);
    switch (other) {
      case "down" -> cluster.sees("c", new ObservedServer.Down(false));
      case "silent" -> cluster.silent("c", 5000);
      case "stopping" -> cluster.facts("c", FactsBuilder::plannedStop);
      case "paused" -> cluster.paused("c");
      default -> cluster.pendingRule(1, "b").activate();
    }

    assertThat(judge("b")).isEqualTo(RestartPreflight.OTHER_STANDBY_MISSING);
    assertThat(judge("a")).isEqualTo(RestartPreflight.OTHER_STANDBY_MISSING);
    assertThat(judge("c")).isEqualTo(RestartPreflight.WRITES_CONTINUE);
    assertThat(NodePausePreflight.of(cluster.view(), node("b")))
        .isEqualTo(NodePausePreflight.WRITES_STOP);
    assertThat(ReinitPreflight.findObstacle(cluster.view(), node("b")))
        .contains(ReinitPreflight.Obstacle.IS_NEEDED);
  }

  @Test
  void theOnlyStandbyStopsWhenNoRuleNamesIt() {
    assertThat(judge("b")).isEqualTo(RestartPreflight.STEPS_ASIDE);
    cluster.facts("b", FactsBuilder::plannedStop).pendingRule(0, "");
    assertThat(judge("b")).isEqualTo(RestartPreflight.STEPS_ASIDE);
    cluster.activate();
    assertThat(judge("b")).isEqualTo(RestartPreflight.WRITES_CONTINUE);
  }

  @Test
  void withoutAFallbackOrASpareStandbyCommitsHaveToWait() {
    cluster.withStandby("c").neverAcknowledges("c").pendingRule(1, "b").activate();
    assertThat(judge("b")).isEqualTo(RestartPreflight.WRITES_WAIT);

    cluster.paused("c");
    assertThat(judge("b")).isEqualTo(RestartPreflight.WRITES_WAIT);
  }

  @Test
  void aServerThatWouldNotStartIsNotStopped() {
    cluster.facts("b", f -> f.defects("cannot_restart"));
    assertThat(judge("b")).isEqualTo(RestartPreflight.CANNOT_RESTART);
  }

  private RestartPreflight judge(String name) {
    return RestartPreflight.of(cluster.view(), node(name));
  }
}
