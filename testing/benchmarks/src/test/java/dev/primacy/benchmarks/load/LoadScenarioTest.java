package dev.primacy.benchmarks.load;

import static dev.primacy.benchmarks.load.LoadScenario.BATCH_SWITCHOVER;
import static dev.primacy.benchmarks.load.LoadScenario.POWER_LOST;
import static dev.primacy.benchmarks.load.LoadScenario.STALL;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LoadScenarioTest {
  @Test
  void everyOtherTrialRunsBackwardsButBulkUpdatesStayLast() {
    List<LoadScenario> given = List.of(POWER_LOST, BATCH_SWITCHOVER, STALL);

    assertThat(LoadScenario.orderForTrial(given, 1))
        .containsExactly(POWER_LOST, STALL, BATCH_SWITCHOVER);
    assertThat(LoadScenario.orderForTrial(given, 2))
        .containsExactly(STALL, POWER_LOST, BATCH_SWITCHOVER);
  }
}
