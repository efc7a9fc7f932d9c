package dev.primacy.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.LocalServerSettings;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckpointsTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a short one is enough,                  1,      false, false",
    "a long one is repeated,                 90,     false, true",
    "so is one that has gained,              90 40,  false, true",
    "clients change pages as quickly,        12 10,  false, false",
    "only the last gain counts,              90 9 8, false, false",
    "a host's shutdown leaves some time,     15,     true,  true",
    "earlier rounds count against that time, 18 7,   true,  false"
  })
  void repeatsALongCheckpointWhileThatGains(
      String why, String seconds, boolean isUrgent, boolean repeated) {
    List<Duration> rounds =
        Stream.of(seconds.split(" ")).map(Long::valueOf).map(Duration::ofSeconds).toList();
    assertThat(
            Checkpoints.isRepeated(
                rounds, isUrgent, LocalServerSettings.Times.DEFAULT.busyTimeout()))
        .as(why)
        .isEqualTo(repeated);
  }
}
