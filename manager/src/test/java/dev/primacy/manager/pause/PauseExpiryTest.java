package dev.primacy.manager.pause;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.preflight.ResumePreflight;
import dev.primacy.core.report.ObservedServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class PauseExpiryTest {
  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b").withStandby("c").paused();

  @Test
  void aPauseEndsByItselfOnlyIfNoServerMustBeStartedOrCloned() {
    assertThat(findObstacle()).isEmpty();
    cluster.sees("c", new ObservedServer.Absent());
    assertThat(findObstacle()).startsWith("c is stopped");
    cluster.sees("b", new ObservedServer.Down(false));
    assertThat(findObstacle()).startsWith("b is stopped");
    cluster.sees("a", new ObservedServer.Down(false));
    assertThat(findObstacle()).startsWith("a is stopped");
  }

  private String findObstacle() {
    return PauseExpiry.findObstacle(
            new ResumePreflight(cluster.view(), Optional.empty(), Optional.empty(), List.of()))
        .orElse("");
  }
}
