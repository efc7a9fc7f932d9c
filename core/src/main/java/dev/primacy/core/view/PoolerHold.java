package dev.primacy.core.view;

/**
 * How far the poolers of a cluster are with pausing their clients. A switchover is identified by
 * the number of its operation.
 *
 * @param allHeldFor the switchover for which every pooler has paused; 0 for none
 * @param anyFailedFor the last switchover for which a pooler could not pause; 0 for none
 * @param allAnsweredFor the switchover for which every pooler has paused or failed; 0 for none
 */
public record PoolerHold(long allHeldFor, long anyFailedFor, long allAnsweredFor) {

  /** Without a pooler, no switchover has to wait. */
  public static final PoolerHold NO_POOLERS = new PoolerHold(Long.MAX_VALUE, 0);

  /** Describes a single pooler. */
  public PoolerHold(long heldFor, long failedFor) {
    this(heldFor, failedFor, Math.max(heldFor, failedFor));
  }

  /** Returns the state of both groups of poolers together. */
  public PoolerHold combineWith(PoolerHold other) {
    return new PoolerHold(
        Math.min(allHeldFor, other.allHeldFor),
        Math.max(anyFailedFor, other.anyFailedFor),
        Math.min(allAnsweredFor, other.allAnsweredFor));
  }
}
