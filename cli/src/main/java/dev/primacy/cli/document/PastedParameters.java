package dev.primacy.cli.document;

import dev.primacy.core.document.Setting;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads lines in the syntax of {@code postgresql.conf}. */
final class PastedParameters {

  private static final String QUOTED = "'(?:[^'\\\\]|\\\\.|'')*+'";
  private static final Pattern LINE =
      Pattern.compile("([\\w.]++)\\s*+=?+\\s*+(" + QUOTED + "|[^\\s#'=]++)\\s*+(?:#.*)?");
  private static final Pattern ESCAPE = Pattern.compile("''|\\\\[0-3]?[0-7]{1,2}|\\\\.");

  private PastedParameters() {}

  /**
   * As in PostgreSQL, the last line for a parameter counts. A line that cannot be read stays
   * without a value, so that the managers report it with all other mistakes.
   */
  static List<Setting> read(List<Setting> lines) {
    List<Setting> settings = new ArrayList<>();
    for (Setting line : lines) {
      Matcher parts = LINE.matcher(line.values().getFirst());
      if (parts.matches()) {
        Setting parameter =
            new Setting(
                line.key() + "." + parts.group(1), List.of(unquote(parts.group(2))), line.place());
        settings.removeIf(earlier ->
            earlier.key().equals(parameter.key()) && !parts.group(1).startsWith("include"));
        settings.add(parameter);
      } else {
        settings.add(new Setting(line.key(), List.of(), line.place()));
      }
    }
    return List.copyOf(settings);
  }

  /** Returns what a value in single quotes stands for, and any other value as it is. */
  static String unquote(String value) {
    return value.matches(QUOTED)
        ? ESCAPE
            .matcher(value.substring(1, value.length() - 1))
            .replaceAll(escape -> Matcher.quoteReplacement(unescape(escape.group())))
        : value;
  }

  private static String unescape(String escape) {
    return escape.matches("\\\\([bfnrt]|[0-7]+)") ? escape.translateEscapes() : escape.substring(1);
  }
}
