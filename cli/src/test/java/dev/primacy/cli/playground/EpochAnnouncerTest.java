package dev.primacy.cli.playground;

import static dev.primacy.api.v1.NodeState.NODE_STATE_REBUILDING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.cli.output.Answers;
import dev.primacy.localcluster.ClusterReadinessCheck;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EpochAnnouncerTest {

  private final EpochAnnouncer epochs = new EpochAnnouncer(new ClusterReadinessCheck(2, true));

  @Test
  void eachEpochIsReportedOnce() {
    assertThat(epochs.describeNewEpochs(List.of(Answers.failover())))
        .containsExactly("epoch 2: n2 became primary after 310 ms (n1 failed)");
    assertThat(epochs.describeNewEpochs(List.of(Answers.failover()))).isEmpty();
  }

  @Test
  void theReturnOfAllNodesIsReportedOnceAfterAFailover() {
    assertThat(epochs.describeRecovery(status(1, NODE_STATE_STREAMING))).isEmpty();
    assertThat(epochs.describeNewEpochs(List.of(Answers.failover()))).hasSize(1);
    assertThat(epochs.describeRecovery(List.of())).isEmpty();
    assertThat(epochs.describeRecovery(status(1, NODE_STATE_STREAMING))).isEmpty();
    assertThat(epochs.describeRecovery(status(2, NODE_STATE_REBUILDING))).isEmpty();
    assertThat(epochs.describeRecovery(status(2, NODE_STATE_STREAMING)))
        .contains("all nodes are back, and n2 is the primary");
    assertThat(epochs.describeRecovery(status(2, NODE_STATE_STREAMING))).isEmpty();
  }

  private static List<ClusterStatus> status(long epoch, NodeState standby) {
    return List.of(
        ClusterStatus.newBuilder()
            .setEpoch(epoch)
            .setPhase(Phase.PHASE_STEADY)
            .setPrimary("n2")
            .addNodes(
                NodeStatus.newBuilder().setRole(Role.ROLE_PRIMARY).setState(NODE_STATE_RUNNING))
            .addNodes(NodeStatus.newBuilder().setRole(Role.ROLE_STANDBY).setState(standby))
            .build());
  }
}
