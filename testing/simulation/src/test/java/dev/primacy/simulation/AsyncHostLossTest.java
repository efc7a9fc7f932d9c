package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.NodeId;
import dev.primacy.simulation.scenario.ScenarioDraft;
import org.junit.jupiter.api.Test;

/** Tests I6 for a cluster that writes far more during one lease than its standbys may lag. */
final class AsyncHostLossTest {
  private static final long LEASE = 1000;

  private final Stage stage =
      new Stage(
          ScenarioDraft.tight(1)
              .nodes(3)
              .managers(3)
              .required(0)
              .maxLagLastSeen(200)
              .leaseMillis(LEASE)
              .commitsEveryMillis(10)
              .build(),
          200);

  @Test
  void failsOverWithoutTheLeaderAndAgainAfterAllManagersHaveRestarted() {
    stage.pass(LEASE);
    NodeId first = losePrimary();
    stage.world().raft().leader().orElseThrow().crash();
    awaitSuccessorOf(first);

    stage.crashManagers();
    NodeId second = losePrimary();
    stage.restartManagers();
    awaitSuccessorOf(second);
  }

  @Test
  void waitsIfAllStandbysWereSeenFarBehind() {
    stage.pass(LEASE);
    stage
        .standbys()
        .forEach(standby -> stage.world().network().cut(stage.primary().name(), standby.name()));
    stage.pass(3 * LEASE);
    NodeId lost = losePrimary();
    stage.pass(5 * LEASE);
    assertThat(stage.state().primary()).contains(lost);
  }

  private NodeId losePrimary() {
    NodeId primary = stage.primary();
    stage.agent(primary).power(false);
    return primary;
  }

  private void awaitSuccessorOf(NodeId lost) {
    stage.until(
        "another node is primary",
        () -> stage.state().primary().filter(node -> !node.equals(lost)).isPresent());
    stage.commits(50);
  }
}
