package dev.primacy.cli.logging;

import dev.primacy.os.BackgroundTask;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Writes log lines in a thread of its own, so that a hung disk or journal blocks no other thread.
 * The caller waits briefly for its line. Behind a line that hangs, the next ones are queued, and
 * dropped once the queue is full.
 */
final class LogOutput extends OutputStream {
  static final int QUEUED_LINES = 1000;
  private static final Duration LINE_TIMEOUT = Duration.ofMillis(250);
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private final Consumer<byte[]> target;
  private final BackgroundTask writer = BackgroundTask.createCritical("log");
  private final Semaphore room = new Semaphore(QUEUED_LINES);

  LogOutput(Consumer<byte[]> target) {
    this.target = target;
  }

  @Override
  public void write(int value) {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    boolean isBehind = room.availablePermits() < QUEUED_LINES;
    if (room.tryAcquire()) {
      byte[] line = Arrays.copyOfRange(bytes, offset, offset + length);
      writer.enqueue(() -> {
        try {
          target.accept(line);
        } finally {
          room.release();
        }
      });
      var _ = writer.awaitIdle(isBehind ? Duration.ZERO : LINE_TIMEOUT);
    }
  }

  /** Gives the queued lines a moment before the process ends. */
  void drain() {
    var _ = writer.awaitIdle(DRAIN_TIMEOUT);
  }
}
