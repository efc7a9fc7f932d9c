package dev.primacy.wire;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Converts the constants of an enum to those of a protobuf enum and back, by name. The protobuf
 * constant is the enum's constant with the protobuf enum's own name in front: {@code CUT_OFF} is
 * {@code VERDICT_CUT_OFF} in the protobuf enum {@code Verdict}.
 *
 * @param <E> the enum
 * @param <P> the protobuf enum
 */
public final class EnumMapping<E extends Enum<E>, P extends Enum<P>> {

  // Every protobuf enum has one constant for an absent value and one for an unknown value.
  private static final int EXTRA = 2;

  private final Map<E, P> written;
  private final Map<P, E> read;

  private EnumMapping(Map<E, P> written, Map<P, E> read) {
    this.written = written;
    this.read = read;
  }

  /**
   * Pairs the constants of both enums.
   *
   * @throws IllegalArgumentException if one of them has a constant that the other one lacks
   */
  public static <E extends Enum<E>, P extends Enum<P>> EnumMapping<E, P> of(
      Class<E> constants, Class<P> protobuf) {
    String prefix = formatPrefix(protobuf);
    Map<E, P> written = new EnumMap<>(constants);
    Map<P, E> read = new EnumMap<>(protobuf);
    for (E constant : constants.getEnumConstants()) {
      P value = Enum.valueOf(protobuf, prefix + constant.name());
      written.put(constant, value);
      read.put(value, constant);
    }
    if (read.size() != protobuf.getEnumConstants().length - EXTRA) {
      throw new IllegalArgumentException(
          "%s has constants that %s lacks".formatted(protobuf.getName(), constants.getName()));
    }
    return new EnumMapping<>(written, read);
  }

  /** Returns a protobuf constant in words: {@code VERDICT_CUT_OFF} becomes "cut off". */
  public static String toWords(Enum<?> value) {
    return value
        .name()
        .replaceFirst(formatPrefix(value.getDeclaringClass()), "")
        .toLowerCase(Locale.ROOT)
        .replace('_', ' ');
  }

  private static String formatPrefix(Class<?> protobuf) {
    return protobuf.getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", "_").toUpperCase(Locale.ROOT)
        + "_";
  }

  /** Converts a constant to protobuf. */
  public P write(E constant) {
    P value = written.get(constant);
    if (value == null) {
      throw new IllegalStateException(constant + " was not mapped");
    }
    return value;
  }

  /**
   * Converts a protobuf constant back.
   *
   * @throws IllegalArgumentException if the value is absent, or only a newer build knows it
   */
  public E read(P value) {
    return find(value)
        .orElseThrow(() ->
            new IllegalArgumentException(
                value.getDeclaringClass().getSimpleName()
                    + " has a value that this build does not know"));
  }

  /** Converts a protobuf constant back. Returns empty where {@link #read} throws. */
  public Optional<E> find(P value) {
    return Optional.ofNullable(read.get(value));
  }
}
