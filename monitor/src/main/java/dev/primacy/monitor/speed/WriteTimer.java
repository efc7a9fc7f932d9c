package dev.primacy.monitor.speed;

import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.ObservedDuration;
import dev.primacy.os.linux.BlockDevice;
import java.time.Duration;
import java.util.Optional;

/**
 * Times the test writes on one file system. Time counts only as {@link ObservedDuration} does, so
 * {@link #advance} must be called often. Any thread may use it.
 */
final class WriteTimer {
  private long advancedAt;
  private boolean isWriting;
  private boolean hasWritten; // since the last reading
  private boolean haveCountersMoved; // since the last reading without a write in progress
  private boolean areCountersTrusted = true;
  private Duration current = Duration.ZERO;
  private Duration last = Duration.ZERO;
  private Duration stalled = Duration.ZERO;
  private Optional<String> error = Optional.empty();
  private Optional<BlockDevice.Reading> reading = Optional.empty();

  synchronized void advance(long now) {
    Duration passed = ObservedDuration.countObservedTime(advancedAt, now);
    advancedAt = now;
    if (isWriting) {
      current = current.plus(passed);
    }
    if (isWriting || error.isPresent()) {
      stalled = stalled.plus(passed);
    }
  }

  synchronized void begin(long now) {
    advance(now);
    isWriting = true;
    current = Duration.ZERO;
  }

  /**
   * Records the end of a write. The time {@code forCore}, which the thread has spent waiting for a
   * CPU, does not count as write latency.
   */
  synchronized void finish(long now, Duration forCore, Optional<String> failure) {
    advance(now);
    last = current.compareTo(forCore) > 0 ? current.minus(forCore) : Duration.ZERO;
    current = Duration.ZERO;
    isWriting = false;
    error = failure;
    hasWritten = failure.isEmpty();
    if (error.isEmpty()) {
      stalled = Duration.ZERO;
    }
  }

  synchronized void recordCounters(Optional<BlockDevice.Reading> next) {
    if (error.isEmpty()
        && next.isPresent()
        && reading.filter(next.get()::hasAdvancedSince).isPresent()) {
      stalled = Duration.ZERO;
    }
    haveCountersMoved |=
        reading.isEmpty()
            || !next.map(BlockDevice.Reading::writtenByDisks)
                .equals(reading.map(BlockDevice.Reading::writtenByDisks));
    // The counters are trusted only if they have registered the test write. Otherwise, as with
    // queue/iostats = 0, they would make a busy disk look idle.
    if (hasWritten) {
      areCountersTrusted = haveCountersMoved;
    }
    hasWritten = false;
    haveCountersMoved &= isWriting;
    reading = next;
  }

  synchronized VolumeSample toSample(String content, String path) {
    return new VolumeSample(
        content,
        path,
        current.compareTo(last) > 0 ? current : last,
        stalled,
        error,
        areCountersTrusted ? reading.map(WriteTimer::toCounters) : Optional.empty(),
        Duration.ZERO);
  }

  private static VolumeSample.Counters toCounters(BlockDevice.Reading reading) {
    return new VolumeSample.Counters(
        reading.diskOperations(), reading.diskBytes(), new MonoTime(reading.atNanos()));
  }
}
