package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class WalFileBackupsIT {
  private static final String SEGMENT = "000000010000000000000003";

  @Test
  void theNewestFiveSegmentsAreKeptHoweverManyHistoryFilesFollow() throws Exception {
    try (TestCluster cluster = new TestCluster();
        LocalInstance instance = new LocalInstance(cluster.server("a").config)) {
      for (String name : new String[] {SEGMENT, "00000002.history"}) {
        for (int i = 1; i <= 11; i++) {
          new WalFileBackups(instance)
              .saveCopy(Files.writeString(cluster.root().resolve(name), "v" + i));
        }
      }

      Path kept = instance.replacementPaths().quarantineDirectory().resolve("changed-segments");
      assertThat(DurableFiles.listNames(kept)).containsExactlyInAnyOrder("7", "8", "9", "10", "11");
      assertThat(kept.resolve("7").resolve(SEGMENT)).hasContent("v7");
    }
  }

  @Test
  void aCopyThatFailsStopsNothingAndLeavesNoFinding() throws Exception {
    try (TestCluster cluster = new TestCluster();
        LocalInstance instance = new LocalInstance(cluster.server("a").config)) {
      Files.createFile(instance.replacementPaths().quarantineDirectory());

      new WalFileBackups(instance)
          .saveCopy(Files.writeString(cluster.root().resolve(SEGMENT), "WAL"));

      assertThat(instance.findings().all()).isEmpty();
    }
  }
}
