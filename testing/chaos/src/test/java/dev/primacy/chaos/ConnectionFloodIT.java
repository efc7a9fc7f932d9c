package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.BusyCores;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.VerdictPoller;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a primary whose clients take every connection, on a machine without an idle core. */
@Tag(RealCluster.SHARING)
@Tag("nightly")
@Tag("alone")
class ConnectionFloodIT {

  private static final Duration LONGER_THAN_SILENCE = Duration.ofSeconds(15);

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @Test
  void clientsThatTakeEveryConnectionAreNoReasonForAFailover() throws SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    NodeId primary = cluster.findPrimary();
    long epoch = CLUSTER.epoch();
    try (BusyCores _ = BusyCores.start();
        VerdictPoller seen = VerdictPoller.of(cluster);
        ConnectionFlood crowd = ConnectionFlood.at(cluster, primary)) {
      await().atMost(RealCluster.SOON).until(() -> crowd.refused() > 10);
      int before = writer.countAcknowledged();
      cluster.killAgent(primary);
      cluster.startAgent(primary); // what it had open is taken by others
      await()
          .during(LONGER_THAN_SILENCE)
          .atMost(RealCluster.SOON)
          .until(() ->
              cluster.fetchStatus().map(s -> s.getClusters(0).getEpoch() == epoch).orElse(true));
      System.out.printf(
          "%d connections held, %d refused, verdicts %s%n",
          crowd.held(), crowd.refused(), seen.times());
      assertThat(crowd.trouble()).isEmpty();
      assertThat(crowd.held()).isGreaterThanOrEqualTo(40);
      assertThat(seen.failureVerdicts()).isEmpty();
      assertThat(writer.countAcknowledged()).isGreaterThan(before + 100);
    }
    assertThat(writer.awaitMore(100, RealCluster.SOON)).isTrue();
    assertThat(writer.gaps()).isEmpty();
    assertThat(CLUSTER.epoch()).isEqualTo(epoch);
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(() -> {
          writer.connect().close();
          return true;
        });
    CLUSTER.requireAllRows(writer);
  }
}
