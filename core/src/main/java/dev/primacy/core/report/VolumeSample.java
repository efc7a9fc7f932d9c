package dev.primacy.core.report;

import dev.primacy.core.time.MonoTime;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.Optional;

/**
 * What the agent's test writes show about one of PostgreSQL's file systems. No time includes a
 * stall of the agent's process.
 *
 * @param content what it holds, such as "data and WAL"
 * @param path one of PostgreSQL's directories on it
 * @param writeTime the longer of the last finished test write and the one in progress
 * @param stalledFor how long test writes have failed, or how long one has waited while the device
 *     completed no other write either
 * @param error why the file system refuses writes; a lack of space or permission does not count
 * @param counters empty without a block device, as with NFS, tmpfs, Btrfs or ZFS
 * @param clientWait how long a statement has waited for storage without progress. If the volume
 *     holds data and refuses writes, how long that has lasted
 */
public record VolumeSample(
    String content,
    String path,
    Duration writeTime,
    Duration stalledFor,
    Optional<String> error,
    Optional<Counters> counters,
    Duration clientWait) {

  /** The content of a volume that holds neither the data directory nor WAL. */
  public static final String TABLESPACE = "tablespace";

  private static final Duration SLOW_WRITE_THRESHOLD = Duration.ofMillis(100);

  /**
   * The reads and writes that the whole disks under a file system have completed since their start.
   *
   * @param at when they were read, which happens about once a second
   */
  public record Counters(long operations, long bytes, MonoTime at) {}

  public VolumeSample withClientWait(Duration wait) {
    return new VolumeSample(content, path, writeTime, stalledFor, error, counters, wait);
  }

  /**
   * Whether it holds the data directory or WAL. A server can change its role without the other
   * volumes.
   */
  public boolean isEssential() {
    return !content.equals(TABLESPACE);
  }

  /** Whether the managers must hear of this volume. */
  public boolean isSlowOrFailing() {
    return error.isPresent() || writeTime.compareTo(SLOW_WRITE_THRESHOLD) >= 0;
  }

  /** Whether it refuses writes, or has completed none for so long. */
  public boolean isStalledFor(Duration time) {
    return error.isPresent() || stalledFor.compareTo(time) >= 0;
  }

  /** Returns a sentence such as "the WAL volume (/wal) hangs: a write has waited for 12 s". */
  public String describe() {
    return "the %s volume (%s) %s"
        .formatted(
            content,
            path,
            error
                .map("refuses writes: "::concat)
                .orElse(
                    "hangs: a write has waited for " + Amounts.formatMillis(writeTime.toMillis())));
  }
}
