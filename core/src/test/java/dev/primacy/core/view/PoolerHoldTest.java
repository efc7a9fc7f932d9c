package dev.primacy.core.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.SwitchoverSteps;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Switchover;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PoolerHoldTest {
  @ParameterizedTest
  @CsvSource({
    "an operator, true, CancelSwitchover",
    "an operator, false, CancelSwitchover",
    "the shutdown of a, true, StopPrimary",
    "the shutdown of a, false, WAITING_FOR_POOLERS"
  })
  void aPoolerThatCannotPauseCancelsAnySwitchoverButThatOfAShutdown(
      String requestedBy, boolean hasOtherPaused, String next) {
    ClusterBuilder cluster =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .apply(
                new ReplicatedCommand.PrepareSwitchover(
                    new Switchover(new NodeId("a"), new NodeId("b"), requestedBy)));
    var move = (Operation.PreparingSwitchover) cluster.state().operation();
    var other = new PoolerHold(hasOtherPaused ? move.index() : 0, 0);
    ClusterView view =
        cluster.given(v -> v.poolers(new PoolerHold(0, move.index()).combineWith(other))).view();

    assertThat(SwitchoverSteps.awaitPoolers(view, move)).asString().contains(next);
  }
}
