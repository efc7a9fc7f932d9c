package dev.primacy.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RoutineReportsTest {
  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  private final ClusterView healthy = cluster.view();

  @ParameterizedTest
  @CsvSource({"a", "b"})
  void aCrashNeverWaits(String node) {
    assertThat(isRoutine(node, healthy.now())).isTrue();
    cluster.sees(node, new ObservedServer.Down(false));
    assertThat(isRoutine(node, healthy.now())).isFalse();
  }

  @Test
  void aRestartNeverWaits() {
    cluster.facts("b", facts -> facts.incarnation(99));
    assertThat(isRoutine("b", healthy.now())).isFalse();
  }

  @Test
  void nothingWaitsOnceThePrimaryIsOverdue() {
    assertThat(isRoutine("b", healthy.computeIdleDeadline())).isFalse();
  }

  @Test
  void nothingWaitsDuringAFailover() {
    ClusterView view = cluster.begin().view();
    assertThat(RoutineReports.isRoutine(cluster.observationsByNode().report("b"), view, view.now()))
        .isFalse();
  }

  private boolean isRoutine(String node, MonoTime now) {
    return RoutineReports.isRoutine(cluster.observationsByNode().report(node), healthy, now);
  }
}
