package dev.primacy.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerStateLockTest {

  @ParameterizedTest
  @CsvSource({"2, 0, 2", "2, 20, 2", "2, 100, 10", "2, 60000, 20", "50, 60000, 50"})
  void checksBecomeRarerWhileAWaitLasts(long interval, long waited, long pause) {
    assertThat(ServerStateLock.pause(Duration.ofMillis(interval), Duration.ofMillis(waited)))
        .isEqualTo(Duration.ofMillis(pause));
  }
}
