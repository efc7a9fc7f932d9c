package dev.primacy.tls;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Passes on one warning per second at most, and the same one only once a minute. Any caller could
 * otherwise fill the log.
 */
public final class WarningLimit implements Consumer<String> {

  private static final long REPEAT_INTERVAL = Duration.ofMinutes(1).toNanos();
  private static final long MIN_INTERVAL = Duration.ofSeconds(1).toNanos();

  private final Consumer<String> log;
  private String last = "";
  private long lastAt;

  public WarningLimit(Consumer<String> log) {
    this.log = log;
  }

  @Override
  public synchronized void accept(String warning) {
    long now = System.nanoTime();
    if (last.isEmpty() || now - lastAt > (warning.equals(last) ? REPEAT_INTERVAL : MIN_INTERVAL)) {
      last = warning;
      lastAt = now;
      log.accept(warning);
    }
  }
}
