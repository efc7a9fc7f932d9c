package dev.primacy.client;

import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The connection ended during a commit, or its wait for the standbys was cancelled. So the
 * transaction may be committed or not. {@link #outcome} finds out. The SQL state is 08007, {@code
 * transaction_resolution_unknown}.
 */
public final class UnansweredCommitException extends SQLException {
  /** Asks the cluster. */
  interface Inquiry {
    CommitOutcome resolveWithin(Duration limit) throws SQLException;
  }

  // Null in a deserialized copy.
  private final transient @Nullable Inquiry inquiry;

  UnansweredCommitException(SQLException cause, Inquiry inquiry) {
    super(
        "COMMIT was not acknowledged; call outcome() of this exception before you repeat the transaction",
        "08007",
        cause);
    this.inquiry = inquiry;
  }

  /**
   * Waits for a primary, and asks it over a new connection. After {@link CommitOutcome#UNKNOWN}, a
   * later call may know more.
   *
   * @throws SQLException if the primary refuses the login or the question, or the thread is
   *     interrupted
   */
  public CommitOutcome outcome(Duration limit) throws SQLException {
    return inquiry == null ? CommitOutcome.UNKNOWN : inquiry.resolveWithin(limit);
  }
}
