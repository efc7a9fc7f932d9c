package dev.primacy.localcluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_REBUILDING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClusterReadinessCheckTest {

  private static final ClusterReadinessCheck THREE = new ClusterReadinessCheck(3, false);

  private static ClusterStatus.Builder healthy() {
    return ClusterStatus.newBuilder()
        .setPhase(Phase.PHASE_STEADY)
        .setDurability(
            Durability.newBuilder().setRequired(1).addSyncStandbys("n2").addSyncStandbys("n3"))
        .addNodes(node("n1", Role.ROLE_PRIMARY, NODE_STATE_RUNNING))
        .addNodes(node("n2", Role.ROLE_STANDBY, NODE_STATE_STREAMING))
        .addNodes(node("n3", Role.ROLE_STANDBY, NODE_STATE_STREAMING));
  }

  private static NodeStatus node(String name, Role role, NodeState state) {
    return NodeStatus.newBuilder().setName(name).setRole(role).setState(state).build();
  }

  private static List<String> missing(ClusterReadinessCheck wanted, ClusterStatus.Builder cluster) {
    return wanted.listUnmetConditions(List.of(cluster.build()));
  }

  @Test
  void allIsWell() {
    assertThat(missing(THREE, healthy())).isEmpty();
  }

  @Test
  void aNodeThatDoesNotDoItsPartIsNamed() {
    assertThat(
            missing(
                THREE, healthy().setNodes(1, node("n2", Role.ROLE_STANDBY, NODE_STATE_REBUILDING))))
        .containsExactly("n2 is rebuilding");
    assertThat(missing(THREE, healthy().removeNodes(2)))
        .containsExactly("2 of 3 nodes have joined");
  }

  @Test
  void aPrimaryThatIsNotConfirmedIsNone() {
    assertThat(missing(THREE, healthy().setPhase(Phase.PHASE_PROMOTING)))
        .containsExactly("no confirmed primary");
    assertThat(THREE.listUnmetConditions(List.of())).containsExactly("no cluster yet");
  }

  @Test
  void theRuleMustAskEveryStandbyAndNoneMayBePending() {
    String notActive = "synchronous_standby_names is not in effect";
    assertThat(missing(THREE, healthy().setDurability(Durability.newBuilder().setRequired(0))))
        .containsExactly(notActive);
    assertThat(
            missing(
                THREE,
                healthy()
                    .setDurability(Durability.newBuilder().setRequired(1).addSyncStandbys("n2"))))
        .containsExactly(notActive);
    ClusterStatus.Builder changing = healthy();
    changing.getDurabilityBuilder().addPending("no standby");
    assertThat(missing(THREE, changing)).containsExactly(notActive);
  }

  @Test
  void anAsynchronousClusterAsksNobody() {
    ClusterReadinessCheck async = new ClusterReadinessCheck(3, true);
    assertThat(missing(async, healthy())).isNotEmpty();
    assertThat(missing(async, healthy().setDurability(Durability.getDefaultInstance()))).isEmpty();
  }
}
