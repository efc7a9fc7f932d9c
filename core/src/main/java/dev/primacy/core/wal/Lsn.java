package dev.primacy.core.wal;

import java.util.HexFormat;
import java.util.Locale;

/**
 * A byte position in WAL, which means nothing without its timeline. LSNs compare as unsigned
 * numbers.
 */
public record Lsn(long value) implements Comparable<Lsn> {

  public static final Lsn ZERO = new Lsn(0);

  /** Reads PostgreSQL's form, two hexadecimal halves: {@code 16/B374D848}. */
  public static Lsn parse(String text) {
    int slash = text.indexOf('/');
    if (slash < 1 || slash > 8 || text.length() - slash > 9 || slash == text.length() - 1) {
      throw new IllegalArgumentException("'" + text + "' is not an LSN such as 0/16B3748");
    }
    try {
      // This method accepts only digits. If it accepted a sign, "0/-1" would be the highest
      // position.
      long high = HexFormat.fromHexDigitsToLong(text, 0, slash);
      long low = HexFormat.fromHexDigitsToLong(text, slash + 1, text.length());
      return new Lsn(high << 32 | low);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("'" + text + "' is not an LSN such as 0/16B3748", e);
    }
  }

  /** The number of bytes from {@code earlier} to here; 0 if {@code earlier} is not earlier. */
  public long bytesSince(Lsn earlier) {
    return isBefore(earlier) ? 0 : value - earlier.value;
  }

  public boolean isBefore(Lsn other) {
    return compareTo(other) < 0;
  }

  public boolean isAfter(Lsn other) {
    return compareTo(other) > 0;
  }

  @Override
  public int compareTo(Lsn other) {
    return Long.compareUnsigned(value, other.value);
  }

  @Override
  public String toString() {
    // Every report and snapshot contains this text, and a format string is slow.
    return (Long.toHexString(value >>> 32) + "/" + Long.toHexString(value & 0xFFFF_FFFFL))
        .toUpperCase(Locale.ROOT);
  }
}
