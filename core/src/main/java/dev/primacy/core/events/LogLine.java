package dev.primacy.core.events;

import java.util.Collection;
import java.util.List;

/** One event for the log of a process, as a plain sentence. */
public record LogLine(boolean isWarning, String text) {

  static LogLine info(String text) {
    return new LogLine(false, text);
  }

  static LogLine warning(String text) {
    return new LogLine(true, text);
  }

  /** Lists names as a sentence does: "a, b and c". */
  public static String joinWithAnd(Collection<?> names) {
    List<String> all = names.stream().map(Object::toString).toList();
    if (all.size() < 2) {
      return all.isEmpty() ? "none" : all.getFirst();
    }
    return String.join(", ", all.subList(0, all.size() - 1)) + " and " + all.getLast();
  }
}
