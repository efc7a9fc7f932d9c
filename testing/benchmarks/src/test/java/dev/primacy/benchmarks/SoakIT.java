package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.RealCluster;
import dev.primacy.core.TestPostgres;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The short form of {@code primacy-bench soak}. */
@Tag("alone")
@Tag("nightly")
class SoakIT {
  @TempDir Path directory;

  @BeforeAll
  static void makeStartupCaches() throws IOException {
    if (StartupCacheTraining.isWanted()) {
      RealCluster.rehearseOnce();
    }
  }

  @Test
  void choresSurviveFaultsInTheirMiddle() throws IOException {
    assertThat(
            soak(
                0,
                TestPostgres.withFailoverSlots(),
                "--rounds=renew_certificates:crash:primary:50ms:1s,switchover:archive_down:primary:100ms:2s,"
                    + "configuration:all_connections_forgotten:primary:0ms:1s"))
        .contains("beyond the policy<td>passed", "first backup holds every row<td>passed");
  }

  @Test
  void theFirstBackupOfPgBackRestReachesEveryRowAlthoughAHostWasLostWhileTheArchiveWasDown()
      throws IOException {
    assertThat(
            soak(
                0,
                TestPostgres.forDebianTools(),
                "--tool=PGBACKREST",
                "--rounds=replace_primary:archive_down:primary:0ms:15s"))
        .contains("first backup holds every row<td>passed");
  }

  @Test
  void eachPlantedDefectFailsItsCheck() throws IOException {
    assertThat(
            soak(
                1,
                TestPostgres.selected(),
                "--plant=LOCAL_COMMITS,ARCHIVE_HOLE,NEEDLESS_CLONE",
                "--rounds=renew_certificates:partition:primary:0ms:20s"))
        .contains(
            "beyond the policy<td class=failed>FAILED in round 1",
            "primaries acknowledge<td class=failed>FAILED in round 1",
            "is cloned<td class=failed>FAILED in round 1",
            "first backup holds every row<td class=failed>FAILED at the end",
            "equal tables<td>passed");
  }

  /** Returns the page. The logs stay only after an unexpected result. */
  private String soak(int expectedExit, Path binDir, String... options) throws IOException {
    Path page = directory.resolve("soak.html");
    Path cluster = RealCluster.newDirectory();
    String[] arguments =
        Stream.concat(
                Stream.of("--page=" + page, "--dir=" + cluster, "--bin-dir=" + binDir),
                Stream.of(options))
            .toArray(String[]::new);
    assertThat(new CommandLine(new SoakBench()).execute(arguments))
        .as("see %s", cluster)
        .isEqualTo(expectedExit);
    DurableFiles.deleteTree(cluster);
    return Files.readString(page);
  }
}
