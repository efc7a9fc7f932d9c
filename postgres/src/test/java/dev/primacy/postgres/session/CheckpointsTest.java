package dev.primacy.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckpointsTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a short one is enough,                   1,   900,   900, false",
    "a long one is repeated,                  1, 15000, 15000, true",
    "so is a long second one,                 2,  4000, 19000, true",
    "three are enough,                        3,  2000,  6000, false",
    "another could get the switchover cancelled, 1, 16000, 16000, false",
    "earlier rounds count for that,           2,  9000, 23000, false"
  })
  void repeatsACheckpointOnlyWhileItIsLongAndThereIsTime(
      String why, int rounds, long lastMillis, long allMillis, boolean repeated) {
    assertThat(
            Checkpoints.isRepeated(
                rounds,
                Duration.ofMillis(lastMillis),
                Duration.ofMillis(allMillis),
                Duration.ofSeconds(30)))
        .as(why)
        .isEqualTo(repeated);
  }
}
