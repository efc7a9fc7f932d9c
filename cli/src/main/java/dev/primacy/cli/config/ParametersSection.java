package dev.primacy.cli.config;

import dev.primacy.os.FailureText;
import dev.primacy.postgres.OwnedParameters;
import dev.primacy.postgres.config.ParameterCheck;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads the PostgreSQL settings of a host, and lets PostgreSQL itself check them. */
final class ParametersSection {

  private static final Pattern NAME =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_]*(\\.[A-Za-z_][A-Za-z0-9_]*)?");

  private final Section section;
  private final ConfigurationProblems findings;
  private final SortedMap<String, String> parameters = new TreeMap<>();

  private ParametersSection(Section section, ConfigurationProblems findings) {
    this.section = section;
    this.findings = findings;
  }

  static ParametersSection read(Section section, ConfigurationProblems findings) {
    ParametersSection reader = new ParametersSection(section, findings);
    section.listKeys().forEach(reader::readParameter);
    return reader;
  }

  /** Returns the settings, by name in lower case. */
  SortedMap<String, String> values() {
    return parameters;
  }

  /**
   * Reports the settings that Primacy or PostgreSQL cannot use.
   *
   * @param runsPostgres whether this process may run PostgreSQL's binaries
   */
  void check(LocalServerSettings config, boolean runsPostgres) {
    OwnedParameters.findConflicts(config)
        .forEach(c -> reportProblem(c.parameter(), c.reason(), c.hint()));
    if (runsPostgres) {
      checkWithPostgres(config.binDir(), OwnedParameters.removeFrom(config).parameters());
    }
  }

  private void readParameter(String written) {
    String name = written.toLowerCase(Locale.ROOT);
    String value = section.readRequired(written, SettingType.TEXT);
    if (!NAME.matcher(written).matches()) {
      reportProblem(written, "is not a valid parameter name", "correct or remove it");

    } else {
      parameters.put(name, value);
    }
  }

  private void checkWithPostgres(Path binDir, Map<String, String> values) {
    try {
      for (ParameterCheck.Refusal refusal : ParameterCheck.findRefusals(binDir, values)) {
        reportProblem(refusal.parameter(), "PostgreSQL says: " + refusal.reason(), refusal.hint());
      }
    } catch (IOException e) {
      findings.add(
          section.place(),
          "",
          "PostgreSQL cannot check its parameters: " + FailureText.describe(e),
          "remove the cause");
    }
  }

  private void reportProblem(String name, String what, String fix) {
    String written =
        section.listKeys().stream().filter(name::equalsIgnoreCase).findFirst().orElse(name);
    section.reportProblem(written, what, fix);
  }
}
