package dev.primacy.monitor;

import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.process.Postmaster;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;

/**
 * Notices within milliseconds that a postmaster has ended, even if it is not a child of this
 * process. It waits for the kernel's process descriptor to become readable. If the system has none,
 * it polls the process instead.
 */
final class PostmasterWatch implements AutoCloseable {

  private static final int POLL_MILLIS = 5000;
  private static final Duration FALLBACK = Duration.ofMillis(25);

  private final Postmaster postmaster;
  private final Runnable onEnd;
  private final Thread thread;
  private volatile boolean closed;

  PostmasterWatch(Postmaster postmaster, Runnable onEnd) {
    this.postmaster = postmaster;
    this.onEnd = onEnd;
    // A platform thread, because it waits inside a system call.
    this.thread =
        Thread.ofPlatform().daemon().name("postmaster-" + postmaster.pid()).start(this::watch);
  }

  boolean isFor(Postmaster other) {
    return postmaster.incarnation() == other.incarnation() && thread.isAlive();
  }

  private void watch() {
    OptionalInt descriptor = Libc.openPidfd(postmaster.pid());
    // Checked after the descriptor was opened, so that the descriptor certainly belongs to this
    // postmaster and not to a process that reuses its ID.
    if (postmaster.isAlive()) {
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
    while (!closed && postmaster.isAlive()) {
      LockSupport.parkNanos(FALLBACK.toNanos());
    }
  }

  /** Ends the watch without calling {@code onEnd}. */
  @Override
  public void close() {
    closed = true;
  }
}
