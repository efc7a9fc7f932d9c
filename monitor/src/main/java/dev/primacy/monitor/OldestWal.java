package dev.primacy.monitor;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.time.Duration;

/**
 * The oldest position from which a primary still has all its WAL. It is read at most once a second,
 * because {@code pg_wal} may contain thousands of files. An old answer is never too high: WAL is
 * only removed.
 */
final class OldestWal {

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int FILES_PER_INTERVAL = 5000;

  private final Segments segments;
  private Lsn found = Lsn.ZERO;
  private Deadline next = Deadline.after(Duration.ZERO);

  OldestWal(Segments segments) {
    this.segments = segments;
  }

  /** See {@link Segments#findOldestBefore}. */
  Lsn findBefore(Lsn end, long segmentBytes) throws IOException {
    if (next.hasPassed()) {
      found = segments.findOldestBefore(end, segmentBytes);
      long files = found.equals(Lsn.ZERO) ? 0 : (end.value() - found.value()) / segmentBytes;
      next = Deadline.after(INTERVAL.multipliedBy(1 + files / FILES_PER_INTERVAL));
    }
    return found;
  }
}
