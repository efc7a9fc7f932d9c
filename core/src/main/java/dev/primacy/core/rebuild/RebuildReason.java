package dev.primacy.core.rebuild;

/** Why a node's data have to be replaced by a copy. */
public enum RebuildReason {
  /** The node has no data. */
  NO_DATA,
  /** Its WAL has diverged from the primary's. */
  DIVERGED,
  /**
   * It missed a recovery of the record or was removed during a clone. Its data count for nothing.
   */
  MISSED_RECOVERY,
  /** The primary has removed WAL that the node still needs. */
  WAL_REMOVED,
  /** An operator requested it. */
  REQUESTED,
  /** It has diverged before CONFIRM, and its data must stay intact until a clone is complete. */
  DIVERGED_BUT_NEEDED,
  /** An operator discarded its data at an adoption. They may be those of any database. */
  DISCARDED,
  /** It has served a drill. The rebuild begins when that ends. */
  DRILL;

  /** Whether a rewind is all that the node needs. */
  public boolean isUndoneByRewind() {
    return this == DIVERGED || this == DRILL;
  }
}
