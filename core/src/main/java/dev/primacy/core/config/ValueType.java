package dev.primacy.core.config;

import dev.primacy.core.id.Address;
import dev.primacy.core.units.Units;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * The values that a key takes, and their texts.
 *
 * @param expected describes the valid texts, and continues the word "write"
 * @param parser returns the value of a text; empty if the text is not valid
 * @param printer returns the one way in which a value is shown
 */
public record ValueType<T>(
    String expected, Function<String, Optional<T>> parser, Function<T, String> printer) {

  public static final ValueType<String> TEXT = ofText("a text", Optional::of);

  /** The lines of a file. No valid line is empty or has a line break. */
  static final ValueType<List<String>> LINES =
      new ValueType<>(
          "a list of lines",
          text -> Optional.of(text.lines().toList()),
          lines -> String.join("\n", lines));

  static final ValueType<Long> SIZE =
      new ValueType<>("a size such as " + Units.SIZE_EXAMPLES, Units::parseSize, Units::formatSize);

  /** As for {@code initdb}, a number without a unit means megabytes. */
  static final ValueType<Long> WAL_SEGMENT =
      new ValueType<>(
          "a power of two from 1MB to 1GB",
          text ->
              Units.parseSize(text.matches("[0-9]+") ? text + "MB" : text)
                  .filter(
                      bytes -> Long.bitCount(bytes) == 1 && bytes >= 1 << 20 && bytes <= 1 << 30),
          Units::formatSize);

  /** The range is that of {@code pg_basebackup}. */
  static final ValueType<Long> RATE =
      new ValueType<>(
          "the size to copy in a second, from 32kB to 1GB",
          text ->
              Units.parseSize(text.replaceFirst("/s$", ""))
                  .filter(bytes -> bytes >= 32 << 10 && bytes <= 1 << 30),
          Units::formatSize);

  /** The one rule for booleans in all files. Patroni takes the same words. */
  public static final ValueType<Boolean> SWITCH =
      new ValueType<>(
          "true or false",
          text ->
              matchWord(text, "true", "on", "yes", "1")
                  .map(_ -> true)
                  .or(() -> matchWord(text, "false", "off", "no", "0").map(_ -> false)),
          Object::toString);

  static final ValueType<List<String>> SERVERS =
      new ValueType<>(
          "hosts with commas between them, such as db1,db2:5433",
          ValueType::parseServers,
          servers -> String.join(",", servers));

  /** A slot name must not begin with {@code primacy_}: the source's agents would drop that slot. */
  static final ValueType<String> SLOT =
      ofText(
          "up to 63 small letters, digits and _, without primacy_ at the beginning",
          text -> Optional.of(text).filter(t -> t.matches("(?!primacy_)[a-z0-9_]{1,63}")));

  private static Optional<List<String>> parseServers(String text) {
    List<String> servers =
        Arrays.stream(text.split(",", -1))
            .map(String::strip)
            .map(host -> Address.parse(host).isPresent() ? host : host + ":5432")
            .distinct()
            .toList();
    return servers.stream().allMatch(server -> Address.parse(server).isPresent())
        ? Optional.of(servers)
        : Optional.empty();
  }

  static ValueType<String> ofText(String expected, Function<String, Optional<String>> parser) {
    return new ValueType<>(expected, parser, text -> text);
  }

  static ValueType<String> ofWords(String... words) {
    return ofText(String.join(" or ", words), text -> matchWord(text, words));
  }

  /** The words are the enum's constants in lower case. */
  static <E extends Enum<E>> ValueType<E> ofEnum(Class<E> constants) {
    Function<E, String> printer = constant -> constant.name().toLowerCase(Locale.ROOT);
    ValueType<String> words =
        ofWords(Arrays.stream(constants.getEnumConstants()).map(printer).toArray(String[]::new));
    return new ValueType<>(
        words.expected,
        text ->
            words.parse(text).map(word -> Enum.valueOf(constants, word.toUpperCase(Locale.ROOT))),
        printer);
  }

  static ValueType<String> ofName(String example) {
    return ofText(
        "a name such as " + example,
        text -> Optional.of(text).filter(t -> t.matches("\\w[\\w.@=;-]*")));
  }

  static ValueType<Integer> ofNumber(int least, int most) {
    return new ValueType<>(
        "a whole number from " + least + " to " + most,
        text ->
            Optional.of(text)
                .filter(t -> t.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .filter(n -> least <= n && n <= most),
        Object::toString);
  }

  static ValueType<Duration> ofTime(Duration least, Duration most) {
    return new ValueType<>(
        "a duration with its unit, from %s to %s"
            .formatted(Units.formatTime(least), Units.formatTime(most)),
        text ->
            Units.parseTime(text)
                .filter(time -> least.compareTo(time) <= 0 && time.compareTo(most) <= 0),
        Units::formatTime);
  }

  /** The words {@code auto} and {@code never}, or one of these delays. */
  static ValueType<AsyncFallbackPolicy> ofFallback(ValueType<Duration> delay) {
    return new ValueType<>(
        "auto or never, or " + delay.expected,
        text ->
            matchWord(text, "auto")
                .<AsyncFallbackPolicy>map(_ -> new AsyncFallbackPolicy.BySize())
                .or(() -> matchWord(text, "never").map(_ -> new AsyncFallbackPolicy.Never()))
                .or(() -> delay.parse(text).map(AsyncFallbackPolicy.After::new)),
        fallback ->
            switch (fallback) {
              case AsyncFallbackPolicy.BySize _ -> "auto";
              case AsyncFallbackPolicy.Never _ -> "never";
              case AsyncFallbackPolicy.After(Duration limit) -> delay.format(limit);
            });
  }

  /** Returns this type with a word that stands for one more value, such as {@code off} for 0. */
  ValueType<T> withWord(String word, T meaning) {
    return new ValueType<>(
        word + ", or " + expected,
        text -> matchWord(text, word).map(_ -> meaning).or(() -> parse(text)),
        value -> value.equals(meaning) ? word : format(value));
  }

  /** Returns this type with a word that stands for an empty value, such as {@code never}. */
  ValueType<Optional<T>> withWordForEmpty(String word) {
    return toOptional().withWord(word, Optional.empty());
  }

  /** Returns this type for a field that is empty while its key is not set. */
  @SuppressWarnings("OptionalMapToOptional") // the outer one says whether the text is valid
  ValueType<Optional<T>> toOptional() {
    return new ValueType<>(
        expected, text -> parse(text).map(Optional::of), value -> value.map(printer).orElse(""));
  }

  /** Returns this type for a field that keeps the text of the value. */
  ValueType<String> toText() {
    return ofText(expected, this::normalize);
  }

  /** Returns the one way in which this text is shown; empty if it is not valid. */
  public Optional<String> normalize(String text) {
    return parse(text).map(printer);
  }

  Optional<T> parse(String text) {
    return parser.apply(text);
  }

  String format(T value) {
    return printer.apply(value);
  }

  private static Optional<String> matchWord(String text, String... words) {
    return Arrays.stream(words).filter(text::equalsIgnoreCase).findFirst();
  }
}
