package dev.primacy.core.speed;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CheckpointPaceTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "it rises without a queue,            2000,   3, true,  2100",
    "but only while pages are written,    2000,   3, false, 2000",
    "a queue halves it,                   2000,  30, true,  1000",
    "a busy disk does not stop it,         600, 900, true,   500"
  })
  void followsTheQueueOfTheDisk(String why, int before, long millis, boolean wasUsed, int after) {
    CheckpointPace pace = new CheckpointPace(before, Duration.ofMillis(1));
    assertThat(pace.adapt(Duration.ofMillis(millis), wasUsed).pagesPerSecond())
        .as(why)
        .isEqualTo(after);
  }
}
