package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.HostNetworkNamespaces;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a standby to whose PostgreSQL no other host can connect. Nobody notices until it leads. */
@Tag(RealCluster.SHARING_HOSTS)
class FirewallIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    writer = CLUSTER.startWriter();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  void noSwitchoverMakesItPrimary() {
    NodeId next = CLUSTER.testbed().standby(_ -> true);
    try (HostNetworkNamespaces.Cut _ = CLUSTER.testbed().shutPort(next)) {
      assertThat(CLUSTER.cluster().wouldSwitchover(next).getFindingsList())
          .filteredOn(finding -> !finding.getPassed())
          .extracting(finding -> finding.getCheck())
          .containsExactly(SwitchoverCheck.SWITCHOVER_CHECK_TARGET_REACHED);
      assertThat(
              Run.of(CLUSTER.cluster(), "switchover", "--to", next.name(), "--yes", "--wait", "0")
                  .toString())
          .contains("cannot connect to its PostgreSQL");
    }
  }

  /** The firewall shuts the port after the checks, so the node does become primary at first. */
  @Test
  @Tag("nightly")
  void aNewPrimaryThatNoStandbyReachesIsReplaced() throws SQLException {
    NodeId next = CLUSTER.testbed().standby(_ -> true);
    long epoch = CLUSTER.epoch();
    try (HostNetworkNamespaces.Cut _ = shutPortDuringSwitchover(next)) {
      var _ =
          CLUSTER
              .cluster()
              .await(
                  "another primary than " + next,
                  RealCluster.SOON,
                  status ->
                      status.getClusters(0).getPhase() == Phase.PHASE_STEADY
                          && status.getClusters(0).getEpoch() > epoch + 1);
      assertThat(CLUSTER.primary()).isNotEqualTo(next);
      assertThat(CLUSTER.operation().getCause().getVerdict())
          .isEqualTo(Verdict.VERDICT_NOT_FOLLOWED);
      assertThat(writer.awaitGap(0, RealCluster.SOON)).isPresent();
    }
  }

  private HostNetworkNamespaces.Cut shutPortDuringSwitchover(NodeId next) throws SQLException {
    try (FrozenSession _ = new FrozenSession(writer)) {
      CLUSTER.cluster().startSwitchover(next);
      var _ =
          CLUSTER
              .cluster()
              .await(
                  "the stop of the primary",
                  RealCluster.SOON,
                  status -> status.getClusters(0).getPhase() == Phase.PHASE_STOPPING_PRIMARY);
      return CLUSTER.testbed().shutPort(next);
    }
  }
}
