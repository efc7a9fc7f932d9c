package dev.primacy.core.node;

import dev.primacy.core.time.MonoTime;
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
 */
public record VolumeSample(
    String content,
    String path,
    Duration writeTime,
    Duration stalledFor,
    Optional<String> error,
    Optional<Counters> counters) {

  /**
   * The reads and writes that the whole disks under a file system have completed since their start.
   *
   * @param at when they were read, which happens about once a second
   */
  public record Counters(long operations, long bytes, MonoTime at) {}
}
