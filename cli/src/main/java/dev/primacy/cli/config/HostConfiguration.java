package dev.primacy.cli.config;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.logging.LogSettings;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.tls.CertificateRole;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the configuration file of a host, for its manager or for its agents. */
public final class HostConfiguration {

  /** The file that is used without {@code --config}. */
  public static final Path DEFAULT_FILE = Path.of("/etc/primacy/primacy.yaml");

  private HostConfiguration() {}

  /** The result of reading: valid settings, or all problems and no settings. */
  public sealed interface Result<T> {

    record Good<T>(T settings) implements Result<T> {}

    record Bad<T>(List<ConfigurationProblem> problems) implements Result<T> {}
  }

  /** Reads the file for the manager of this host. */
  public static Result<ManagerSettings> readManagerSettings(
      Path file, Map<String, String> environment) {
    ConfigurationProblems findings = new ConfigurationProblems();
    Optional<HostSections> host = read(file, environment, CertificateRole.MANAGER, findings);
    return toResult(host.flatMap(HostSections::manager), findings);
  }

  /** Reads the file for all agents of this host. */
  public static Result<List<AgentSettings>> readAgentSettings(
      Path file, Map<String, String> environment) {
    ConfigurationProblems findings = new ConfigurationProblems();
    Optional<HostSections> host = read(file, environment, CertificateRole.AGENT, findings);
    return toResult(host.map(HostSections::agents), findings);
  }

  /**
   * Reads the agents' settings without running {@code postgres}. This is for a process with
   * capabilities, which a program in {@code bin_dir} would inherit.
   */
  public static Result<List<AgentSettings>> readAgentSettingsWithoutPrograms(
      Path file, Map<String, String> environment) {
    ConfigurationProblems findings = new ConfigurationProblems();
    var reading = new Section.ParseContext(findings, new EnvironmentOverrides(environment), false);
    return toResult(read(file, CertificateRole.AGENT, reading).map(HostSections::agents), findings);
  }

  /**
   * Reads only the section {@code log}. An adapter's host may have no file, and then only the
   * variables count.
   */
  public static Result<LogSettings> readLogSettings(Path file, Map<String, String> environment) {
    ConfigurationProblems findings = new ConfigurationProblems();
    Section.ParseContext reading =
        new Section.ParseContext(findings, new EnvironmentOverrides(environment));
    Section top =
        Yaml.readFile(file, new ConfigurationProblems())
            .map(root -> Section.of(root, reading))
            .orElseGet(() ->
                new Section("", new ConfigurationProblem.Place(file.toString(), 0, 0), reading));
    return toResult(Optional.of(HostSections.readLogSettings(top)), findings);
  }

  /** Returns the mistakes in the file. Opens no certificate and no password file. */
  public static List<ConfigurationProblem> findProblems(
      Path file, Map<String, String> environment) {
    ConfigurationProblems findings = new ConfigurationProblems();
    var _ = read(file, environment, CertificateRole.OPERATOR, findings);
    return findings.sorted();
  }

  /** The same for a file that is not written yet. */
  public static List<ConfigurationProblem> findProblemsInText(String text) {
    ConfigurationProblems findings = new ConfigurationProblems();
    Section.ParseContext reading =
        new Section.ParseContext(findings, new EnvironmentOverrides(Map.of()));
    var _ =
        Yaml.parseFile("", text, findings)
            .map(root -> HostSections.read(root, CertificateRole.OPERATOR, reading));
    return findings.sorted();
  }

  static <T> Result<T> toResult(Optional<T> settings, ConfigurationProblems findings) {
    return findings.isEmpty() && settings.isPresent()
        ? new Result.Good<>(settings.get())
        : new Result.Bad<>(findings.sorted());
  }

  private static Optional<HostSections> read(
      Path file,
      Map<String, String> environment,
      CertificateRole role,
      ConfigurationProblems findings) {
    return read(
        file, role, new Section.ParseContext(findings, new EnvironmentOverrides(environment)));
  }

  private static Optional<HostSections> read(
      Path file, CertificateRole role, Section.ParseContext reading) {
    return Yaml.readFile(file, reading.findings())
        .map(root -> HostSections.read(root, role, reading));
  }
}
