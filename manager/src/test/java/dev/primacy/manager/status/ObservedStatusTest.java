package dev.primacy.manager.status;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ObservedStatusTest {
  private static final String NAME = "15/main";

  // Another tool has made b the primary since the release.
  private final ClusterBuilder cluster =
      aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .apply(new ReplicatedCommand.Release(Optional.of(new NodeId("a"))))
          .sees("b", primaryWith(sender(100), sender(900)))
          .sees("a", standby("b", 880))
          .sees("c", standby("b", 100));

  @Test
  void theRealRolesAreShownInsteadOfTheRecordedOnes() {
    assertThat(status().getPrimary()).isEqualTo("b");
    assertThat(status().hasDurability()).isFalse();
    assertThat(status().getNodesList())
        .extracting(NodeStatus::getRole)
        .containsExactly(Role.ROLE_STANDBY, Role.ROLE_PRIMARY, Role.ROLE_STANDBY);
  }

  @Test
  void standbysWithTheSameNameEachHaveTheirOwnLag() {
    assertThat(status().getNodesList())
        .extracting(NodeStatus::getLagBytes)
        .containsExactly(0L, 0L, 800L);
    assertThat(status().getNodesList())
        .extracting(NodeStatus::getLagMillis)
        .containsExactly(2L, 0L, 7000L);
  }

  @Test
  void aCascadingStandbyDoesNotBorrowTheLagOfItsSource() {
    cluster.sees("b", primaryWith(sender(900))).sees("c", standby("a", 300));
    assertThat(status().getNodes(2).getState()).isEqualTo(NODE_STATE_STREAMING);
    assertThat(status().getNodes(2).getLagBytes()).isEqualTo(600);
  }

  @Test
  void neitherOfTwoPrimariesIsNamed() {
    cluster.sees("a", primaryWith());
    assertThat(status().getPrimary()).isEmpty();
  }

  private ClusterStatus status() {
    ServerDetails lags =
        ServerDetails.newBuilder()
            .putStandbyLags(NAME + "#0", LagTimes.newBuilder().setReplayMillis(7000).build())
            .putStandbyLags(NAME + "#1", LagTimes.newBuilder().setReplayMillis(2).build())
            .build();
    return ClusterStatusMapper.write(
        cluster.view(), Optional.empty(), Map.of(new NodeId("b"), lags));
  }

  private static ObservedServer standby(String source, long at) {
    return aStandby()
        .at("1:" + at)
        .replayed(at)
        .streamingFrom(ClusterBuilder.address(source), NAME)
        .build();
  }

  private static ObservedServer.Walsender sender(long at) {
    return new ObservedServer.Walsender(NAME, true, new Lsn(at), new Lsn(at), new Lsn(at));
  }

  private static ObservedServer primaryWith(ObservedServer.Walsender... senders) {
    return new ObservedServer.Primary(
        aPrimary().build().lineage(),
        new Lsn(900),
        "",
        Optional.empty(),
        Epoch.NONE,
        List.of(senders),
        0,
        0,
        Lsn.ZERO,
        false);
  }
}
