package dev.primacy.core.node;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * How quickly a standby replays WAL. It only informs operators: no decision depends on it.
 *
 * @param bytesPerSecond the measured speed; empty while replay keeps up, because then nothing shows
 *     how fast it could be
 * @param delay {@code recovery_min_apply_delay}
 */
public record ReplayPace(OptionalLong bytesPerSecond, Duration delay, boolean paused) {
  public static final ReplayPace UNMEASURED =
      new ReplayPace(OptionalLong.empty(), Duration.ZERO, false);
}
