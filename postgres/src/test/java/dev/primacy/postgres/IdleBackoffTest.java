package dev.primacy.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class IdleBackoffTest {
  private IdleBackoff backoff = new IdleBackoff();

  @Test
  void runsAFewRoundsAfterEachChange() throws Exception {
    assertThat(countOfTenRounds(true, "a")).isEqualTo(3);
    assertThat(countOfTenRounds(true, "a")).isZero();
    assertThat(countOfTenRounds(true, "b")).isEqualTo(3);
  }

  @Test
  void skipsNothingWhileWorkIsLeftOrTheIdleIntervalHasPassed() throws Exception {
    assertThat(countOfTenRounds(false, "a")).isEqualTo(10);
    backoff = new IdleBackoff(Duration.ZERO);
    assertThat(countOfTenRounds(true, "a")).isEqualTo(10);
  }

  @Test
  void repeatsARoundThatFails() {
    for (int i = 0; i < 10; i++) {
      assertThatIOException()
          .isThrownBy(() ->
              backoff.run(
                  true,
                  List.of(),
                  () -> {
                    throw new IOException();
                  }));
    }
  }

  private int countOfTenRounds(boolean isSettled, String input) throws Exception {
    AtomicInteger rounds = new AtomicInteger();
    for (int i = 0; i < 10; i++) {
      backoff.run(isSettled, List.of(input), rounds::incrementAndGet);
    }
    return rounds.get();
  }
}
