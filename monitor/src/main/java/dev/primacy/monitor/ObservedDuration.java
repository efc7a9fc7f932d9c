package dev.primacy.monitor;

import java.time.Duration;

/**
 * Measures how long a condition has been observed to last. Each observation adds the time since the
 * previous observation, but at most two heartbeats. A longer gap means that this process, and
 * perhaps the whole host, was suspended. That time says nothing about the condition.
 *
 * <p>Not thread-safe.
 */
public final class ObservedDuration {

  static final Duration MAX_OBSERVATION_GAP = Duration.ofMillis(500);

  private long began;
  private long observedAt;
  private long nanos;

  /**
   * Records that the condition was observed once more.
   *
   * @param since when the condition began; a new value starts a new measurement
   * @return the observed duration, up to this observation
   */
  Duration observe(long since, long now) {
    if (nanos == 0 || began != since) {
      began = since;
      observedAt = since;
      nanos = 0;
    }
    nanos += countObservedTime(observedAt, now).toNanos();
    observedAt = now;
    return Duration.ofNanos(nanos);
  }

  /** Returns how much of the time between two observations counts as observed. */
  public static Duration countObservedTime(long earlierNanos, long laterNanos) {
    return Duration.ofNanos(Math.min(laterNanos - earlierNanos, MAX_OBSERVATION_GAP.toNanos()));
  }
}
