package dev.primacy.agent.rebuild;

import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.regex.Pattern;

/**
 * Decides whether a failed rewind is tried again, because a clone takes hours. A lost connection or
 * a time limit says nothing about the data, and never counts. Any other error must happen three
 * times.
 */
final class RewindAttempts {

  private static final int MOST_ERRORS = 3;

  // Connection errors, a lack of resources, and a server that starts, stops or is in recovery.
  private static final Pattern TRANSIENT_STATE = Pattern.compile("(08|53|57)...|55000|25006");

  // PostgreSQL's programs have one exit status for all errors, so their words must tell.
  private static final Pattern TRANSIENT_MESSAGE =
      Pattern.compile(
          "connection|could not connect|could not (send|receive) data|SSL SYSCALL|could not translate host|replication stream was terminated|canceling statement");

  private long currentToken;
  private int errors;
  private volatile boolean failed;
  private volatile boolean givenUp;

  void begin(long token) {
    errors = token == currentToken ? errors : 0;
    currentToken = token;
    failed = false;
    givenUp = false;
  }

  void failed(boolean isTransient) {
    errors += isTransient ? 0 : 1;
    failed = true;
    givenUp = givenUp || errors >= MOST_ERRORS;
  }

  void giveUp() {
    givenUp = true;
  }

  /**
   * Whether another attempt should follow.
   *
   * @param interrupted whether half rewound data wait, perhaps since before this process began
   */
  boolean isPending(boolean hasData, boolean interrupted) {
    return !givenUp && (hasData ? failed : interrupted);
  }

  static boolean isTransient(SQLException e) {
    return e instanceof SQLTransientException
        || TRANSIENT_STATE.matcher(String.valueOf(e.getSQLState())).matches();
  }

  static boolean isTransient(String reason) {
    return reason.matches("(?s)pg_(rewind|receivewal) failed.*")
        && TRANSIENT_MESSAGE.matcher(reason).find();
  }
}
