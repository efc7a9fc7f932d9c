package dev.primacy.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RetriesTest {

  private static final LocalEffect CLONE = new LocalEffect.Clone("b:5432", 50);
  private static final LocalEffect STOP = new LocalEffect.Stop();
  private static final LocalEffect DETACH = new LocalEffect.Detach();

  private final Retries retries = new Retries();
  // Monotonic clocks may begin at any value, and may wrap around.
  private MonoTime now = new MonoTime(Long.MAX_VALUE - 1);

  @Test
  void waitsLongerAfterEachFailedCloneButNeverForGood() {
    List<Long> seconds = new ArrayList<>();
    for (int attempt = 1; attempt <= 50; attempt++) {
      seconds.add(failAndWait(CLONE).toSeconds());
    }
    assertThat(seconds)
        .startsWith(1L, 2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 300L, 300L)
        .endsWith(300L);
  }

  @Test
  void triesAgainAtOnceUnderAnotherOrderAndFromAnotherSource() {
    retries.recordAttempt(CLONE, false, now);
    retries.resetBackoff();
    assertThat(retries.mustWait(CLONE, now)).as("the same order once more").isTrue();
    assertThat(retries.mustWait(new LocalEffect.Clone("b:5432", 51), now)).isFalse();
    assertThat(retries.mustWait(new LocalEffect.Clone("c:5432", 50), now)).isFalse();
  }

  @Test
  void goesStraightFromARewindThatFailedToAClone() {
    retries.recordAttempt(new LocalEffect.Rewind("b:5432", 50), false, now);
    pass(Duration.ofMillis(20));
    assertThat(retries.mustWait(CLONE, now)).isFalse();
  }

  @Test
  void holdsOtherEffectsBackForSecondsOnly() {
    List<Long> millis = new ArrayList<>();
    for (int attempt = 1; attempt <= 11; attempt++) {
      millis.add(failAndWait(DETACH).toMillis());
    }
    assertThat(millis).startsWith(20L, 40L, 80L).endsWith(5120L, 10_000L, 10_000L);
  }

  @Test
  void anOrderEndsThePauseOfOtherEffects() {
    retries.recordAttempt(DETACH, false, now);
    assertThat(retries.mustWait(DETACH, now)).isTrue();
    retries.resetBackoff();
    assertThat(retries.mustWait(DETACH, now)).isFalse();
  }

  /**
   * When the old primary's lease expires, the managers may promote another node. So the stop must
   * never wait.
   */
  @Test
  void neverHoldsAStopBack() {
    retries.recordAttempt(DETACH, false, now);
    retries.recordAttempt(STOP, false, now);
    assertThat(retries.mustWait(STOP, now)).isFalse();
  }

  /** Lets an attempt fail, and returns the time until the next one. */
  private Duration failAndWait(LocalEffect effect) {
    retries.recordAttempt(effect, false, now);
    Duration waited = Duration.ZERO;
    Duration step = Duration.ofMillis(20);
    while (retries.mustWait(effect, now) && waited.toHours() == 0) {
      pass(step);
      waited = waited.plus(step);
    }
    return waited;
  }

  private void pass(Duration time) {
    now = now.plus(time);
  }
}
