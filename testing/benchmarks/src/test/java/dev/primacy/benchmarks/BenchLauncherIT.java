package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.Run;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code primacy-bench} finds this module's jars. */
class BenchLauncherIT {
  @Test
  void theHelpListsTheFaults(@TempDir Path home) {
    try (Run.Started bench = Run.startScript("testing/primacy-bench", home, "failover", "--help")) {
      assertThat(bench.end().out().toString()).containsIgnoringCase("inbound");
    }
  }
}
