package dev.primacy.postgres;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A lock that keeps the agent from reading the server's state while an effect changes it. While a
 * long effect only waits, the state may be read. A long effect ends early when it is cancelled.
 */
public final class ServerStateLock {

  // Fair, because otherwise an effect that polls every millisecond would keep the agent from
  // reading the state.
  private final ReentrantLock lock = new ReentrantLock(true);
  private volatile boolean cancelled;
  // Guarded by the lock. True while an effect is in progress but only waits.
  private boolean waiting;

  /** An action on the server that holds the lock. */
  @FunctionalInterface
  public interface ServerAction<T> {
    T run() throws SQLException, IOException;
  }

  /** Runs an effect, which holds the lock except while it waits. */
  public <T> T runEffect(ServerAction<T> effect) throws SQLException, IOException {
    lock.lock();
    try {
      return effect.run();
    } finally {
      lock.unlock();
    }
  }

  /** Prepares for the next effect: an earlier request to cancel no longer counts. */
  public void beginEffect() {
    cancelled = false;
  }

  public void cancelEffect() {
    cancelled = true;
  }

  /** Whether the last effect was asked to end early. */
  public boolean isEffectCancelled() {
    return cancelled;
  }

  /** Returns a deadline for a long effect. It passes at once when the effect is cancelled. */
  public Deadline createDeadline(Duration time) {
    return Deadline.after(time, () -> cancelled);
  }

  public void lock() {
    lock.lock();
  }

  public void unlock() {
    lock.unlock();
  }

  /**
   * Returns whether an effect is in progress and only waits. The caller must hold the lock to read
   * the server's state.
   */
  public boolean isEffectWaiting() {
    return waiting;
  }

  /**
   * Like {@link Deadline#await}, but the server's state may be read between the checks. The checks
   * become rarer while the wait lasts, as {@link Deadline#computePollDelay} says.
   */
  public boolean await(
      Deadline deadline, Duration interval, Deadline.Condition<SQLException> condition)
      throws SQLException, IOException {
    long begun = System.nanoTime();
    while (!condition.holds()) {
      if (deadline.hasPassed()) {
        return false;
      }
      runWithoutLock(() -> {
        LockSupport.parkNanos(
            Deadline.computePollDelay(interval, Duration.ofNanos(System.nanoTime() - begun))
                .toNanos());
        return true;
      });
    }
    return true;
  }

  /**
   * Runs a part of an effect without the lock, so that the server's state may be read meanwhile.
   * The part must not use anything that reading the state uses.
   */
  public <T> T runWithoutLock(ServerAction<T> rest) throws SQLException, IOException {
    waiting = true;
    lock.unlock();
    try {
      return rest.run();
    } finally {
      lock.lock();
      waiting = false;
    }
  }
}
