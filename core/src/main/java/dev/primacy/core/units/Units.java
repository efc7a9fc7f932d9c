package dev.primacy.core.units;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes times and sizes in PostgreSQL's units, such as {@code 10s} and {@code 16MB}.
 * What is written here is read back as the same value.
 */
public final class Units {

  public static final String SIZE_EXAMPLES = "0, 512kB or 16MB";

  /** Deadlines are counted in nanoseconds, and multiples of a time must still fit into them. */
  private static final Duration MAX_DURATION = Duration.ofDays(3650);

  private static final Pattern AMOUNT =
      Pattern.compile("([0-9]{1,19}(?:\\.[0-9]{1,9})?) ?([A-Za-z]*)");

  private record Unit(String name, long factor) {}

  // Largest first. Of two names for one unit, the first is written.
  private static final List<Unit> TIMES =
      List.of(
          new Unit("d", 86_400_000),
          new Unit("h", 3_600_000),
          new Unit("min", 60_000),
          new Unit("m", 60_000),
          new Unit("s", 1000),
          new Unit("ms", 1));
  private static final List<Unit> SIZES =
      List.of(
          new Unit("TB", 1L << 40),
          new Unit("GB", 1L << 30),
          new Unit("MB", 1L << 20),
          new Unit("kB", 1L << 10),
          new Unit("B", 1),
          new Unit("", 1));

  private Units() {}

  /** Empty unless the text is a whole number of milliseconds. Only 0 needs no unit. */
  public static Optional<Duration> parseTime(String text) {
    return parse(text, TIMES).map(Duration::ofMillis).filter(t -> t.compareTo(MAX_DURATION) <= 0);
  }

  /** Empty unless the text is a whole number of bytes. A number without a unit counts bytes. */
  public static Optional<Long> parseSize(String text) {
    return parse(text, SIZES);
  }

  public static String formatTime(Duration time) {
    return format(time.toMillis(), TIMES);
  }

  public static String formatSize(long bytes) {
    return format(bytes, SIZES);
  }

  private static Optional<Long> parse(String text, List<Unit> units) {
    if (text.strip().equals("0")) {
      return Optional.of(0L);
    }
    Matcher amount = AMOUNT.matcher(text.strip());
    if (!amount.matches()) {
      return Optional.empty();
    }
    try {
      return units.stream()
          .filter(unit -> unit.name().equalsIgnoreCase(amount.group(2)))
          .findFirst()
          .map(unit -> new BigDecimal(amount.group(1)).multiply(BigDecimal.valueOf(unit.factor())))
          .map(BigDecimal::longValueExact);
    } catch (ArithmeticException _) {
      return Optional.empty();
    }
  }

  private static String format(long amount, List<Unit> units) {
    Unit unit = units.stream().filter(u -> amount % u.factor() == 0).findFirst().orElseThrow();
    return amount == 0 ? "0" : (amount / unit.factor()) + unit.name();
  }
}
