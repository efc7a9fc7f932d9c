package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.Policy;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.given.Texts;
import dev.primacy.core.report.ObservedServer;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class PolicyChangePreflightTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void refusesMoreStandbysThanMayAcknowledge() {
    assertThat(obstacle(Policies.standbys(2), "")).isEmpty();
    assertThat(obstacle(Policies.standbys(3), "")).contains("more standbys than the 2");
    cluster.neverAcknowledges("c");
    assertThat(obstacle(Policies.standbys(2), "")).contains("more standbys than the 1");
  }

  @Test
  void refusesToWaitForAStandbyThatIsDown() {
    cluster.sees("c", new ObservedServer.Down(false));

    assertThat(obstacle(Policies.standbys(2), "")).contains("c does not stream");
  }

  @Test
  void duringAFailoverRefusesOnlyToAskForMore() {
    cluster.begin();

    assertThat(obstacle(Policies.standbys(2), "")).contains("is being changed");
    assertThat(obstacle(Policies.delayed(0, 10), "")).isEmpty();
  }

  @Test
  void remoteApplyNeedsEnoughStandbysThatReplay() {
    assertThat(obstacle(Policies.remoteApply(1), "b")).isEmpty();
    assertThat(obstacle(Policies.remoteApply(1), "b c"))
        .contains("the replay of b", "the replay of c");
  }

  @Test
  void aNewClusterMayAskForStandbysThatAreYetToCome() {
    assertThat(
            PolicyChangePreflight.findObstacle(aCluster().view(), Policies.standbys(3), Set.of()))
        .isEmpty();
  }

  @Test
  void warnsIfWritesWillNeedEveryNode() {
    assertThat(PolicyChangePreflight.describeConsequences(cluster.view(), Policies.standbys(2)))
        .singleElement()
        .asString()
        .contains("while any node is down");
    assertThat(PolicyChangePreflight.describeConsequences(cluster.view(), Policies.delayed(1, 10)))
        .isEmpty();
  }

  private String obstacle(Policy next, String replayHeld) {
    return PolicyChangePreflight.findObstacle(
            cluster.view(), next, Set.copyOf(Texts.nodes(replayHeld)))
        .orElse("");
  }
}
