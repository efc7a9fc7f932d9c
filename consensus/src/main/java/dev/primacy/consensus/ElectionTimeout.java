package dev.primacy.consensus;

import java.time.Duration;

/**
 * How long a manager at least waits for a silent leader. The other time limits of Raft grow with
 * it.
 */
public record ElectionTimeout(Duration value) {

  public static final ElectionTimeout DEFAULT = new ElectionTimeout(Duration.ofMillis(700));

  /** Converts a limit that suits the default timeout into one that suits this one. */
  public long scale(long millis) {
    return millis * value.toMillis() / DEFAULT.value.toMillis();
  }

  /** Like {@link #scale}, for a limit that must not shrink. */
  public long scaleUpOnly(long millis) {
    return Math.max(millis, scale(millis));
  }
}
