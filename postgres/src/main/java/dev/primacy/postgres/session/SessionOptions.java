package dev.primacy.postgres.session;

import dev.primacy.core.id.Address;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings of Primacy's own sessions. They are sent with the login, and so win over those of
 * the server, the database and the role. The owner of a database may set most of them for it.
 */
public final class SessionOptions {

  private static final List<String> COMMON_SETTINGS =
      List.of(
          // These settings decide whose privileges and whose functions a statement uses.
          "role=none",
          "search_path=pg_catalog,pg_temp",
          "row_security=off",
          "local_preload_libraries=",
          // Only a commit that asks for it waits for standbys. A warning is the only sign that such
          // a wait was cancelled.
          "synchronous_commit=local",
          "client_min_messages=warning",
          // A standby answers no statement of a serializable transaction.
          "default_transaction_isolation=read\\ committed",
          "default_transaction_read_only=off",
          "default_transaction_deferrable=off",
          // Primacy has its own time limits.
          "statement_timeout=0",
          "lock_timeout=0",
          "idle_in_transaction_session_timeout=0",
          "idle_session_timeout=0",
          "exit_on_error=off",
          // How statements and results are written. The driver sets DateStyle and the encoding.
          "standard_conforming_strings=on",
          "quote_all_identifiers=off",
          "bytea_output=hex",
          "IntervalStyle=postgres",
          "extra_float_digits=3",
          "default_tablespace=",
          "default_table_access_method=heap",
          // Compiling a small statement, or starting workers for it, may take a second.
          "jit=off",
          "max_parallel_workers_per_gather=0");

  // Only a superuser may set these. A statement that fails is still logged.
  // With little work_mem, a list of thousands of sessions would go to a temporary file.
  static final String BEGIN_POLLS =
      "set log_statement=none; set pg_stat_statements.track=none; set pgaudit.log=none; set log_duration=off; set log_min_duration_statement=-1; set work_mem=131072";
  static final String END_POLLS =
      "set work_mem=default; set log_duration=default; set log_min_duration_statement=default; set pgaudit.log=default; set pg_stat_statements.track=default; set log_statement=default";

  static final String POLL_OPTIONS = BEGIN_POLLS.replace("set ", "-c ").replace(";", "");

  private SessionOptions() {}

  /** Returns the value for {@code options} of a connection, or for {@code PGOPTIONS}. */
  public static String forReplicationRole(LocalServerSettings config) throws IOException {
    return format(forEveryRole(config.readMajorVersion()));
  }

  /**
   * Like {@link #forReplicationRole}, but it keeps the server's settings that can make clients
   * fail.
   */
  public static String forClientProbe(LocalServerSettings config) throws IOException {
    List<String> settings = forEveryRole(config.readMajorVersion());
    settings.removeIf(one ->
        one.matches(
            "(synchronous_commit|default_transaction_read_only|local_preload_libraries)=.*"));
    return format(settings);
  }

  /** Returns the environment of a PostgreSQL program that logs in to another node. */
  public static Map<String, String> buildEnvironment(LocalServerSettings config, Address server)
      throws IOException {
    Map<String, String> variables = new TreeMap<>();
    variables.put("PGPASSFILE", config.passFile().toString());
    variables.put("PGOPTIONS", forReplicationRole(config));
    config
        .buildLibpqOptions(server)
        .forEach((key, value) ->
            variables.put("PG" + key.replace("_", "").toUpperCase(Locale.ROOT), value));
    return variables;
  }

  static String forSuperuser(LocalServerSettings config) throws IOException {
    return forSuperuser(config.readMajorVersion());
  }

  static String forSuperuser(int version) {
    List<String> settings = forEveryRole(version);
    settings.addAll(List.of("lc_messages=C", "temp_file_limit=-1"));
    if (version >= 17) {
      // From version 17 on, a login also fires event triggers.
      settings.add("event_triggers=off");
    }
    return format(settings);
  }

  // A server refuses a login with a setting that it does not know.
  private static List<String> forEveryRole(int version) {
    List<String> settings = new ArrayList<>(COMMON_SETTINGS);
    if (version >= 17) {
      settings.add("transaction_timeout=0");
    }
    return settings;
  }

  private static String format(List<String> settings) {
    return "-c " + String.join(" -c ", settings);
  }
}
