package dev.primacy.postgres.session;

import dev.primacy.core.node.ObservedServer.Upstream;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The keys and values of a libpq connection string, such as {@code primary_conninfo}. */
public record ConnInfo(Map<String, String> words) {

  public ConnInfo {
    words = Collections.unmodifiableMap(new LinkedHashMap<>(words));
  }

  /**
   * Parses a connection string as PostgreSQL does. Of an invalid string it reads the valid part.
   */
  public static ConnInfo parse(String text) {
    Map<String, String> words = new LinkedHashMap<>();
    int at = skipSpace(text, 0);
    while (at < text.length()) {
      int equals = text.indexOf('=', at);
      if (equals < 0) {
        break;
      }
      StringBuilder value = new StringBuilder();
      int end = readValue(text, skipSpace(text, equals + 1), value);
      words.put(text.substring(at, equals).strip(), value.toString());
      at = skipSpace(text, end);
    }
    return new ConnInfo(words);
  }

  private static int readValue(String text, int from, StringBuilder value) {
    boolean quoted = from < text.length() && text.charAt(from) == '\'';
    int at = quoted ? from + 1 : from;
    while (at < text.length()) {
      char c = text.charAt(at);
      if (quoted ? c == '\'' : Character.isWhitespace(c)) {
        return at + 1;
      }
      if (c == '\\' && at + 1 < text.length()) {
        at++;
        c = text.charAt(at);
      }
      value.append(c);
      at++;
    }
    return at;
  }

  private static int skipSpace(String text, int from) {
    int at = from;
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
    return at;
  }

  /** Returns a copy in which {@code key} has this value. */
  public ConnInfo with(String key, String value) {
    Map<String, String> changed = new LinkedHashMap<>(words);
    changed.put(key, value);
    return new ConnInfo(changed);
  }

  public String text() {
    StringBuilder text = new StringBuilder();
    words.forEach((key, value) ->
        text.append(text.isEmpty() ? "" : " ")
            .append(key)
            .append("='")
            .append(value.replace("\\", "\\\\").replace("'", "\\'"))
            .append('\''));
    return text.toString();
  }

  /**
   * Returns the upstream that a {@code primary_conninfo} names; empty only if the value is blank.
   */
  public static Optional<Upstream> upstream(String primaryConninfo) {
    if (primaryConninfo.isBlank()) {
      return Optional.empty();
    }
    Map<String, String> words = parse(primaryConninfo).words();
    String host = words.getOrDefault("host", words.getOrDefault("hostaddr", ""));
    String address =
        (host.indexOf(':') < 0 ? host : "[" + host + "]")
            + ":"
            + words.getOrDefault("port", "5432");
    // Without application_name PostgreSQL uses cluster_name or, if that is empty, this name.
    return Optional.of(
        new Upstream(address, words.getOrDefault("application_name", "walreceiver")));
  }
}
