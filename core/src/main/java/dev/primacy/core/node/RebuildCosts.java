package dev.primacy.core.node;

import dev.primacy.core.config.CloneSettings;

/**
 * Decides whether a node that could be rewound is cloned instead. A rewind grows with the WAL and a
 * clone with the data, so a clone wins for a small database with many writes.
 *
 * @param sourceWalBytes how much of the source's {@code pg_wal} {@code pg_rewind} copies
 * @param replayBytes the WAL that the node would replay after a rewind
 * @param dataBytes the size of the tables and indexes
 * @param usableBytes the free space on the fullest of the node's disks
 */
public record RebuildCosts(
    long sourceWalBytes, long replayBytes, long dataBytes, long usableBytes) {

  // A smaller gain is not worth a checkpoint and a full read of the primary.
  private static final long MIN_GAIN_BYTES = 2L << 30;

  /** Estimates what a rewind copies and replays. The WAL has an image of each changed page. */
  public long estimateRewindBytes() {
    return sourceWalBytes + Math.min(replayBytes, dataBytes) + replayBytes;
  }

  /** Whether a clone is clearly quicker, and fits beside the old data. */
  public boolean favoursClone(CloneSettings settings) {
    // With these, the size says nothing about the time. A command may also overwrite the old data.
    if (settings.command().isPresent() || settings.maxRate().isPresent()) {
      return false;
    }
    // A clone reads its data again to verify them, and needs room for the WAL that arrives
    // meanwhile.
    return estimateRewindBytes() > Math.max(2 * dataBytes, dataBytes + MIN_GAIN_BYTES)
        && usableBytes > dataBytes + dataBytes / 2;
  }
}
