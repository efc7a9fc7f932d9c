package dev.primacy.core.units;

import java.time.Duration;
import java.util.Locale;

/** Formats sizes and durations for people. */
public final class Amounts {

  private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
  private static final long SECOND = 1_000;
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;

  private Amounts() {}

  /** Returns the size with at most three digits. As in PostgreSQL, 1 kB is 1024 bytes. */
  public static String formatBytes(long bytes) {
    double amount = bytes;
    int unit = 0;
    while (amount >= 1000 && unit < UNITS.length - 1) {
      amount /= 1024;
      unit++;
    }
    boolean whole = unit == 0 || amount >= 10;
    return String.format(Locale.ROOT, whole ? "%.0f %s" : "%.1f %s", amount, UNITS[unit]);
  }

  public static String formatMillis(long millis) {
    if (millis < SECOND) {
      return millis + " ms";
    }
    if (millis < MINUTE) {
      return String.format(Locale.ROOT, "%.1f s", millis / (double) SECOND);
    }
    if (millis < HOUR) {
      return "%d min %d s".formatted(millis / MINUTE, millis % MINUTE / SECOND);
    }
    return "%d h %d min".formatted(millis / HOUR, millis % HOUR / MINUTE);
  }

  /** Like {@link #formatMillis}, with tenths below 10 ms. */
  public static String formatLatency(Duration time) {
    return time.toMillis() < 10
        ? String.format(Locale.ROOT, "%.1f ms", Math.max(0.1, time.toNanos() / 1e6))
        : formatMillis(time.toMillis());
  }
}
