package dev.primacy.consensus.ratis;

/**
 * Decides from regular checks whether the disk of this member's log has stalled: entries wait to be
 * written, and none gets written.
 *
 * <p>It counts checks, not time. After a pause of the whole process, the disk therefore gets its
 * time again.
 */
final class StalledDisk {

  /** Time between two checks, in milliseconds. */
  static final long EVERY_MILLIS = 500;

  /**
   * Together 2.5 s. The disk of a busy, healthy machine may stall for a second or two, and a leader
   * must not change at each of these stalls.
   */
  private static final int CHECKS = 5;

  private long written = Long.MIN_VALUE;
  private int checksWithoutProgress;

  /**
   * Takes the result of one check.
   *
   * @param last index of the last entry of the log, in memory
   * @param flushed index of the last entry that is durably on the disk
   * @return whether the disk has stalled. After such an answer, counting starts again
   */
  boolean detectStall(long last, long flushed) {
    if (flushed >= last || flushed != written) {
      written = flushed;
      checksWithoutProgress = 0;
      return false;
    }
    checksWithoutProgress++;
    if (checksWithoutProgress < CHECKS) {
      return false;
    }
    checksWithoutProgress = 0;
    return true;
  }
}
