package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.bench.IdleBench;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the bounds on what Primacy asks of a cluster without clients. */
@Tag("nightly")
class IdleClusterIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.of(3);

  @Test
  void thePrimaryGetsFewStatementsAndLogsLittle() throws IOException {
    assertThat(new IdleBench().measure(CLUSTER.testbed())).isTrue();
  }
}
