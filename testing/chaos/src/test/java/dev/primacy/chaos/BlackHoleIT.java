package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.HostNetworkNamespaces.Cut;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a primary whose network drops some kinds of packets, while all others get through. */
@Tag(RealCluster.SHARING_HOSTS)
class BlackHoleIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private ChaosWriter writer;
  private NodeId old;

  @BeforeEach
  void startWriter() throws SQLException {
    writer = CLUSTER.startWriter();
    old = CLUSTER.primary();
    // An earlier test may have used the one move in ten minutes.
    CLUSTER.cluster().resumeFailovers();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("nightly")
  void aPrimaryThatNoNewConnectionReachesIsReplaced() {
    try (Cut _ = network().cut(CLUSTER.cluster().host(old), Direction.CONNECTIONS_IN)) {
      awaitReplacement("new connections from");
    }
  }

  /** The leader's heartbeats still arrive, but its orders do not. */
  @Test
  void aPrimaryThatLosesLargePacketsIsReplacedAlthoughTheLeaderIsOnItsHost() {
    CLUSTER.testbed().placeLeaderFor(FaultScenario.POWER_LOST_WITH_LEADER, RealCluster.SOON);
    try (Cut _ = network().loseLargePackets(CLUSTER.cluster().host(old))) {
      awaitReplacement("large packets from");
    }
  }

  private void awaitReplacement(String cause) {
    long began = System.nanoTime();
    assertThat(canNewClientCommit()).as("a commit during the fault").isFalse();

    await().atMost(RealCluster.SOON).until(BlackHoleIT::canNewClientCommit);

    System.out.printf("no writes for %s%n", Duration.ofNanos(System.nanoTime() - began));
    await().atMost(RealCluster.SOON).until(() -> !CLUSTER.primary().equals(old));
    assertThat(CLUSTER.operation().getCause().getVerdict())
        .isEqualTo(Verdict.VERDICT_REFUSES_CLIENTS);
    assertThat(String.join(" ", Run.of(CLUSTER.cluster(), "explain").out())).contains(cause);
  }

  private static boolean canNewClientCommit() {
    var dsn = CLUSTER.cluster().connectionString();
    try (Connection session = DriverManager.getConnection(dsn.toJdbcUrl() + "&socketTimeout=2");
        Statement statement = session.createStatement()) {
      return statement.execute("select pg_logical_emit_message(true, 'test', repeat('x', 4000))");
    } catch (SQLException e) {
      return false;
    }
  }

  private static HostNetworkNamespaces network() {
    return CLUSTER.testbed().networks().orElseThrow();
  }
}
