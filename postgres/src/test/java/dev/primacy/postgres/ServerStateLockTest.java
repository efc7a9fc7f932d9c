package dev.primacy.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerStateLockTest {

  @ParameterizedTest
  @CsvSource({"2, 0, 2", "2, 20, 2", "2, 100, 10", "2, 60000, 20", "50, 60000, 50"})
  void checksBecomeRarerWhileAWaitLasts(long interval, long waited, long pause) {
    assertThat(Deadline.computePollDelay(Duration.ofMillis(interval), Duration.ofMillis(waited)))
        .isEqualTo(Duration.ofMillis(pause));
  }

  /** A slow machine makes only fewer checks. With a fixed pause, there would be almost 500. */
  @Test
  void aWaitOfHalfASecondMakesFewChecks() throws Exception {
    ServerStateLock lock = new ServerStateLock();
    Deadline deadline = Deadline.after(Duration.ofMillis(500));
    AtomicInteger checks = new AtomicInteger();
    Deadline.Condition<SQLException> never = () -> checks.incrementAndGet() < 0;

    assertThat(lock.runEffect(() -> lock.await(deadline, Duration.ofMillis(1), never))).isFalse();
    assertThat(checks).hasValueBetween(1, 100);
  }
}
