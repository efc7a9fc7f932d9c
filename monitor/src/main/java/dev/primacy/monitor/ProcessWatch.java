package dev.primacy.monitor;

import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.linux.Libc;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Notices within milliseconds that a process has ended, even if it is not a child of this process.
 * It waits for the kernel's process descriptor to become readable. If the system has none, it polls
 * the process instead.
 */
final class ProcessWatch implements AutoCloseable {

  private static final int POLL_MILLIS = 5000;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

  private final int pid;
  private final BooleanSupplier isAlive;
  private final Runnable onEnd;
  private final Thread thread;
  private volatile boolean closed;

  /**
   * @param isAlive false if the process has ended, also if another one has its ID by now
   */
  ProcessWatch(int pid, BooleanSupplier isAlive, Runnable onEnd) {
    this.pid = pid;
    this.isAlive = isAlive;
    this.onEnd = onEnd;
    this.thread = TaskSupervisor.spawn("watch-" + pid, this::watch);
  }

  boolean isFor(int otherPid) {
    return pid == otherPid && thread.isAlive();
  }

  private void watch() {
    OptionalInt descriptor = Libc.openPidfd(pid);
    // Checked after the descriptor was opened, so that the descriptor certainly belongs to this
    // process and not to one that reuses its ID.
    if (isAlive.getAsBoolean()) {
      if (descriptor.isPresent()) {
        awaitEnd(descriptor.getAsInt());
      } else {
        awaitEndSlowly();
      }
    }
    descriptor.ifPresent(Libc::close);
    if (!closed) {
      onEnd.run();
    }
  }

  private void awaitEnd(int descriptor) {
    boolean ended = false;
    while (!ended && !closed) {
      ended = Libc.awaitReadable(descriptor, POLL_MILLIS);
    }
  }

  private void awaitEndSlowly() {
    while (!closed && isAlive.getAsBoolean()) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /** Ends the watch without calling {@code onEnd}. */
  @Override
  public void close() {
    closed = true;
  }
}
