package dev.primacy.agent.replication.copy;

import dev.primacy.api.v1.Copying;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Follows the progress output of {@code pg_basebackup} and {@code pg_rewind}, and estimates the
 * time left.
 */
public final class CopyProgress {

  private static final Pattern LINE = Pattern.compile("\\s*(\\d+)/(\\d+) kB \\(.*");

  private Optional<Copying> last = Optional.empty();
  private long firstBytes;
  private long firstNanos;

  public synchronized void record(Copying progress, long nowNanos) {
    if (last.filter(before -> before.getMethod().equals(progress.getMethod())).isEmpty()) {
      firstBytes = progress.getDoneBytes();
      firstNanos = nowNanos;
    }
    last = Optional.of(progress);
  }

  public synchronized void clear() {
    last = Optional.empty();
  }

  /** Returns the progress of the running copy. While it stalls, the time left grows. */
  public synchronized Optional<Copying> getProgressAt(long nowNanos) {
    return last.map(progress -> {
      long copied = progress.getDoneBytes() - firstBytes;
      long left = progress.getTotalBytes() - progress.getDoneBytes();
      double millis = Math.max(0, nowNanos - firstNanos) / 1e6;
      return copied > 0 && left > 0
          ? progress.toBuilder().setMillisLeft(Math.round(millis * left / copied)).build()
          : progress;
    });
  }

  /** Parses one line of output; empty if it does not show progress. */
  public static Optional<Copying> parse(String line) {
    Matcher progress = LINE.matcher(line);
    return progress.matches()
        ? Optional.of(
            Copying.newBuilder()
                .setDoneBytes(Long.parseLong(progress.group(1)) * 1024)
                .setTotalBytes(Long.parseLong(progress.group(2)) * 1024)
                .build())
        : Optional.empty();
  }
}
