package dev.primacy.core.view;

/**
 * How far the poolers of a cluster are with pausing their clients. A switchover is identified by
 * the number of its operation.
 *
 * @param allPausedFor the switchover for which every pooler has paused; 0 for none
 * @param anyFailedFor the last switchover for which a pooler could not pause; 0 for none
 */
public record PoolerPause(long allPausedFor, long anyFailedFor) {

  /** Without a pooler, no switchover has to wait. */
  public static final PoolerPause NO_POOLERS = new PoolerPause(Long.MAX_VALUE, 0);

  /** Returns the state of both groups of poolers together. */
  public PoolerPause and(PoolerPause other) {
    return new PoolerPause(
        Math.min(allPausedFor, other.allPausedFor), Math.max(anyFailedFor, other.anyFailedFor));
  }
}
