package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.LeaseFile;
import dev.primacy.harness.BusyCores;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that neither load nor a slow election makes the lease stop a healthy primary. */
@Tag("nightly")
@Tag("alone")
class LeaseEnduranceIT {
  /** Before a release, set {@code -Dbusy.minutes=20}. */
  private static final Duration BUSY = Duration.ofMinutes(Long.getLong("busy.minutes", 1));

  private static final int LOOPS_PER_CORE = Integer.getInteger("busy.loops", 8);
  private static final String SLOW_ELECTION = "  raft: {election_timeout: 10s}\n";

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.leasedOnHosts(3);

  private final ChaosCluster cluster = CLUSTER.cluster();

  @Test
  void keepsItsPrimaryOnSaturatedCoresAndThenSwitchesOver() throws SQLException {
    long epoch = CLUSTER.awaitSteady().getEpoch();
    NodeId next = CLUSTER.testbed().standby(_ -> true);
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    List<BusyCores> loops = Stream.generate(BusyCores::start).limit(LOOPS_PER_CORE).toList();
    try {
      LeaseIT.assertThatItRunsFor(BUSY, cluster.server(CLUSTER.primary()));
      System.out.printf(
          "after %d s: load %.1f, longest write gap %d ms%n",
          BUSY.toSeconds(),
          ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
          writer.longestPause().toMillis());
      assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
      assertThat(writer.gaps()).isEmpty();

      cluster.startSwitchover(next);
      await().atMost(RealCluster.RECOVERY_TIMEOUT).until(() -> cluster.findPrimary().equals(next));
      LeaseIT.assertThatItRunsFor(LeaseTerms.DEFAULT.length(), cluster.server(next));
    } finally {
      loops.forEach(BusyCores::close);
    }
    CLUSTER.requireAllRows(writer);
    assertThat(CLUSTER.epoch()).isEqualTo(epoch + 1);
  }

  /** With a standby's host gone, only a leader can renew the lease, and there is none for 30 s. */
  @Test
  void theLeaseGrowsWithTheElectionTimeout() throws IOException {
    long epoch = CLUSTER.awaitSteady().getEpoch();
    NodeId primary = CLUSTER.primary();
    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    editManagerFiles(text -> text + SLOW_ELECTION);
    killManagers().apply();
    LeaseFile file = new LeaseFile(cluster.plan().node(primary).stateDir());
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .until(() -> file.load().filter(lease -> lease.length().toSeconds() == 100).isPresent());

    Repair managers = killManagers();
    cluster.killHost(standby);
    try {
      LeaseIT.assertThatItRunsFor(Duration.ofSeconds(30), cluster.server(primary));
    } finally {
      editManagerFiles(text -> text.replace(SLOW_ELECTION, ""));
      managers.apply();
      cluster.startAgent(standby);
    }
    assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
  }

  private Repair killManagers() {
    return CLUSTER
        .testbed()
        .killManagers(cluster.plan().managers().stream().map(m -> m.id()).toList());
  }

  private void editManagerFiles(UnaryOperator<String> edit) throws IOException {
    for (var manager : cluster.plan().managers()) {
      Files.writeString(manager.configFile(), edit.apply(Files.readString(manager.configFile())));
    }
  }
}
