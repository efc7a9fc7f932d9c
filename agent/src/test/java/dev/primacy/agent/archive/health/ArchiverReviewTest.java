package dev.primacy.agent.archive.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.Findings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ArchiverReviewTest {
  private static final String FILE = "000000010000000000000007";
  private static final long NOW = 1_000_000_000;

  private final ArchiverReview review = new ArchiverReview();
  private WaitingFiles waiting = new WaitingFiles(3, 2, FILE, NOW - 60_000);
  private long lastSuccess = NOW - 86_400_000;

  @Test
  void anIdleDatabaseDoesNotLag() {
    waiting = new WaitingFiles(0, 0, "", NOW);
    assertThat(judge(FILE, 9, 7)).isEmpty();
    waiting = new WaitingFiles(1, 1, FILE, NOW - 100);
    assertThat(judge("", 9, 7)).isEmpty();
  }

  @Test
  void onlyRepeatedFailuresSinceTheLastSuccessCount() {
    assertThat(judge(FILE, 1, 7)).isEmpty();
    lastSuccess = NOW - 30_000;
    assertThat(judge(FILE, 2, 7)).isEmpty();
    assertThat(judge(FILE, 3, 7))
        .contains("failing on " + FILE + " for 30.0 s, and 3 files (32 MB) wait");
    assertThat(judge("", 0, 7)).as("after a reset of the statistics").contains("failing");
  }

  @Test
  void failuresOfAFewSecondsAreNoAlarm() {
    waiting = new WaitingFiles(1, 1, FILE, NOW - 3_000);
    assertThat(judge(FILE, 3, 7)).isEmpty();
  }

  @Test
  void anArchiverThatEndsAgainAndAgainFails() {
    assertThat(judge("", 0, 0) + judge("", 0, 7)).as("as after a promotion").isEmpty();
    assertThat(judge("", 0, 8)).contains("failing on " + FILE);
  }

  @Test
  void aSlowArchiverIsToldFromOneThatHangs() {
    waiting = new WaitingFiles(3, 3, FILE, NOW - 301_000);
    assertThat(judge("", 0, 7)).contains("may hang");
    lastSuccess = NOW - 1_000;
    assertThat(judge("", 0, 7)).contains("works, but is behind");
  }

  @Test
  void aHistoryFileGoesFirstAndHasNoSize(@TempDir Path status) throws IOException {
    for (String name :
        List.of(
            "000000010000000000000006.done",
            "000000010000000000000008.partial.ready",
            "00000002.history.ready")) {
      Files.createFile(status.resolve(name));
    }
    Files.setLastModifiedTime(
        Files.createFile(status.resolve(FILE + ".ready")), FileTime.fromMillis(5_000));

    assertThat(WaitingFiles.scan(status, NOW))
        .isEqualTo(new WaitingFiles(3, 2, "00000002.history", 5_000));
  }

  private String judge(String failed, long failedCount, int pid) {
    var read =
        new ArchiverStatistics(
            "on",
            true,
            ArchiverStatistics.Command.SET,
            16 << 20,
            "",
            lastSuccess,
            failed,
            failedCount,
            pid);
    return review
        .review(read, waiting, NOW, Duration.ofMinutes(5), Path.of("log"))
        .finding()
        .map(Findings::describe)
        .orElse("");
  }
}
