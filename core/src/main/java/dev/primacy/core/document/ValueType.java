package dev.primacy.core.document;

import dev.primacy.core.id.Address;
import dev.primacy.core.units.Units;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The values that a key takes.
 *
 * @param expected describes them, and continues the word "write"
 * @param normalizer returns the one way in which a value is shown; empty if it is not valid
 */
record ValueType(String expected, Function<String, Optional<String>> normalizer) {

  static final ValueType TEXT = new ValueType("a text", Optional::of);

  static final ValueType SIZE =
      new ValueType(
          "a size such as " + Units.SIZE_EXAMPLES,
          text -> Units.parseSize(text).map(Units::formatSize));

  /** As for {@code initdb}, a number without a unit means megabytes. */
  static final ValueType WAL_SEGMENT =
      new ValueType(
          "a power of two from 1MB to 1GB",
          text ->
              Units.parseSize(text.matches("[0-9]+") ? text + "MB" : text)
                  .filter(
                      bytes -> Long.bitCount(bytes) == 1 && bytes >= 1 << 20 && bytes <= 1 << 30)
                  .map(Units::formatSize));

  /** The range is that of {@code pg_basebackup}. */
  static final ValueType RATE =
      new ValueType(
          "the size to copy in a second, from 32kB to 1GB",
          text ->
              Units.parseSize(text.replaceFirst("/s$", ""))
                  .filter(bytes -> bytes >= 32 << 10 && bytes <= 1 << 30)
                  .map(Units::formatSize));

  static final ValueType SWITCH =
      new ValueType(
          "true or false",
          text ->
              matchWord(text, "true", "on", "yes")
                  .map(_ -> "true")
                  .or(() -> matchWord(text, "false", "off", "no").map(_ -> "false")));

  static final ValueType SERVERS =
      new ValueType(
          "hosts with commas between them, such as db1,db2:5433", ValueType::normalizeServers);

  /** The source's agents would drop a slot with their own prefix. */
  static final ValueType SLOT =
      new ValueType(
          "up to 63 small letters, digits and _, without primacy_ at the beginning",
          text -> Optional.of(text).filter(t -> t.matches("(?!primacy_)[a-z0-9_]{1,63}")));

  private static Optional<String> normalizeServers(String text) {
    List<String> servers =
        Arrays.stream(text.split(",", -1))
            .map(String::strip)
            .map(host -> Address.parse(host).isPresent() ? host : host + ":5432")
            .distinct()
            .toList();
    return servers.stream().allMatch(server -> Address.parse(server).isPresent())
        ? Optional.of(String.join(",", servers))
        : Optional.empty();
  }

  static ValueType ofWords(String... words) {
    return new ValueType(String.join(" or ", words), text -> matchWord(text, words));
  }

  static ValueType ofName(String example) {
    return new ValueType(
        "a name such as " + example,
        text -> Optional.of(text).filter(t -> t.matches("\\w[\\w.@=;-]*")));
  }

  static ValueType ofNumber(int least, int most) {
    return new ValueType(
        "a whole number from " + least + " to " + most,
        text ->
            Optional.of(text)
                .filter(t -> t.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .filter(n -> least <= n && n <= most)
                .map(Object::toString));
  }

  static ValueType ofTime(Duration least, Duration most) {
    return new ValueType(
        "a duration with its unit, from %s to %s"
            .formatted(Units.formatTime(least), Units.formatTime(most)),
        text ->
            Units.parseTime(text)
                .filter(time -> least.compareTo(time) <= 0 && time.compareTo(most) <= 0)
                .map(Units::formatTime));
  }

  ValueType or(ValueType other) {
    return new ValueType(
        expected + ", or " + other.expected,
        text -> normalizer.apply(text).or(() -> other.normalizer.apply(text)));
  }

  private static Optional<String> matchWord(String text, String... words) {
    return Arrays.stream(words).filter(text::equalsIgnoreCase).findFirst();
  }
}
