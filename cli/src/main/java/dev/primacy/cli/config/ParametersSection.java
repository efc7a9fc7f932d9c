package dev.primacy.cli.config;

import dev.primacy.core.document.SpellingSuggestion;
import dev.primacy.postgres.config.ParameterCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads the PostgreSQL settings of a host, and lets PostgreSQL itself check them. */
final class ParametersSection {

  private static final Pattern NAME =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_]*(\\.[A-Za-z_][A-Za-z0-9_]*)?");

  /** The parameters that Primacy sets itself, from the log or from other keys of the file. */
  private static final List<String> OWNED =
      List.of(
          "synchronous_standby_names",
          "synchronous_commit",
          "fsync",
          "data_sync_retry",
          "primary_conninfo",
          "primary_slot_name",
          "restore_command",
          "recovery_target_timeline",
          "restart_after_crash",
          "wal_retrieve_retry_interval",
          "wal_receiver_status_interval",
          "recovery_init_sync_method",
          "listen_addresses",
          "port",
          "unix_socket_directories",
          "hba_file",
          "config_file",
          "data_directory",
          "hot_standby",
          "password_encryption");

  private final Section section;
  private final ConfigurationProblems findings;
  private final SortedMap<String, String> parameters = new TreeMap<>();

  private ParametersSection(Section section, ConfigurationProblems findings) {
    this.section = section;
    this.findings = findings;
  }

  /**
   * Returns the settings, by name in lower case.
   *
   * @param binDir where PostgreSQL's programs are
   * @param runsPostgres whether this process may run them
   */
  static SortedMap<String, String> read(
      Section section, Path binDir, boolean runsPostgres, ConfigurationProblems findings) {
    ParametersSection reader = new ParametersSection(section, findings);
    section.names().forEach(reader::take);
    if (runsPostgres && binDir.resolve("postgres").toFile().canExecute()) {
      reader.check(binDir);
    }
    return reader.parameters;
  }

  private void take(String written) {
    String name = written.toLowerCase(Locale.ROOT);
    String value = section.required(written, SettingType.TEXT);
    if (OWNED.contains(name)) {
      report(written, "is set by Primacy itself", "remove the line");
    } else if (!NAME.matcher(written).matches()) {
      report(written, "is not a valid parameter name", "correct or remove it");
    } else if (name.equals("wal_level") && value.equals("minimal")) {
      report(written, "'minimal' would make standbys impossible", "write replica or logical");
    } else {
      parameters.put(name, value);
    }
  }

  private void check(Path binDir) {
    try {
      for (ParameterCheck.Refusal refusal : ParameterCheck.refusals(binDir, parameters)) {
        report(refusal.parameter(), "PostgreSQL says: " + refusal.reason(), fix(refusal, binDir));
      }
    } catch (IOException e) {
      findings.add(
          section.place(), "", "PostgreSQL cannot check its parameters: " + e, "remove the cause");
    }
  }

  private static String fix(ParameterCheck.Refusal refusal, Path binDir) throws IOException {
    if (!refusal.hint().isEmpty()) {
      return refusal.hint();
    }
    return refusal.reason().startsWith("unrecognized")
        ? SpellingSuggestion.closest(refusal.parameter(), ParameterCheck.names(binDir))
            .map(close -> "did you mean " + close + "?")
            .orElse("correct or remove it")
        : "correct the value";
  }

  private void report(String name, String what, String fix) {
    String written =
        section.names().stream().filter(name::equalsIgnoreCase).findFirst().orElse(name);
    findings.add(section.place(written), section.key(written), what, fix);
  }
}
