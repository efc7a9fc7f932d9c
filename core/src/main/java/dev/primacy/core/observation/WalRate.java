package dev.primacy.core.observation;

import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.Optional;

/**
 * How fast a standby receives or replays WAL. It is measured over at least a second, because
 * reports may arrive in bursts.
 *
 * @param from its position at {@code since}; empty if it was no running standby
 * @param bytesPerSecond the last measurement; 0 before the first
 */
public record WalRate(MonoTime since, Optional<Lsn> from, long bytesPerSecond) {

  static final WalRate UNKNOWN = new WalRate(new MonoTime(0), Optional.empty(), 0);

  WalRate withEnd(Lsn end, MonoTime now, Duration window) {
    if (from.isEmpty()) {
      return new WalRate(now, Optional.of(end), 0);
    }
    long millis = now.millisSince(since);
    return millis < window.toMillis()
        ? this
        : new WalRate(now, Optional.of(end), end.bytesSince(from.get()) * 1000 / millis);
  }
}
