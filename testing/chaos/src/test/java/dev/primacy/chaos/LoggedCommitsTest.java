package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link SaturationIT} reads the logs of real managers. */
class LoggedCommitsTest {

  @Test
  void theFirstCommitSinceTheProposalCountsWhicheverManagerLed(@TempDir Path directory)
      throws IOException {
    List<Path> logs =
        List.of(
            Files.writeString(
                directory.resolve("m1"),
                """
                1970-01-01T00:00:00.090Z DEBUG RatisStateMachine the log entry 7 is committed
                1970-01-01T00:00:00.100Z INFO  ControllerOutputRunner cluster=c propose=Confirm
                1970-01-01T00:00:00.300Z DEBUG RatisStateMachine the log entry 9 is committed
                """),
            Files.writeString(
                directory.resolve("m2"),
                "1970-01-01T01:00:00.112+01:00 DEBUG RatisStateMachine the log entry 8 is committed"));

    assertThat(LoggedCommits.firstSince(100, 400, logs)).isEqualTo(112);
    assertThat(LoggedCommits.firstSince(112, 400, logs)).isEqualTo(112);
    assertThat(LoggedCommits.firstSince(100, 105, logs))
        .as("a subscriber knew earlier")
        .isEqualTo(105);
    assertThatIOException().isThrownBy(() -> LoggedCommits.firstSince(301, 400, logs));
  }
}
