package dev.primacy.postgres.session;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The SQL that keeps a superuser's statement out of the server's log and statistics. Send {@link
 * #HIDE} on its own: the server logs a message before it executes any part of it.
 *
 * <p>The Ansible collection and the container image repeat these settings.
 */
public final class SecretStatement {

  private static final List<String> SETTINGS =
      List.of(
          // Every line passes this filter, whichever setting or extension has asked for it.
          "log_min_messages = panic",
          "log_min_error_statement = panic",
          // After a crash or a deadlock, another process logs what pg_stat_activity has shown.
          "track_activities = off",
          "pg_stat_statements.track = 'none'");

  public static final String HIDE = "set " + String.join("; set ", SETTINGS);

  public static final String RESET =
      SETTINGS.stream()
          .map(setting -> "reset " + setting.substring(0, setting.indexOf(' ')))
          .collect(Collectors.joining("; "));

  private SecretStatement() {}

  /** Returns a statement without effect, which an audit of roles records in place of the secret. */
  public static String buildPasswordNotice(String role) {
    return "alter role %s /* next, Primacy sets its password */"
        .formatted(SqlText.quoteIdentifier(role));
  }
}
