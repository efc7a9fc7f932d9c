package dev.primacy.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.FaultScenario;
import dev.primacy.chaos.MemoryUsage;
import dev.primacy.chaos.Trial;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BenchmarkReportTest {
  @Test
  void showsTheFirstFailoverApartAndTheTimeToFullRedundancy() {
    List<Trial.Result> trials = List.of(trial(900, 3000), trial(400, 2000), trial(500, 1000));
    var series =
        new Series(
            FaultScenario.POWER_LOST,
            Series.Load.AT_REST,
            Series.Tool.PRIMACY,
            trials,
            trials.subList(0, 1),
            List.of());
    var setup =
        new BenchmarkReport.Setup(
            "", true, Optional.empty(), Optional.empty(), Optional.empty(), MachineInfo.here());

    String page =
        new BenchmarkReport(setup, List.of(series), List.of(), MemoryUsage.NONE).markdown();

    assertThat(page.lines())
        .containsSubsequence(
            "| at rest | power lost | Primacy | write gap | 3 | 400 | 500 | 900 | 3 | 0 |",
            "## The first failover, and the time to full redundancy",
            "| at rest | power lost | Primacy | first gap | 1 | 900 | 900 | 900 |",
            "| at rest | power lost | Primacy | redundancy | 3 | 1000 | 2000 | 3000 |",
            "## How it was measured");
  }

  private static Trial.Result trial(long gap, long healing) {
    return new Trial.Result(
        Duration.ofMillis(gap), Duration.ofMillis(healing), 1, 0, "", List.of(), Map.of());
  }
}
