package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The short form of {@code primacy-bench failover}, with real Patroni and etcd. It always runs on
 * Debian's PostgreSQL, for which Debian's Patroni was made.
 */
@Tag("nightly")
@Tag("alone")
class FailoverBenchIT {

  @Test
  void oneCommandMeasuresBothTools(@TempDir Path home) throws IOException {
    Path page = home.resolve("page.md");

    try (Run.Started bench =
        Run.startScript(
            "testing/primacy-bench",
            home,
            "failover",
            "--scenario=switchover,processes_killed_with_leader", // the longest name
            "--trials=1",
            "--timeouts=lowest",
            "--without-floor",
            "--patroni",
            "--report=" + page)) {
      Run run = bench.end(Duration.ofMinutes(8));
      assertThat(run.exit()).as("%s", run).isZero();
    }

    assertThat(Files.readAllLines(page))
        .filteredOn(
            line -> line.matches(".*\\| 1( \\| [*\\d.]+ \\(.*\\)){2} \\| [1-9]\\d* \\| 0 \\|"))
        .map(line -> line.substring(0, line.indexOf(" | 1 |")))
        .containsExactlyInAnyOrder(
            "| switchover | Primacy",
            "| switchover | Patroni",
            "| processes killed with leader | Primacy");
  }
}
