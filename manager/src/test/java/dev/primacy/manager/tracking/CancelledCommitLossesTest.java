package dev.primacy.manager.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.LostCommits;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CancelledCommitLossesTest {

  private static final NodeId A = new NodeId("a");

  @Test
  void aLossBelongsToItsRebuildAndToTheFailoverThatReplacedTheNode() {
    ClusterState state =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .withStandby("c")
            .begin()
            .choosePromotion("b", "1:100", "c", 1)
            .confirm("1:100 2")
            .begin()
            .choosePromotion("c", "2:200", "b", 1)
            .confirm("1:100 2:200 3")
            .apply(
                new OrderRebuild(
                    A, RebuildReason.DIVERGED, RebuildJustification.NEVER_ACKNOWLEDGED))
            .state();
    long order = state.rebuilds().history().getLast().order();
    LostCommits lost = LostCommits.newBuilder().setOrder(order).setCount(3).build();
    ServerDetails details =
        ServerDetails.newBuilder()
            .addLostCommits(lost)
            .addLostCommits(lost.toBuilder().setOrder(order - 1))
            .build();

    var losses = new CancelledCommitLosses(state, Map.of(A, details));

    assertThat(losses.list()).containsExactly(lost);
    assertThat(state.history().stream().map(losses::countLostBy)).endsWith(3L, 0L);
    assertThat(new CancelledCommitLosses(state, Map.of(new NodeId("b"), details)).list()).isEmpty();
  }
}
