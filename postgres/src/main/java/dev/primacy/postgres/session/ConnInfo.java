package dev.primacy.postgres.session;

import dev.primacy.core.report.ObservedServer.Upstream;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** The keys and values of a libpq connection string, such as {@code primary_conninfo}. */
public record ConnInfo(Map<String, String> parameters) {

  private static final String OPTIONS = "options";
  private static final String PRIMARY_OPTION = "-c primacy.primary=";
  private static final String TARGET = "target_session_attrs";

  private static final Pattern SECRET =
      Pattern.compile("(password|secret|scram_\\w+_key)\\s*=|://[^/@:]*:[^/@]*@");

  public ConnInfo {
    parameters = Collections.unmodifiableMap(new LinkedHashMap<>(parameters));
  }

  /**
   * Parses a connection string as PostgreSQL does. Of an invalid string it reads the valid part.
   */
  public static ConnInfo parse(String text) {
    Map<String, String> parameters = new LinkedHashMap<>();
    int at = skipSpace(text, 0);
    while (at < text.length()) {
      int equals = text.indexOf('=', at);
      if (equals < 0) {
        break;
      }
      StringBuilder value = new StringBuilder();
      int end = readValue(text, skipSpace(text, equals + 1), value);
      parameters.put(text.substring(at, equals).strip(), value.toString());
      at = skipSpace(text, end);
    }
    return new ConnInfo(parameters);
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
    Map<String, String> changed = new LinkedHashMap<>(parameters);
    changed.put(key, value);
    return new ConnInfo(changed);
  }

  /**
   * Whether an operator has written a secret into it. Primacy must not set such a value, because
   * PostgreSQL logs each setting that a reload changes.
   */
  public static boolean hasSecret(String text) {
    return SECRET.matcher(text).find();
  }

  public ConnInfo withAll(Map<String, String> options) {
    Map<String, String> changed = new LinkedHashMap<>(parameters);
    changed.putAll(options);
    return new ConnInfo(changed);
  }

  /**
   * Returns a copy for a connection to another standby. It carries the primary's address, which the
   * agent also needs after its restart and during a pause.
   *
   * <p>It refuses a server that is not in recovery. One that was started without {@code
   * standby.signal} writes its own WAL on the primary's timeline, and no later check could tell.
   */
  public ConnInfo asCascadeOf(String primary) {
    return with(OPTIONS, PRIMARY_OPTION + primary).with(TARGET, "standby");
  }

  /** Undoes {@link #asCascadeOf}. */
  public ConnInfo withoutCascade() {
    Map<String, String> changed = new LinkedHashMap<>(parameters);
    findPrimaryAddress().ifPresent(_ -> changed.keySet().removeAll(Set.of(OPTIONS, TARGET)));
    return new ConnInfo(changed);
  }

  private Optional<String> findPrimaryAddress() {
    return Optional.ofNullable(parameters.get(OPTIONS))
        .filter(options -> options.startsWith(PRIMARY_OPTION))
        .map(options -> options.substring(PRIMARY_OPTION.length()));
  }

  public String format() {
    StringBuilder text = new StringBuilder();
    parameters.forEach((key, value) ->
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
  public static Optional<Upstream> parseUpstream(String primaryConninfo) {
    if (primaryConninfo.isBlank()) {
      return Optional.empty();
    }
    ConnInfo conninfo = parse(primaryConninfo);
    Map<String, String> parameters = conninfo.parameters();
    String host = parameters.getOrDefault("host", parameters.getOrDefault("hostaddr", ""));
    String address =
        (host.indexOf(':') < 0 ? host : "[" + host + "]")
            + ":"
            + parameters.getOrDefault("port", "5432");
    // Without application_name PostgreSQL uses cluster_name or, if that is empty, this name.
    return Optional.of(
        new Upstream(
            address,
            parameters.getOrDefault("application_name", "walreceiver"),
            conninfo.findPrimaryAddress()));
  }
}
