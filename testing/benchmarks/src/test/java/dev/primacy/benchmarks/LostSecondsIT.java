package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.Run;
import dev.primacy.core.TestPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code primacy-bench lost-seconds} with a small database. The benchmark itself fails if a row is
 * missing, or if a harmless load is not reached or moves the primary. Busy cores, a slow standby
 * and a stalled host are left out, because {@code chaos} has a test for each.
 */
@Tag("nightly")
@Tag("alone")
class LostSecondsIT {
  @Test
  void eachFaultMovesThePrimaryOnceAndNoHarmlessLoadDoes(@TempDir Path home) throws IOException {
    Path page = home.resolve("page.md");

    try (Run.Started bench =
        Run.startScript(
            "testing/primacy-bench",
            home,
            "lost-seconds",
            "--timeouts=lowest",
            "--scale=10",
            "--rate=200",
            "--warm-up-seconds=5",
            "--harmless-seconds=30",
            "--fault-seconds=60",
            "--window-seconds=30", // this test does not count the lost seconds
            "--rest-seconds=5",
            "--bin-dir=" + TestPostgres.selected(),
            "--report=" + page,
            "--scenario=vacuum_full,backup,checkpoint,heavy_reads,all_disks_slow,cold_cache,hung_volume,slow_disk,packet_loss")) {
      Run run = bench.end(Duration.ofMinutes(40));
      assertThat(run.exit()).as("%s", run).isZero();
    }

    List<String> rows = Files.readAllLines(page);
    assertThat(rows)
        .filteredOn(row -> row.matches(".* [|] 0 [|] (passed|not recovered) [|]"))
        .hasSize(9);
    assertThat(rows)
        .filteredOn(
            row -> row.matches("\\| (hung_volume|slow_disk|packet_loss) [|] Primacy [|] 1 [|] .*"))
        .map(row -> row.split(" \\| ", -1)[6])
        .as("the times of the moves in %s", rows)
        .hasSize(3)
        .allMatch(moves -> moves.matches("[\\d.]+") && Double.parseDouble(moves) < 60);
    assertThat(home.resolve("page.svg")).content().contains("link drops 20% of packets");
    assertThat(rows)
        .filteredOn(row -> row.matches("[|][^|]+[|] [13] [|] [1-9][0-9]+ [|] [0-9.]+ [|]"))
        .as("manager, agent and adapter at rest")
        .hasSize(3);
  }
}
