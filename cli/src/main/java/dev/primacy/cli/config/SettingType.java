package dev.primacy.cli.config;

import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.config.ValueType;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Names;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The type of a configuration value: how to parse the value, and which correction to suggest if it
 * is invalid.
 *
 * @param fix describes a valid value, for the message
 * @param placeholder replaces an invalid value, so that reading can continue. It is never used,
 *     because one problem rejects the whole file
 */
record SettingType<T>(String fix, T placeholder, Function<String, Optional<T>> parser) {

  static final SettingType<String> TEXT =
      new SettingType<>(
          "write a text that is not empty",
          "-",
          text -> Optional.of(text).filter(t -> !t.isBlank()));

  static final SettingType<String> NAME =
      new SettingType<>(
          "write a name of the form " + Names.GRAMMAR,
          "stand-in",
          text -> Optional.of(text).filter(Names::isName));

  static final SettingType<Address> ADDRESS =
      new SettingType<>(
          "write \"host:port\", with an IPv6 address in brackets",
          new Address("localhost", 1),
          Address::parse);

  static final SettingType<Path> PATH =
      new SettingType<>(
          "write an absolute path", Path.of("/stand-in"), SettingType::parseAbsolutePath);

  static final SettingType<String> LOG_LEVEL =
      new SettingType<>(
          "write debug, info, warning or error",
          "info",
          text ->
              Optional.of(text.toLowerCase(Locale.ROOT))
                  .filter(word -> word.matches("debug|info|warn|warning|error")));

  static final SettingType<Boolean> FLAG =
      new SettingType<>("write " + ValueType.SWITCH.expected(), true, ValueType.SWITCH.parser());

  static final SettingType<PromotionPriority> PROMOTION =
      forEnum(PromotionPriority.NEUTRAL, PromotionPriority.values());

  /** Accepts only the given words. */
  static SettingType<String> oneOf(String... words) {
    return new SettingType<>(
        "write " + String.join(" or ", words),
        words[0],
        text -> Optional.of(text).filter(Arrays.asList(words)::contains));
  }

  private static <E extends Enum<E>> SettingType<E> forEnum(E placeholder, E[] constants) {
    List<E> all = List.of(constants);
    return new SettingType<>(
        "write " + all.stream().map(SettingType::toLowerCase).collect(Collectors.joining(", ")),
        placeholder,
        text -> all.stream().filter(constant -> toLowerCase(constant).equals(text)).findFirst());
  }

  private static String toLowerCase(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static Optional<Path> parseAbsolutePath(String text) {
    try {
      return Optional.of(Path.of(text)).filter(Path::isAbsolute).map(Path::normalize);
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }
}
