package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.bench.TopologyBench;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import picocli.CommandLine;

/** Load alone must cause no failover. */
@Tag(RealCluster.SHARING)
@Tag("nightly")
class SaturationIT {
  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  /** Each manager gets more connections than it allows to strangers. */
  @Test
  void thousandsOfSubscribersLearnOfANewPrimary() throws IOException {
    assertThat(
            CommandLine.populateCommand(
                    new TopologyBench(), "--subscribers=4200", "--trials=1", "--lose-host")
                .measure(CLUSTER.testbed()))
        .isTrue();
  }
}
