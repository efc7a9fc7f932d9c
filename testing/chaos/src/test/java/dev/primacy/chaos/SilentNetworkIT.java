package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.HostNetworkNamespaces.Cut;
import dev.primacy.os.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that no connection waits for TCP's own timeouts when the network drops its packets. */
@Tag(RealCluster.SHARING_HOSTS)
class SilentNetworkIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private static final Duration REBOOT = Duration.ofSeconds(45);

  /** It outlasts the old WAL sender, and TCP would then wait a minute for its next attempt. */
  private static final Duration LONG_CUT = Duration.ofSeconds(75);

  /** More than the commits that were on their way when a fault began. */
  private static final int ROWS = 10;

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
  void thePrimaryStaysWhenAFirewallForgetsAllConnections() {
    long epoch = CLUSTER.epoch();
    try (Cut _ = onAllHosts(networks()::forgetConnections)) {
      assertThat(writer.awaitMore(ROWS, Duration.ofSeconds(15))).as("writes").isTrue();

      CLUSTER.cluster().awaitManagers(RealCluster.SOON);
      assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
    }
  }

  @Test
  @Tag("nightly")
  void writesReturnSoonAfterTheSwitchHasRebooted() {
    try (Cut _ = onAllHosts(networks()::cutLink)) {
      int rows = writer.countAcknowledged();
      await()
          .during(REBOOT)
          .atMost(RealCluster.SOON)
          .until(() -> writer.countAcknowledged() < rows + ROWS);
    }

    assertThat(writer.awaitMore(ROWS, Duration.ofSeconds(5))).as("writes").isTrue();
  }

  @Test
  @Tag("nightly")
  void aStandbyReturnsSoonAfterItsLinkToThePrimary() {
    CLUSTER.testbed().moveLeaderAwayFromPrimary();
    NodeId primary = CLUSTER.primary();
    NodeId standby = CLUSTER.testbed().standby(node -> !isBesideLeader(node));
    try (Cut _ =
        networks().cutBetween(CLUSTER.cluster().host(primary), CLUSTER.cluster().host(standby))) {
      await()
          .during(LONG_CUT)
          .atMost(RealCluster.RECOVERY_TIMEOUT)
          .until(() -> CLUSTER.primary().equals(primary));
    }

    Deadline limit = Deadline.after(Duration.ofSeconds(10));
    var _ = CLUSTER.cluster().awaitSteady(limit.remaining(), System.out::println);
    CLUSTER.cluster().awaitManagers(limit.remaining());
  }

  private static boolean isBesideLeader(NodeId node) {
    return CLUSTER.cluster().managerBeside(node).orElseThrow().equals(CLUSTER.testbed().leader());
  }

  private static HostNetworkNamespaces networks() {
    return CLUSTER.testbed().networks().orElseThrow();
  }

  private static Cut onAllHosts(IntFunction<Cut> fault) {
    List<Cut> cuts = IntStream.range(0, 3).mapToObj(fault).toList();
    return () -> cuts.forEach(Cut::close);
  }
}
