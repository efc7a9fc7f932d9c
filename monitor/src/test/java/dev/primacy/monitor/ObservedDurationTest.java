package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ObservedDurationTest {

  // A monotonic clock may start at any value and may overflow.
  private static final long BEGAN = Long.MAX_VALUE - 1;

  private final ObservedDuration wait = new ObservedDuration();
  private long now = BEGAN;

  @Test
  void addsUpWhatWasLookedAt() {
    for (int i = 0; i < 40; i++) {
      observe(BEGAN, 250);
    }
    assertThat(observe(BEGAN, 250)).isEqualTo(Duration.ofMillis(41 * 250));
  }

  @Test
  void aPausedAgentHasSeenNothing() {
    observe(BEGAN, 250);
    assertThat(observe(BEGAN, 60_000))
        .isEqualTo(ObservedDuration.MAX_OBSERVATION_GAP.plus(Duration.ofMillis(250)));
  }

  @Test
  void aPauseBeforeTheFirstObservationCountsNoMore() {
    assertThat(observe(BEGAN, 60_000)).isEqualTo(ObservedDuration.MAX_OBSERVATION_GAP);
  }

  @Test
  void theNextOneBeginsAgain() {
    observe(BEGAN, 250);
    observe(BEGAN, 250);
    long next = now;
    assertThat(observe(next, 30)).isEqualTo(Duration.ofMillis(30));
  }

  private Duration observe(long since, long millis) {
    now += Duration.ofMillis(millis).toNanos();
    return wait.observe(since, now);
  }
}
