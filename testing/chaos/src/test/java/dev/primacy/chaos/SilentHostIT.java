package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.primacy.chaos.ClusterUnderTest.Repair;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests clients whose connection string begins with a host that has fallen silent. */
@Tag(RealCluster.SHARING_HOSTS)
class SilentHostIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  @Test
  void libpqLeavesAHostWithoutPowerAndFindsTheNextPrimary() throws IOException {
    String dsn = primaryFirst() + " options=-cdefault_transaction_read_only=on";
    String longQuery = "do $$ begin raise notice 'begun'; perform pg_sleep(600); end $$";
    NodeId old = CLUSTER.primary();
    try (OtherProgram psql = OtherProgram.start(CLUSTER.cluster(), "psql", dsn, "-c", longQuery)) {
      psql.awaitOutput("begun");
      Repair repair = CLUSTER.testbed().cutPower(old);
      try {
        psql.awaitOutput("timed out");
        await().atMost(RealCluster.SOON).until(() -> !CLUSTER.primary().equals(old));
        assertThat(
                OtherProgram.start(
                        CLUSTER.cluster(), "psql", dsn, "-c", "select inet_server_addr()")
                    .awaitSuccess())
            .contains(addressOfPrimary().host());
      } finally {
        repair.apply();
      }
    }
    var _ = CLUSTER.awaitSteady();
  }

  @Test
  @Tag("nightly")
  void neitherJdbcNorTheWritersComparisonWaitsForAFrozenOldPrimary() throws SQLException {
    ConnectionString dsn = primaryFirst();
    NodeId old = CLUSTER.primary();
    try (ChaosWriter writer = ChaosWriter.start(dsn, Duration.ofMillis(20))) {
      assertThat(writer.awaitMore(1, RealCluster.SOON)).isTrue();
      Repair repair = CLUSTER.testbed().freeze(old);
      try {
        await().atMost(RealCluster.SOON).until(() -> !CLUSTER.primary().equals(old));
        assertThat(writer.awaitMore(1, RealCluster.SOON)).isTrue();

        assertThat(assertTimeoutPreemptively(Duration.ofSeconds(30), () -> writer.compare()).lost())
            .isEmpty();
        // The hosts are tried in random order, so half of the attempts meet the frozen one first.
        await()
            .atMost(Duration.ofMinutes(2))
            .ignoreExceptionsInstanceOf(SQLException.class)
            .untilAsserted(() -> DriverManager.getConnection(dsn.toJdbcUrl()).close());
      } finally {
        repair.apply();
      }
    }
    var _ = CLUSTER.awaitSteady();
  }

  private static ConnectionString primaryFirst() {
    CLUSTER.cluster().awaitManagers(RealCluster.SOON);
    var _ = CLUSTER.awaitSteady();
    Address primary = addressOfPrimary();
    ConnectionString all = CLUSTER.cluster().connectionString();
    return new ConnectionString(
        all.addresses().stream().sorted(Comparator.comparing(a -> !a.equals(primary))).toList(),
        all.user(),
        all.database(),
        all.password());
  }

  private static Address addressOfPrimary() {
    return CLUSTER.cluster().plan().node(CLUSTER.primary()).postgres();
  }
}
