package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RestartableProcessTest {

  @Test
  void aLoggedCommitDoesNotHideWhyAManagerEnded(@TempDir Path directory) throws IOException {
    Path log =
        Files.writeString(
            directory.resolve("log"),
            """
            12:00 ERROR RaftEvents cannot write the Raft log
            12:00 DEBUG RatisStateMachine the log entry 7 is committed
            """);

    assertThat(new RestartableProcess("manager m1", List.of("true"), Map.of(), log).lastWords())
        .endsWith("cannot write the Raft log");
  }
}
