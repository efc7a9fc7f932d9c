package dev.primacy.agent.settings;

import dev.primacy.agent.copy.CopySpace;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import java.io.IOException;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets a primary keep more WAL while a standby is behind or away for a short time, as long as the
 * disk has room. PostgreSQL removes WAL after each checkpoint, even if a standby still needs it.
 * Such a standby has to be cloned, and commits may wait for that.
 */
public final class WalRetention {

  private static final Duration LONGEST_ABSENCE = Duration.ofHours(1);
  private static final Duration SHRINK_DELAY = Duration.ofMinutes(10);
  private static final long GIGABYTE = 1L << 30;
  private static final long SPARE = 4 * GIGABYTE;
  private static final long LAG_THRESHOLD =
      GIGABYTE / 4; // a quarter of what a primary always keeps
  private static final Pattern STANDBY = Pattern.compile("(.+)_\\d+"); // the name of a grant

  private record StandbyPosition(Lsn flushed, Deadline expiry) {}

  private final LocalInstance instance;
  private final SortedMap<String, StandbyPosition> standbys = new TreeMap<>();
  private long gigabytes;
  private Deadline shrinkAt = Deadline.in(Duration.ZERO);

  public WalRetention(LocalInstance instance) {
    this.instance = instance;
  }

  /** Lets a former primary keep no more than usual. */
  public void end() {
    standbys.clear();
    if (gigabytes > 0) {
      gigabytes = 0;
      instance.keepWal(0);
    }
  }

  public void adjust(ObservedServer.Primary primary) throws IOException {
    for (ObservedServer.Walsender walsender : primary.walsenders()) {
      Matcher name = STANDBY.matcher(walsender.applicationName());
      if (name.matches() && !walsender.flushed().equals(Lsn.ZERO)) {
        standbys.put(
            name.group(1), new StandbyPosition(walsender.flushed(), Deadline.in(LONGEST_ABSENCE)));
      }
    }
    standbys
        .values()
        .removeIf(
            seen -> seen.expiry().hasPassed() || seen.flushed().isBefore(primary.oldestWal()));
    long behind =
        standbys.values().stream()
            .mapToLong(seen -> primary.flushed().bytesSince(seen.flushed()))
            .max()
            .orElse(0);
    if (behind < LAG_THRESHOLD && gigabytes == 0) {
      return;
    }
    long present = primary.flushed().bytesSince(primary.oldestWal());
    // PostgreSQL removes WAL only at the end of the next checkpoint, and writes on until then.
    long room = CopySpace.room(instance.directory().wal()) - SPARE;
    long wanted = wanted(behind, present, room);
    if (wanted >= gigabytes) {
      shrinkAt = Deadline.in(SHRINK_DELAY);
    }
    if (wanted > gigabytes || (wanted < gigabytes && (shrinkAt.hasPassed() || room < 0))) {
      gigabytes = wanted;
      instance.keepWal(gigabytes);
    }
  }

  /**
   * Returns how many gigabytes of WAL a primary should keep; 0 for the usual amount.
   *
   * @param behind how far the last standby is behind, in bytes
   * @param present how much WAL there is already, in bytes
   * @param room how much more the disk may get, in bytes; negative if it has too much already
   */
  static long wanted(long behind, long present, long room) {
    if (behind < LAG_THRESHOLD) {
      return 0;
    }
    long fits = 4 * Long.highestOneBit(1 + behind / GIGABYTE);
    while (fits > 1 && Math.max(0, fits * GIGABYTE - present) > room) {
      fits /= 2;
    }
    return fits > 1 ? fits : 0; // a primary always keeps 1 GB
  }
}
