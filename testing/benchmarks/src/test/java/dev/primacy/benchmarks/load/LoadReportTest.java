package dev.primacy.benchmarks.load;

import static dev.primacy.benchmarks.load.LoadScenario.POWER_LOST;
import static dev.primacy.benchmarks.load.LoadScenario.SLOW_DISK;
import static dev.primacy.benchmarks.load.Outages.endedByMove;
import static dev.primacy.benchmarks.load.Outages.withoutMove;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.operatorclient.CommandFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoadReportTest {
  @Test
  void aTrialThatCannotRankTheToolsDoesNotPassForAGoodOne(@TempDir Path home) throws IOException {
    LoadReport report = open(home, "scale 30");
    report.add(withoutMove("Primacy", POWER_LOST, 1, 0));
    report.add(endedByMove("Primacy", POWER_LOST, 2, 2));
    report.add(endedByMove("Primacy", POWER_LOST, 3, 9));
    report.add(Outages.toResult("Primacy", LoadScenario.STALL, 1, Outages.buildLog(-2, 3), 5));

    assertThat(home.resolve("page.md"))
        .content()
        .contains("**9.0** (2.0 to over 0.0)", "**3.0** (1 invalid)");
  }

  @Test
  void showsEachToolsMedianTrialAndRange(@TempDir Path home) throws IOException {
    LoadReport report = open(home, "scale 30");
    report.add(endedByMove("Primacy", POWER_LOST, 1, 9));
    report.add(endedByMove("Primacy", SLOW_DISK, 1, 7));
    report.add(endedByMove("Patroni", POWER_LOST, 1, 21));
    report.add(withoutMove("Patroni", SLOW_DISK, 1, 21));
    report.add(endedByMove("Patroni", POWER_LOST, 2, 40));
    report.add(withoutMove("Patroni", SLOW_DISK, 2, 22));
    report.add(endedByMove("Primacy", POWER_LOST, 2, 2));
    report.add(withoutMove("Primacy", SLOW_DISK, 2, 20));
    report.add(endedByMove("Primacy", POWER_LOST, 3, 3));

    assertThat(home.resolve("page.md"))
        .content()
        .containsSubsequence(
            "| power_lost | Primacy | 30 | **3.0** (2.0 to 9.0) | 3 of 3 | 0.0 |",
            "| power_lost | Patroni | 30 | **21.0** (21.0 to over 30.0) | 1 of 2 |",
            "| slow_disk | Primacy | 30 | **7.0** (7.0 to until repaired) |",
            "| 7.0, in 1 of 2 |",
            "| slow_disk | Patroni | 30 | **until repaired** | 2 of 2 | 0.0 | 30.0 | never |",
            "| power_lost | Patroni | 2 | over 30.0 |",
            "| not recovered |");
    assertThat(home.resolve("page.svg"))
        .content()
        .containsSubsequence(
            "The primary's host loses power",
            "Primacy",
            ">3.0 s lost",
            ">2.0 to 9.0<",
            "Patroni",
            ">21.0 s lost",
            "The primary's disk",
            "Primacy",
            ">7.0 s lost",
            "Patroni",
            ">until repaired<");
  }

  @Test
  void aLaterRunKeepsTheTrialsAndFailuresOfAnEarlierOne(@TempDir Path home) throws IOException {
    LoadReport first = open(home, "scale 30");
    first.addSettings("Primacy", Map.of("fsync", "on", "wal_keep_size", "1GB"));
    first.add(endedByMove("Primacy", POWER_LOST, 1, 2));
    assertThat(first.hasPassed()).isTrue();
    first.addFailure("Patroni, slow_disk: timed out");
    assertThat(first.hasPassed()).isFalse();

    LoadReport second = open(home, "scale 30");
    assertThat(second.has("Primacy", POWER_LOST, 1)).isTrue();
    assertThat(second.has("Primacy", POWER_LOST, 2)).isFalse();
    assertThat(second.has("Patroni", POWER_LOST, 1)).isFalse();
    second.addSettings("Patroni", Map.of("fsync", "on", "wal_keep_size", "128MB"));
    second.add(endedByMove("Primacy", POWER_LOST, 2, 4));

    assertThat(home.resolve("page.md"))
        .content()
        .contains(
            "FAILED: Patroni, slow_disk: timed out",
            "**2.0** (2.0 to 4.0)",
            "| setting | Primacy | Patroni |",
            "| `wal_keep_size` | 1GB | 128MB |")
        .doesNotContain("fsync");
  }

  @Test
  void refusesToMixTrialsWithDifferentOptions(@TempDir Path home) throws IOException {
    open(home, "scale 30").add(endedByMove("Primacy", POWER_LOST, 1, 2));

    assertThatThrownBy(() -> open(home, "scale 100"))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("page.json has trials with other options (scale 30)");
  }

  private static LoadReport open(Path home, String setup) throws IOException {
    return LoadReport.open(home.resolve("page.md"), setup, System.out);
  }
}
