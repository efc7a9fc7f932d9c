package dev.primacy.chaos.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoadReportTest {
  @Test
  void showsTheToolsSideBySideAndKeepsThemIfATrialFails(@TempDir Path home) throws IOException {
    LoadReport report = new LoadReport(home.resolve("page.md"), System.out);
    report.add(outage("Primacy", LoadScenario.POWER_LOST, 2));
    report.add(outage("Primacy", LoadScenario.SLOW_DISK, 7));
    report.add(outage("Patroni", LoadScenario.POWER_LOST, 21));
    assertThat(report.hasPassed()).isTrue();

    report.addFailure("Patroni, slow_disk: gave up");

    assertThat(report.hasPassed()).isFalse();
    assertThat(home.resolve("page.md"))
        .content()
        .contains("FAILED: Patroni, slow_disk: gave up", "| power_lost | Patroni | 21.0 |");
    assertThat(home.resolve("page.svg"))
        .content()
        .containsSubsequence(
            "The primary's host loses power",
            "Primacy",
            ">2.0 s lost",
            "Patroni",
            ">21.0 s lost",
            "The primary's disk",
            "Primacy",
            ">7.0 s lost");
  }

  private static LoadResult outage(String tool, LoadScenario scenario, int seconds) {
    RequestLog log = new RequestLog(1);
    IntStream.range(seconds, 30).forEach(request -> log.addAnswer(request, request));
    var use = new MachineUse(1, 1, 1, List.of(), List.of());
    return new LoadResult(
        tool,
        scenario,
        log,
        new LoadResult.Course(0, seconds, 30, use, List.of()),
        Optional.empty(),
        0,
        List.of());
  }
}
