package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.Trial;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests hosts that can send or receive nothing more, so that connections get no answer instead of a
 * refusal. {@link LostPrimaryIT} cuts a running host off in both directions.
 */
@Tag(RealCluster.SHARING_HOSTS)
@Tag("nightly")
class NetworksIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  @ParameterizedTest
  @EnumSource(
      names = {"POWER_LOST", "POWER_LOST_WITH_LEADER", "PARTITION_INBOUND", "PARTITION_OUTBOUND"})
  void aPrimaryThatNobodyHearsIsReplacedByDetachingItsStandbys(FaultScenario scenario)
      throws SQLException {
    try (Trial trial = Trial.prepare(CLUSTER.testbed())) {
      trial.arrange(scenario);

      Trial.Result result = trial.run(scenario);

      assertThat(result.lost()).isZero();
      assertThat(result.verdict()).isEqualTo("UNREACHABLE");
      assertThat(result.fences()).containsExactly("QUORUM_DETACHED");
    }
  }
}
