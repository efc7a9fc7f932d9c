package dev.primacy.agent.replication.copy;

import dev.primacy.api.v1.Copying;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Follows the phases of a rebuild. It estimates the time that the current one has left, and logs
 * how long each took.
 */
public final class CopyProgress {

  private static final Logger LOGGER = LoggerFactory.getLogger(CopyProgress.class);
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(30);
  private static final Pattern LINE = Pattern.compile("\\s*(\\d+)/(\\d+) kB \\(.*");

  private Optional<Copying> last = Optional.empty();
  private long firstBytes;
  private long firstNanos;
  private boolean hasCopied;
  private OptionalLong changedNanos = OptionalLong.empty();

  /** Returns the progress of a phase that counts no bytes. */
  public static Copying ofPhase(String phase) {
    return Copying.newBuilder().setMethod(phase).build();
  }

  public synchronized void record(Copying progress, long nowNanos) {
    if (last.filter(before -> before.getMethod().equals(progress.getMethod())).isEmpty()) {
      logPhase(nowNanos);
      firstBytes = progress.getDoneBytes();
      firstNanos = nowNanos;
    }
    // Recovery reads its checkpoint record first, and then goes back.
    firstBytes = Math.min(firstBytes, progress.getDoneBytes());
    if (last.filter(progress::equals).isEmpty()) {
      changedNanos = OptionalLong.of(nowNanos);
    }
    last = Optional.of(progress);
    hasCopied |= progress.getDoneBytes() > 0;
  }

  /** Ends the attempt, and its last phase. */
  public synchronized void end(long nowNanos) {
    logPhase(nowNanos);
    last = Optional.empty();
    hasCopied = false;
  }

  /** Ends the attempt only if it is in this phase. */
  public synchronized void endIfIn(String phase, long nowNanos) {
    if (last.filter(progress -> progress.getMethod().equals(phase)).isPresent()) {
      end(nowNanos);
    }
  }

  private void logPhase(long nowNanos) {
    long millis = (nowNanos - firstNanos) / 1_000_000;
    last.ifPresent(phase ->
        LOGGER
            .atLevel(millis < 1000 ? Level.DEBUG : Level.INFO)
            .log(
                "the rebuild spent {} {}{}",
                Amounts.formatMillis(millis),
                phase.getMethod().isEmpty() ? "copying files" : phase.getMethod(),
                phase.getDoneBytes() == 0
                    ? ""
                    : " (" + Amounts.formatBytes(phase.getDoneBytes()) + ")"));
  }

  /**
   * Whether the phase or its byte count has changed within {@link #STALL_TIMEOUT}. The result stays
   * true after the attempt has ended, which covers the gap until the server starts.
   */
  public synchronized boolean isAdvancingAt(long nowNanos) {
    return changedNanos.isPresent()
        && nowNanos - changedNanos.getAsLong() < STALL_TIMEOUT.toNanos();
  }

  /** Whether any phase of the running attempt has counted bytes. */
  public synchronized boolean hasCopied() {
    return hasCopied;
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
