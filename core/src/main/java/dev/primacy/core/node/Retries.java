package dev.primacy.core.node;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a failed effect may be tried again. The backoffs grow with each failure. A clone
 * reads the whole primary, so its backoffs are longer.
 */
final class Retries {

  private static final Duration FIRST_BACKOFF = Duration.ofMillis(20);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(10);
  private static final Duration FIRST_CLONE_BACKOFF = Duration.ofSeconds(1);
  private static final Duration MAX_CLONE_BACKOFF = Duration.ofMinutes(5);
  private static final int MAX_DOUBLINGS = 20;

  private int failures;
  private Optional<MonoTime> notBefore = Optional.empty();
  private Optional<LocalEffect.Clone> clone = Optional.empty();
  private int failedClones;
  private Optional<MonoTime> noCloneBefore = Optional.empty();

  /** Whether {@code effect} must wait. A stop never waits, because a failover may depend on it. */
  boolean mustWait(LocalEffect effect, MonoTime now) {
    if (effect instanceof LocalEffect.Stop) {
      return false;
    }
    boolean waits = notBefore.filter(now::isBefore).isPresent();
    boolean cloneWaits = noCloneBefore.filter(now::isBefore).isPresent();
    return waits || (isFailedClone(effect) && cloneWaits);
  }

  private boolean isFailedClone(LocalEffect effect) {
    return clone.filter(effect::equals).isPresent();
  }

  /** Records how an attempt ended. */
  void recordAttempt(LocalEffect effect, boolean done, MonoTime now) {
    if (done) {
      resetBackoff();
      clone = effect instanceof LocalEffect.Clone ? Optional.empty() : clone;
      return;
    }
    if (effect instanceof LocalEffect.Clone failed) {
      failedClones = isFailedClone(failed) ? failedClones + 1 : 1;
      clone = Optional.of(failed);
      Duration backoff = computeBackoff(FIRST_CLONE_BACKOFF, MAX_CLONE_BACKOFF, failedClones);
      noCloneBefore = Optional.of(now.plus(backoff));
    } else {
      failures++;
      notBefore = Optional.of(now.plus(computeBackoff(FIRST_BACKOFF, MAX_BACKOFF, failures)));
    }
  }

  /**
   * Ends the backoff after a failure, so that the next attempt starts at once. The backoff after a
   * failed clone stays.
   */
  void resetBackoff() {
    failures = 0;
    notBefore = Optional.empty();
  }

  private static Duration computeBackoff(Duration first, Duration longest, int failures) {
    Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, MAX_DOUBLINGS));
    return doubled.compareTo(longest) < 0 ? doubled : longest;
  }

  /** The time until the next attempt; empty while none is waiting. */
  Optional<Duration> timeUntilNextAttempt(MonoTime now) {
    return notBefore.filter(now::isBefore).map(time -> time.since(now));
  }
}
