package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests hosts that can send or receive nothing more, so that connections get no answer instead of a
 * refusal. Each host is a network namespace of the benchmark, which checks every acknowledged row.
 */
class NetworksIT {

  private static final Duration LIMIT = Duration.ofMinutes(8);

  @TempDir private Path home;

  @Test
  void aPrimaryThatNobodyHearsIsReplacedByDetachingItsStandbys() {
    assertThat(OwnNetwork.obstacle()).isEmpty();
    List<FaultScenario> scenarios =
        Arrays.stream(FaultScenario.values()).filter(FaultScenario::needsNetworks).toList();
    String names =
        scenarios.stream()
            .map(scenario -> scenario.name().toLowerCase(Locale.ROOT))
            .collect(Collectors.joining(","));
    try (Run.Started bench =
        Run.startBench(
            home,
            "failover",
            "--without-floor",
            "--one-cluster",
            "--trials",
            "1",
            "--scenario",
            names)) {
      Run run = bench.end(LIMIT);
      assertThat(run.exit()).as("%s %s", run.out(), run.err()).isZero();
      for (FaultScenario scenario : scenarios) {
        assertThat(run.out())
            .anyMatch(line ->
                line.startsWith(scenario + "  1: ")
                    && line.contains("lost 0, verdict UNREACHABLE, fence [QUORUM_DETACHED]"));
      }
    }
  }
}
