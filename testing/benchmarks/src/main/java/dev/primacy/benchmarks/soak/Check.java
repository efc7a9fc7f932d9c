package dev.primacy.benchmarks.soak;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** A promise that the soak checks. */
enum Check {
  NO_LOST_COMMIT("No acknowledged commit is lost beyond the policy"),
  ONE_PRIMARY("With synchronous commits, no two primaries acknowledge"),
  CONSUMER("The consumer holds every row, and no other"),
  RESTORE("A restore from the first backup holds every row"),
  AMCHECK("pg_amcheck passes on all nodes"),
  EQUAL_TABLES("All nodes have equal tables"),
  HEALS("The cluster becomes fully redundant if the interrupted command is repeated"),
  NO_CLONE("No intact node is cloned"),
  CHECK_IS_RIGHT("primacy check was right before each round"),
  COMPLICATION("Each complication has had its effect"),
  NO_NEEDLESS_FAILOVER("The application alone causes no failover"),
  NO_TIMEOUT("A rolling restart waits for a replay that advances"),
  NO_GROWTH("Memory, threads, descriptors, slots and files do not grow");

  static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** Says how a promise was broken. */
  static final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;
    final Check check;

    Violation(Check check, String message) {
      super(message);
      this.check = check;
    }
  }

  final String promise;

  Check(String promise) {
    this.promise = promise;
  }

  void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(this, otherwise);
    }
  }

  /**
   * Waits until the condition holds. Until then it may also throw, because a server may be
   * restarting.
   */
  void await(String otherwise, Deadline.Condition<SQLException> condition) {
    await(WAIT_TIMEOUT, otherwise, condition);
  }

  void await(Duration timeout, String otherwise, Deadline.Condition<SQLException> condition) {
    Deadline deadline = Deadline.after(timeout);
    while (true) {
      String reason = "";
      try {
        if (condition.holds()) {
          return;
        }
      } catch (SQLException | IOException | CommandFailure | Violation e) {
        reason = ": " + e.getMessage();
      }
      require(
          !deadline.hasPassed() && !Thread.currentThread().isInterrupted(),
          "after %d s, %s%s".formatted(timeout.toSeconds(), otherwise, reason));
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }
}
