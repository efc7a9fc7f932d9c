package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.zaxxer.hikari.HikariConfig;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.SetupCommand;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests clients whose connection string begins with a host that has fallen silent. */
@Tag(RealCluster.SHARING_HOSTS)
class SilentHostIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  @Test
  void libpqAndAPoolLeaveAHostWithoutPowerAndFollowThePrimary() throws IOException {
    String dsn = primaryFirst() + " options=-cdefault_transaction_read_only=on";
    String longQuery = "do $$ begin raise notice 'begun'; perform pg_sleep(600); end $$";
    NodeId old = CLUSTER.primary();
    try (PooledWriter pool = startPool(readPoolSettings());
        OtherProgram psql = OtherProgram.start(CLUSTER.cluster(), "psql", dsn, "-c", longQuery)) {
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
        awaitWriteOnPrimary(pool);
        startPool(readPoolSettings()).close();
      } finally {
        repair.apply();
      }
      CLUSTER.cluster().awaitManagers(RealCluster.RECOVERY_TIMEOUT);
      var _ = CLUSTER.awaitSteady();
      Run switchover = Run.of(CLUSTER.cluster(), "switchover", "--yes");
      assertThat(switchover.exit()).as("%s", switchover).isZero();
      awaitWriteOnPrimary(pool);
    }
    var _ = CLUSTER.awaitSteady();
  }

  @Test
  @Tag("nightly")
  void neitherJdbcNorTheWritersComparisonWaitsForAFrozenOldPrimary()
      throws SQLException, IOException {
    ConnectionString dsn = primaryFirst();
    NodeId old = CLUSTER.primary();
    try (PooledWriter pool = startPool(readPoolSettings());
        ChaosWriter writer = ChaosWriter.start(dsn, Duration.ofMillis(20))) {
      assertThat(writer.awaitMore(1, RealCluster.SOON)).isTrue();
      Repair repair = CLUSTER.testbed().freeze(old);
      try {
        await().atMost(RealCluster.SOON).until(() -> !CLUSTER.primary().equals(old));
        assertThat(writer.awaitMore(1, RealCluster.SOON)).isTrue();

        assertThat(assertTimeoutPreemptively(Duration.ofSeconds(30), () -> writer.compare()).lost())
            .isEmpty();
        awaitWriteOnPrimary(pool);
      } finally {
        repair.apply();
      }
    }
    var _ = CLUSTER.awaitSteady();
  }

  @Test
  @Tag("nightly")
  void theKernelsSettingsFreeAPoolWithoutASocketTimeout() throws IOException {
    CLUSTER.cluster().awaitManagers(RealCluster.SOON);
    var _ = CLUSTER.awaitSteady();
    NodeId old = CLUSTER.primary();
    Properties settings = readPoolSettings();
    settings.remove("dataSource.socketTimeout");
    Repair kernel = setKernelParameters();
    try (PooledWriter pool = startPool(settings)) {
      Repair repair = CLUSTER.testbed().cutPower(old);
      try {
        await().atMost(RealCluster.SOON).until(() -> !CLUSTER.primary().equals(old));
        awaitWriteOnPrimary(pool);
      } finally {
        repair.apply();
      }
    } finally {
      kernel.apply();
    }
    var _ = CLUSTER.awaitSteady();
  }

  /** They hold only in this test's network namespace. */
  private static Repair setKernelParameters() throws IOException {
    String documented = OtherProgram.documented("sysctl");
    List<String> read = new ArrayList<>(List.of("sysctl"));
    documented.lines().forEach(line -> read.add(line.replaceFirst("=.*", "")));
    String before = ProgramRunner.run(read, "", RealCluster.SOON).output();
    List<String> load = List.of("sysctl", "--load=-");
    SetupCommand.require(load, documented);
    return () -> SetupCommand.require(load, before);
  }

  private static Properties readPoolSettings() throws IOException {
    Properties settings = new Guide("applications").readProperties("jdbcUrl");
    ConnectionString dsn = CLUSTER.cluster().connectionString();
    String url = dsn.withLogin("", dsn.database(), "").toJdbcUrl();
    assertThat(settings.getProperty("jdbcUrl")).endsWith(url.substring(url.indexOf('?')));
    settings.replace("jdbcUrl", url);
    settings.replace("password", dsn.password());
    return settings;
  }

  private static PooledWriter startPool(Properties settings) {
    PooledWriter pool = new PooledWriter(new HikariConfig(settings));
    awaitWriteOnPrimary(pool);
    return pool;
  }

  private static void awaitWriteOnPrimary(PooledWriter pool) {
    pool.awaitWrite(addressOfPrimary().host()::equals, RealCluster.RECOVERY_TIMEOUT);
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
