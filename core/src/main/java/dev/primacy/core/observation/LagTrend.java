package dev.primacy.core.observation;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tells whether a standby's lag falls. It compares the lag with the lowest value of an earlier half
 * minute, so that a lag which only swings does not count.
 */
public final class LagTrend {

  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final TreeMap<Long, Long> lowestByInterval = new TreeMap<>();

  /** Returns whether the lag is lower than it was about a minute ago. */
  public boolean record(long bytes, MonoTime now) {
    long interval = Math.floorDiv(now.nanos(), INTERVAL.toNanos());
    lowestByInterval.merge(interval, bytes, Math::min);
    Map.Entry<Long, Long> earlier = lowestByInterval.floorEntry(interval - 2);
    if (earlier == null) {
      return false;
    }
    lowestByInterval.headMap(earlier.getKey()).clear();
    return bytes < earlier.getValue();
  }
}
