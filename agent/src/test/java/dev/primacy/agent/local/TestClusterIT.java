package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.ProgramRunner;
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

  @Test
  void aCopyShowsNothingOfTheCopyWhoseFilesItTakesOver() throws IOException {
    DataTemplate template = new DataTemplate(server -> server.byHand().initdb());
    try (TestCluster cluster = new TestCluster()) {
      TestServer fresh = cluster.server("a");
      TestServer used = cluster.server("b");
      TestServer next = cluster.server("c");
      template.copyTo(fresh);
      template.copyTo(used);
      Path base = used.config.dataDir().resolve("base");
      Files.writeString(base.resolve("1/PG_VERSION"), "00\n");
      Files.delete(base.resolve("4/PG_VERSION"));
      Files.createFile(Files.createDirectory(base.resolve("6")).resolve("added"));
      Object untouched = Files.getAttribute(base.resolve("5/PG_VERSION"), "fileKey");

      template.takeBack(used);
      template.copyTo(next);

      Path data = next.config.dataDir();
      List<String> diff = List.of("diff", "-r", fresh.config.dataDir().toString(), data.toString());
      assertThat(ProgramRunner.run(diff, "", TestServer.WAIT_TIMEOUT).failure()).isEmpty();
      assertThat(Files.getAttribute(data.resolve("base/5/PG_VERSION"), "fileKey"))
          .isEqualTo(untouched);
    }
  }
}
