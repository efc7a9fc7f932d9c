package dev.primacy.core.document;

import java.util.List;
import java.util.Locale;

/**
 * One key of the document, as an operator wrote it.
 *
 * @param key the full path, for example {@code failover.delay}. As in PostgreSQL, case is ignored
 * @param values one value, or the lines of {@code hba} or {@code ident}
 * @param place the file and line, for messages; empty if it is from no file
 */
public record Setting(String key, List<String> values, String place) {

  public Setting {
    key = key.strip().toLowerCase(Locale.ROOT);
    values = List.copyOf(values);
  }

  public static Setting of(String key, String... values) {
    return new Setting(key, List.of(values), "");
  }

  /** Returns a message that says where the mistake is. */
  public String formatProblem(String what) {
    return (place.isEmpty() ? "" : place + ": ") + key + ": " + what;
  }
}
