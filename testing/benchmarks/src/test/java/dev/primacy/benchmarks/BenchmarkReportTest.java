package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.Trial;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BenchmarkReportTest {
  @Test
  void givesOneRowForEachFaultAndNamesTheFailedTrials() {
    List<Trial.Result> trials = List.of(trial(900, 3000), trial(400, 2000), trial(500, 1000));
    var series = new Series(FaultScenario.POWER_LOST, Series.Tool.PRIMACY, trials);
    var setup =
        new BenchmarkReport.Setup(
            "", "PostgreSQL 18.6", Timeouts.DEFAULT, true, Optional.empty(), MachineInfo.here());

    String page =
        new BenchmarkReport(setup, List.of(series), List.of(), List.of("Patroni, crash"))
            .markdown();

    assertThat(page.lines())
        .filteredOn(line -> line.contains("power lost"))
        .containsExactly(
            "| power lost | Primacy | 3 | **0.5** (0.4 to 0.9) | **2.0** (1.0 to 3.0) | 3 | 0 |");
    assertThat(page).contains("Primacy has the default timeouts (`failover.delay=5s`)");
    assertThat(page).contains("are not in the table:** Patroni, crash.");
  }

  private static Trial.Result trial(long gap, long healing) {
    return new Trial.Result(
        Duration.ofMillis(gap), Duration.ofMillis(healing), 1, 0, "", List.of(), Map.of());
  }
}
