package dev.primacy.manager.control;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import org.junit.jupiter.api.Test;

final class DryRunTest {
  @Test
  void refusesWhatTheLogWouldRefuse() {
    ClusterBuilder cluster = ClusterBuilder.aCluster().withPrimary("a");
    ReplicatedClusters clusters = FakeLog.applyingTo(cluster);
    ReplicatedCommand unfit = new ReplicatedCommand.ResumeFailovers();

    assertThatThrownBy(() -> clusters.check(cluster.state(), unfit))
        .isInstanceOf(ReplicatedClusters.ChangedMeanwhileException.class);
    cluster.paused();
    assertThatThrownBy(() -> clusters.check(cluster.state(), unfit))
        .hasMessageContaining("is paused");
  }
}
