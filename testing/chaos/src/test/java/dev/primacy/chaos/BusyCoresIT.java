package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.decision.LeaderPlacement;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.BusyCores;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.localcluster.LocalCluster;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a healthy cluster on a machine without an idle core. */
@Tag(RealCluster.SHARING_HOSTS)
@Tag("nightly")
@Tag("alone")
class BusyCoresIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  /** One test for both, because each needs half a minute without a fault. */
  @Test
  void thereIsNoFailoverAndTheLeadershipLeavesTheHostOfThePrimary() throws SQLException {
    ClusterUnderTest testbed = CLUSTER.testbed();
    ManagerId leader = testbed.leader();
    Predicate<NodeId> isBesideLeader =
        node -> CLUSTER.cluster().managerBeside(node).filter(leader::equals).isPresent();
    if (!isBesideLeader.test(CLUSTER.primary())) {
      Repair _ = testbed.moveTo(testbed.standby(isBesideLeader));
      await().atMost(RealCluster.SOON).until(() -> isBesideLeader.test(CLUSTER.primary()));
    }
    long epoch = CLUSTER.awaitSteady().getEpoch();

    ChaosWriter writer = CLUSTER.startWriter();
    try (BusyCores _ = BusyCores.start()) {
      await()
          .pollInterval(Duration.ofSeconds(1))
          .during(LeaderPlacement.MIN_QUIET_TIME)
          .atMost(RealCluster.RECOVERY_TIMEOUT)
          .until(() ->
              CLUSTER.cluster().fetchStatus().stream()
                  .flatMap(s -> s.getClustersList().stream())
                  .allMatch(c -> c.getEpoch() == epoch));
    }
    CLUSTER.requireAllRows(writer);

    var _ =
        CLUSTER
            .cluster()
            .await(
                "the lead to move",
                RealCluster.RECOVERY_TIMEOUT,
                s ->
                    LocalCluster.findLeader(s).filter(leader::equals).isEmpty()
                        && LocalCluster.findLeader(s).isPresent());

    assertThat(testbed.isLeaderBesidePrimary()).isFalse();
    assertThat(CLUSTER.epoch()).isEqualTo(epoch);
  }
}
