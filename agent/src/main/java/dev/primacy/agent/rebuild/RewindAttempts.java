package dev.primacy.agent.rebuild;

import dev.primacy.api.v1.Disk;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Decides whether a failed rewind is tried again, because a clone takes hours. A lost connection, a
 * full disk or a time limit says nothing about the data, and never counts. Any other error must
 * happen three times.
 */
final class RewindAttempts {

  private static final int MAX_ERRORS = 3;

  // Connection errors, a lack of resources, and a server that starts, stops or is in recovery.
  private static final Pattern TRANSIENT_STATE = Pattern.compile("(08|53|57)...|55000|25006");

  // PostgreSQL's binaries have one exit status for all errors, so their words must tell.
  private static final Pattern TRANSIENT_MESSAGE =
      Pattern.compile(
          "connection|could not connect|could not (send|receive) data|SSL SYSCALL|could not translate host|replication stream was terminated|canceling statement");

  private static final Pattern NO_SPACE =
      Pattern.compile("No space left on device|Disk quota exceeded");
  // A rewind waits for free space, because each attempt costs the primary a checkpoint. It tries
  // again after this time anyway, because a raised quota does not show as free space.
  private static final Duration DISK_SPACE_TIMEOUT = Duration.ofMinutes(5);
  static final long FREED_BYTES = 16L << 20;

  private record SpaceWait(String message, List<Disk> disks, Deadline end) {
    boolean isOver(List<Disk> now) {
      return end.hasPassed()
          || now.stream()
              .anyMatch(disk ->
                  disks.stream()
                      .noneMatch(before ->
                          before.getPath().equals(disk.getPath())
                              && before.getOutOfInodes() == disk.getOutOfInodes()
                              && disk.getFreeBytes() < before.getFreeBytes() + FREED_BYTES));
    }
  }

  private Optional<SpaceWait> spaceWait = Optional.empty();
  private long currentToken;
  private int errors;
  private volatile boolean failed;
  private volatile boolean isAborted;

  /** Says why another attempt makes no sense before space is freed; empty if it does. */
  Optional<String> findSpaceWait(long token, List<Disk> disks) {
    return spaceWait
        .filter(wait -> token == currentToken && !wait.isOver(disks))
        .map(SpaceWait::message);
  }

  void begin(long token) {
    spaceWait = Optional.empty();
    errors = token == currentToken ? errors : 0;
    currentToken = token;
    failed = false;
    isAborted = false;
  }

  /** Records a failed attempt, and returns it as operators should see it. */
  EffectOutcome recordFailure(EffectOutcome.Failed attempt, boolean isTransient, List<Disk> disks) {
    failed = true;
    // A rewind needs only a few small files in the state directory.
    List<Disk> suspects =
        disks.stream()
            .filter(disk -> !DiskSpace.hasOnlyState(disk) || DiskSpace.isExhausted(disk))
            .toList();
    Optional<String> shortage =
        DiskSpace.describeFull(suspects)
            .or(() -> lacksSpace(attempt) ? Optional.of(attempt.reason()) : Optional.empty());
    if (shortage.isPresent()) {
      String message =
          shortage.get()
              + "; the rewind waits for space, and continues when you have freed some or enlarged the disk; to clone the node instead: primacy reinit NODE";
      spaceWait = Optional.of(new SpaceWait(message, disks, Deadline.after(DISK_SPACE_TIMEOUT)));
      return new EffectOutcome.Failed(message, EffectOutcome.Cause.NO_SPACE);
    }
    errors += isTransient ? 0 : 1;
    isAborted = isAborted || errors >= MAX_ERRORS;
    return attempt;
  }

  static boolean lacksSpace(EffectOutcome.Failed attempt) {
    return attempt.cause() == EffectOutcome.Cause.NO_SPACE
        || NO_SPACE.matcher(attempt.reason()).find();
  }

  void endSpaceWait() {
    spaceWait = Optional.empty();
  }

  boolean waitsForSpace() {
    return spaceWait.isPresent();
  }

  void abort() {
    isAborted = true;
  }

  /**
   * Whether another attempt should follow.
   *
   * @param interrupted whether half rewound data wait, perhaps since before this process began
   */
  boolean isPending(boolean hasData, boolean interrupted) {
    return !isAborted && (hasData ? failed : interrupted);
  }

  /** Waits for a source that stalls now, because a failure would begin the whole copy again. */
  static EffectOutcome retryWhileSourceStalls(EffectOutcome.Attempt step, Deadline deadline)
      throws SQLException, IOException {
    while (true) {
      try {
        return step.run();
      } catch (SQLException e) {
        if (!isTransient(e) || !deadline.sleep(Duration.ofSeconds(1))) {
          throw e;
        }
      }
    }
  }

  static boolean isTransient(SQLException e) {
    return e instanceof SQLTransientException
        || TRANSIENT_STATE.matcher(String.valueOf(e.getSQLState())).matches();
  }

  static boolean isTransient(EffectOutcome.Failed attempt) {
    return attempt.cause() == EffectOutcome.Cause.PROGRAM
        && TRANSIENT_MESSAGE.matcher(attempt.reason()).find();
  }
}
