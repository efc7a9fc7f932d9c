package dev.primacy.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.managers.KnownManagersFile;
import dev.primacy.api.v1.KeptConfiguration;
import dev.primacy.core.Releases;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.AgentStateFile;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.wire.AgentMemoryMapper;
import dev.primacy.wire.ConfigurationMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ReleasedFilesTest {

  @Test
  void everyFileKeepsItsName() throws IOException {
    Releases.requireKept(
        "agent-files.txt", Stream.of(AgentFile.values()).map(AgentFile::path).toList());
  }

  @Test
  void thePromiseIsReadAndWrittenTheSame() throws IOException {
    ClusterId cluster = new ClusterId("demo");
    NodeId node = new NodeId("n1");
    for (Path sample : Releases.list("agent")) {
      var memory = AgentStateFile.peek(sample, cluster, node);
      byte[] written = AgentMemoryMapper.write(memory, cluster, node).toByteArray();

      assertThat(memory.enrolled()).isTrue();
      assertThat(Files.readAllLines(sample.resolve("promise.1")))
          .contains(Base64.getEncoder().encodeToString(written));
    }
  }

  @Test
  void theManagersTheConfigurationAndTheTokenAreRead() throws IOException {
    for (Path sample : Releases.list("agent")) {
      var kept =
          KeptConfiguration.parseFrom(
                  Files.readAllBytes(AgentFile.CLUSTER_CONFIGURATION.pathIn(sample)))
              .getUsable();

      assertThat(ConfigurationMapper.write(ConfigurationMapper.read(kept))).isEqualTo(kept);
      assertThat(new KnownManagersFile(sample).load().addresses())
          .containsOnlyKeys("m1", "m2", "m3");
      assertThat(new DataDirectory(sample).readToken()).isPresent();
    }
  }
}
