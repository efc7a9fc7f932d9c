package dev.primacy.postgres.datadir;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of {@code postgresql.auto.conf}. It is the only reloadable file that overrides the
 * user's own configuration. Lines about other settings stay as they are.
 */
public record AutoConf(List<String> lines) {

  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "\\s*([A-Za-z_][A-Za-z0-9_$.]*)\\s*(?:=\\s*|\\s|(?='))\\s*('(?:[^'\\\\]++|\\\\.|'')*+'|[^\\s#']+).*");

  public AutoConf {
    lines = List.copyOf(lines);
  }

  public static AutoConf parse(String text) {
    return new AutoConf(text.lines().toList());
  }

  /** Returns the effective value of a setting: its last assignment. */
  public Optional<String> getValue(String name) {
    return lines.reversed().stream()
        // The pattern is slow, and a failover asks for each of its settings.
        .filter(line -> line.stripLeading().regionMatches(true, 0, name, 0, name.length()))
        .map(ASSIGNMENT::matcher)
        .filter(m -> m.matches() && isNamed(m, name))
        .map(m -> unquote(m.group(2)))
        .findFirst();
  }

  /** Returns all effective settings, by name in lower case. */
  public SortedMap<String, String> settings() {
    SortedMap<String, String> settings = new TreeMap<>();
    for (String line : lines) {
      Matcher assignment = ASSIGNMENT.matcher(line);
      if (assignment.matches()) {
        settings.put(assignment.group(1).toLowerCase(Locale.ROOT), unquote(assignment.group(2)));
      }
    }
    return settings;
  }

  public AutoConf with(Map<String, String> settings) {
    List<String> all = new ArrayList<>(without(settings.keySet()).lines);
    settings.forEach((name, value) -> all.add(name + " = " + quote(value)));
    return new AutoConf(all);
  }

  public AutoConf without(Collection<String> names) {
    List<String> kept = new ArrayList<>();
    for (String line : lines) {
      Matcher assignment = ASSIGNMENT.matcher(line);
      if (!assignment.matches() || names.stream().noneMatch(n -> isNamed(assignment, n))) {
        kept.add(line);
      }
    }
    return new AutoConf(kept);
  }

  public String format() {
    return lines.isEmpty() ? "" : String.join("\n", lines) + "\n";
  }

  /** Quotes a value as PostgreSQL does in this file. For SQL, use {@code SqlText.quoteLiteral}. */
  public static String quote(String value) {
    if (value.indexOf('\n') >= 0 || value.indexOf('\0') >= 0) {
      throw new IllegalArgumentException("a setting is one line: '" + value + "'");
    }
    return "'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
  }

  private static boolean isNamed(Matcher assignment, String name) {
    return assignment.group(1).toLowerCase(Locale.ROOT).equals(name);
  }

  private static String unquote(String word) {
    if (!word.startsWith("'")) {
      return word;
    }
    StringBuilder value = new StringBuilder();
    for (int i = 1; i < word.length() - 1; i++) {
      char c = word.charAt(i);
      if (c == '\'' || c == '\\') {
        i++; // the second quote of a pair, or the character that the backslash escapes
        c = word.charAt(i);
      }
      value.append(c);
    }
    return value.toString();
  }
}
