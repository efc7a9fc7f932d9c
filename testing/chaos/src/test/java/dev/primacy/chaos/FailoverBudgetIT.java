package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Whatever crashes the primary again and again takes one standby's place, and no more. */
@Tag("nightly")
class FailoverBudgetIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.withMaxFailovers(3, 1);

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void aCrashedPrimaryComesBackInPlaceAndALostHostIsReplacedAfterADelay() throws SQLException {
    ChaosWriter writer = CLUSTER.startWriter();
    ChaosCluster cluster = CLUSTER.cluster();
    NodeId first = cluster.findPrimary();
    var _ = cluster.server(first).kill();
    var _ = cluster.await("a failover", LIMIT, s -> isConfirmed(s, 2));
    NodeId second = cluster.findPrimary();
    assertThat(second).isNotEqualTo(first);
    assertThat(CLUSTER.awaitSteady().getFailoverBudget().getUsed()).isEqualTo(1);

    var _ = cluster.server(second).kill();
    var _ = cluster.await("a restart in place", LIMIT, s -> isConfirmed(s, 3));
    assertThat(cluster.findPrimary()).isEqualTo(second);
    var _ = CLUSTER.awaitSteady();

    cluster.killHost(second);
    StatusResponse held =
        cluster.await(
            "the managers to hold",
            LIMIT,
            s -> cluster(s).getWaiting() == NoActionReason.NO_ACTION_REASON_TOO_MANY_FAILOVERS);
    assertThat(cluster(held).getFailoverBudget().getPrimaryUp()).isFalse();
    assertThat(cluster(held).getFailoverBudget().getDelayLeftMillis()).isPositive();

    var _ =
        cluster.await("another primary", LIMIT, s -> isConfirmed(s, 4) && !isPrimary(s, second));
    assertThat(cluster.findPrimary()).isNotEqualTo(second);
    assertThat(cluster.resumeFailovers()).isGreaterThanOrEqualTo(3);
    cluster.startAgent(second);
    CLUSTER.requireAllRows(writer);
  }

  private static ClusterStatus cluster(StatusResponse status) {
    return status.getClusters(0);
  }

  private static boolean isConfirmed(StatusResponse status, long epoch) {
    return cluster(status).getEpoch() >= epoch;
  }

  private static boolean isPrimary(StatusResponse status, NodeId node) {
    return cluster(status).getPrimary().equals(node.name());
  }
}
