package dev.primacy.operatorclient;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prints a command's messages, and says why the command waits whenever it has been silent for some
 * seconds. The lines become rarer as the wait goes on. Outside a wait it adds nothing, so it
 * disturbs no prompt and no editor.
 */
public final class Progress {

  private static final Duration FIRST_MESSAGE_DELAY = Duration.ofSeconds(5);
  private static final int GREATEST_GROWTH = 6;

  private final Consumer<String> output;
  private final long firstSilenceNanos;
  private boolean showsWaits = true;
  private long lastOutputNanos;
  // A thread of its own, because the command's thread may be blocked in a request.
  private @Nullable Thread reporter;

  public Progress(Consumer<String> output) {
    this(output, FIRST_MESSAGE_DELAY);
  }

  /** Prints the first line of a wait after {@code firstSilence}. */
  public Progress(Consumer<String> output, Duration firstSilence) {
    this.output = output;
    this.firstSilenceNanos = firstSilence.toNanos();
  }

  /** Returns one that prints nothing. */
  static Progress none() {
    Progress none = new Progress(_ -> {});
    none.hideWaits();
    return none;
  }

  /** From now on, prints only the command's own messages. */
  public synchronized void hideWaits() {
    showsWaits = false;
  }

  /** Prints a message at once. */
  public synchronized void print(String sentence) {
    output.accept(sentence);
    recordOutput();
  }

  /** Postpones the next line, because the command has shown its progress in another way. */
  public synchronized void recordOutput() {
    lastOutputNanos = System.nanoTime();
  }

  /**
   * Does work that may take long, in the caller's thread. Within another wait, that one's reason
   * stays.
   *
   * @param reason what happens until the work ends, such as "waiting for n2 to stream"
   */
  public <T> T await(String reason, Supplier<T> work) {
    if (!begin(reason)) {
      return work.get();
    }
    try {
      return work.get();
    } finally {
      end();
    }
  }

  /** Like {@link #await}, for work without a result. */
  public void run(String reason, Runnable work) {
    var _ =
        await(
            reason,
            () -> {
              work.run();
              return true;
            });
  }

  private synchronized boolean begin(String reason) {
    if (!showsWaits || reporter != null) {
      return false;
    }
    recordOutput();
    long began = lastOutputNanos;
    reporter = Thread.ofPlatform().name("progress").daemon().start(() -> report(reason, began));
    return true;
  }

  private synchronized void end() {
    reporter = null;
    notifyAll();
  }

  private synchronized void report(String reason, long began) {
    try {
      while (Thread.currentThread().equals(reporter)) {
        long now = System.nanoTime();
        long silence =
            Math.clamp(
                lastOutputNanos - began, firstSilenceNanos, GREATEST_GROWTH * firstSilenceNanos);
        long left = lastOutputNanos + silence - now;
        if (left > 0) {
          TimeUnit.NANOSECONDS.timedWait(this, left);
        } else {
          print("%s (%d s so far)".formatted(reason, TimeUnit.NANOSECONDS.toSeconds(now - began)));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
