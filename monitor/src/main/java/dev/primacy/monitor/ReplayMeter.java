package dev.primacy.monitor;

import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Measures how fast a standby replays WAL. Only time in which replay had work and was free to do it
 * counts. A standby that keeps up only shows how fast its primary writes.
 */
final class ReplayMeter {

  // With a shorter window, a brief stall of the host would look like slow replay.
  private static final Duration MIN_WINDOW = Duration.ofSeconds(3);
  private static final Duration MAX_WINDOW = Duration.ofSeconds(15);
  // The received and the replayed position can differ by a page header or a partial record,
  // although nothing is left to replay.
  private static final long PAGE_BYTES = 8192;

  private record Sample(MonoTime at, Lsn replayed) {}

  private final Deque<Sample> busy = new ArrayDeque<>();
  private Lsn receivedBefore = Lsn.ZERO;
  private OptionalLong speed = OptionalLong.empty();

  /**
   * Takes one observation, and returns the speed in bytes per second if it is known.
   *
   * @param blocked whether a pause, a delay or a query holds replay up
   */
  OptionalLong observe(MonoTime now, Lsn received, Lsn replayed, boolean blocked) {
    boolean keptUp = receivedBefore.bytesSince(replayed) <= PAGE_BYTES;
    receivedBefore = received;
    if (keptUp) {
      speed = OptionalLong.empty();
    }
    if (keptUp || blocked) {
      busy.clear();
      return speed;
    }
    busy.addLast(new Sample(now, replayed));
    while (now.since(busy.getFirst().at()).compareTo(MAX_WINDOW) > 0) {
      busy.removeFirst();
    }
    long millis = now.millisSince(busy.getFirst().at());
    if (millis >= MIN_WINDOW.toMillis()) {
      speed = OptionalLong.of(replayed.bytesSince(busy.getFirst().replayed()) * 1000 / millis);
    }
    return speed;
  }
}
