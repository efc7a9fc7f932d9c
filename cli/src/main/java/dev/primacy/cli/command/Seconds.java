package dev.primacy.cli.command;

import dev.primacy.core.units.Units;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads an option's time, such as {@code 30}, {@code 30s} or {@code 2min}, as whole seconds. It
 * rounds up.
 */
public final class Seconds implements ITypeConverter<Integer> {
  @Override
  public Integer convert(String text) {
    return Units.parseTime(text)
        .or(() -> Units.parseTime(text + "s"))
        .map(time -> Math.toIntExact(Math.ceilDiv(time.toMillis(), 1000)))
        .orElseThrow(() ->
            new TypeConversionException(
                "'%s' is not a duration; write it like 30s, 2min or 2h".formatted(text)));
  }
}
