package dev.primacy.os;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The moment, on the monotonic clock, at which an attempt ends. The attempt may also be cancelled
 * earlier.
 *
 * <p>Each method that waits or runs a program takes a deadline, so that none can wait forever.
 */
public record Deadline(long atNanos, BooleanSupplier cancelled) {

  private static final Duration MAX_INTERVAL = Duration.ofMillis(20);

  /** A condition that {@link #await} waits for. Its check may also fail with an {@code E}. */
  @FunctionalInterface
  public interface Condition<E extends Exception> {
    boolean holds() throws IOException, E;
  }

  /** Returns a deadline that cannot be cancelled early. */
  public static Deadline after(Duration time) {
    return after(time, () -> false);
  }

  public static Deadline after(Duration time, BooleanSupplier cancelled) {
    return new Deadline(System.nanoTime() + time.toNanos(), cancelled);
  }

  /** Returns the earlier of this deadline and {@code time} from now. */
  public Deadline limitTo(Duration time) {
    Deadline other = after(time, cancelled);
    return other.atNanos - atNanos < 0 ? other : this;
  }

  public boolean hasPassed() {
    return isCancelled() || System.nanoTime() - atNanos >= 0;
  }

  public boolean isCancelled() {
    return cancelled.getAsBoolean();
  }

  public Duration remaining() {
    return Duration.ofNanos(Math.max(0, atNanos - System.nanoTime()));
  }

  /** Waits for {@code time}, or until this deadline passes. Returns whether it has not passed. */
  public boolean sleep(Duration time) {
    for (Deadline end = limitTo(time); !end.hasPassed(); ) {
      LockSupport.parkNanos(end.limitTo(MAX_INTERVAL).remaining().toNanos());
    }
    return !hasPassed();
  }

  /**
   * Polls the condition until it holds, less often as the wait lasts. Returns false if the deadline
   * passes first.
   */
  public <E extends Exception> boolean await(Duration interval, Condition<E> condition)
      throws IOException, E {
    long begun = System.nanoTime();
    while (!condition.holds()) {
      if (hasPassed()) {
        return false;
      }
      LockSupport.parkNanos(
          computePollDelay(interval, Duration.ofNanos(System.nanoTime() - begun)).toNanos());
    }
    return true;
  }

  /**
   * Returns the time until the next check: a tenth of the time waited, up to 20 ms, but at least
   * {@code interval}. A start can take minutes, and frequent checks would slow it down.
   */
  public static Duration computePollDelay(Duration interval, Duration waited) {
    long tenth = Math.min(waited.toNanos() / 10, MAX_INTERVAL.toNanos());
    return Duration.ofNanos(Math.max(interval.toNanos(), tenth));
  }
}
