package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that the fixture cleans up after itself. */
@ExtendWith(OrdinaryUser.class)
class TestClusterIT {
  @Test
  void aKilledServerLeavesNoFileInSharedMemory() throws IOException {
    List<Path> files;
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      files =
          Files.readAllLines(Path.of("/proc/" + a.postmaster() + "/maps")).stream()
              .filter(line -> line.contains("/PostgreSQL."))
              .map(line -> Path.of(line.substring(line.indexOf('/'))))
              .toList();
      a.kill();
    }
    assertThat(files).isNotEmpty().noneMatch(Files::exists);
  }
}
