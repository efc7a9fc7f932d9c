package dev.primacy.consensus;

import dev.primacy.core.id.ManagerId;
import java.util.Optional;

/**
 * The outcome of one submission to the replicated log.
 *
 * @param <R> the state machine's result for the submitted command
 */
public sealed interface SubmissionResult<R> {

  /**
   * The entry was committed and applied on this manager, in the term in which it was proposed. So
   * this manager was that term's leader at some moment after the call.
   */
  record Applied<R>(long index, long term, R result) implements SubmissionResult<R> {}

  /** The entry is not in the log: this manager is not the leader, or not ready yet. */
  record NotLeading<R>(Optional<ManagerId> leader) implements SubmissionResult<R> {}

  /**
   * The entry has no effect, now or later. It was too long, too many entries were waiting, applying
   * it failed, or it was decided in another term.
   */
  record Refused<R>(String reason) implements SubmissionResult<R> {}

  /**
   * The entry may be committed already, may be committed later, or never. Callers must not treat it
   * as committed.
   */
  record Unknown<R>(String reason) implements SubmissionResult<R> {}

  /**
   * The result of confirming leadership. The entry changes no state; its commit is the evidence.
   */
  enum Proof {
    OF_LEADERSHIP
  }
}
