package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.harness.ChaosCluster;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.WallClock;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the monitoring guide's program check-backups, with a file in the place of pgBackRest. */
class BackupAgeIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.of(2);

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path info = cluster.plan().directory().resolve("info.json");

  @Test
  void aMissingBackupIsReportedUntilTheNextOneEnds() throws IOException {
    assertThat(Run.of(cluster, "status").out()).noneMatch(line -> line.contains("backup"));
    installProgram();

    endBackup(Duration.ofDays(3));
    Run check = Run.of(cluster, "check");
    assertThat(check.exit()).isEqualTo(1);
    assertThat(check.out()).anyMatch(line -> line.matches("problem.*no backup has ended for 36.*"));

    assertThat(Run.of(cluster, "switchover", "--yes").exit()).isZero();
    var _ = CLUSTER.awaitSteady();
    awaitAge(Duration.ofDays(3));
    assertThat(Run.of(cluster, "check").out())
        .filteredOn(line -> line.contains("no backup has ended"))
        .singleElement()
        .asString()
        .contains(CLUSTER.primary().name());

    endBackup(Duration.ofHours(5));
    assertThat(Run.of(cluster, "status").out())
        .anyMatch(line -> line.contains("the last backup ended 5"))
        .noneMatch(line -> line.contains("no backup has ended"));
  }

  private void installProgram() throws IOException {
    String program =
        new Guide("monitoring")
            .readBlocks("sh").stream()
                .filter(block -> block.startsWith("#!"))
                .findFirst()
                .orElseThrow()
                .replaceFirst("pgbackrest .* info", "cat " + info);
    for (var node : cluster.plan().nodes()) {
      DurableFiles.write(
          node.configFile().resolveSibling("check-backups." + cluster.plan().cluster()),
          program,
          PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  private void endBackup(Duration ago) throws IOException {
    DurableFiles.write(
        info,
        "{\"stop\":%d}".formatted(Duration.ofMillis(WallClock.millis()).minus(ago).toSeconds()),
        PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(Run.of(cluster, "reload").exit()).isZero();
    awaitAge(ago);
  }

  private void awaitAge(Duration age) {
    var _ =
        cluster.await(
            "the age of the backup",
            RealCluster.RECOVERY_TIMEOUT,
            status ->
                status.getClustersList().stream()
                    .anyMatch(each ->
                        Duration.ofMillis(each.getBackup().getBackupAgeMillis()).toHours()
                            == age.toHours()));
  }
}
