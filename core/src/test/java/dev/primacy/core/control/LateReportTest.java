package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.control.ControllerOutput.Propose;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A manager that was cut off from the primary's agent gets its old reports first. */
final class LateReportTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());

  @Test
  void aReportThatMayBeOlderThanThePromotionBeginsNoFailover() {
    on(new ControllerInput.LeadershipGained(7));
    report("b");
    report("c");
    cluster.sees("a", new ObservedServer.Down(false)).memory("a", m -> m.accepted(1, 1, 3));
    assertThat(report("a")).noneMatch(Propose.class::isInstance);

    cluster.memory("a", m -> m.accepted(1, 7, cluster.state().revision()));
    assertThat(report("a"))
        .as("its agent has answered an order")
        .anyMatch(Propose.class::isInstance);
  }

  private List<ControllerOutput> report(String name) {
    return on(new ControllerInput.Reported(cluster.sights().report(name)));
  }

  private List<ControllerOutput> on(ControllerInput input) {
    return controller.on(input, new MonoTime(0));
  }
}
