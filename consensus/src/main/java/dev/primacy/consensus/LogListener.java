package dev.primacy.consensus;

import dev.primacy.core.id.ManagerId;
import java.util.Optional;

/**
 * Receives the events of the replicated log, in order and on one thread. Each method must return at
 * once: if a listener hangs, the log ends with {@link #onFailure}.
 */
public interface LogListener<S> {

  /**
   * The state covers all committed entries up to {@code index}. Intermediate states may be skipped.
   */
  void onApplied(S state, long index, long term);

  /** This manager is the leader now, and has applied everything committed before its term. */
  void onLeadershipGained(long term);

  /** This manager is no longer the leader. */
  void onLeadershipLost();

  /** The leader known to this manager has changed. */
  void onLeaderChanged(Optional<ManagerId> leader);

  /** The log has failed for good: the process must end and be restarted. Called once. */
  void onFailure(String reason);
}
