package dev.primacy.cli.config;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.logging.LogSettings;
import dev.primacy.core.id.Address;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All sections of one host's configuration file. Managers and agents both check every section. So a
 * mistake in one section is found no matter which process starts first.
 */
record HostSections(List<ManagerSettings> managers, List<AgentSettings> agents) {

  private static final SettingType<String> ACCEPTED = SettingType.oneOf("accepted");

  /**
   * @param role who reads the configuration: a manager, an agent or an operator. Files that only
   *     another role may open are not checked
   */
  static HostSections read(SourceValue root, CertificateRole role, Section.ParseContext reading) {
    Section top = Section.of(root, reading);
    ConfigurationProblems findings = reading.findings();
    Network network = new Network(top, role);
    List<ManagerSettings> managers =
        top.findSection("manager").map(s -> ManagerSection.read(s, network)).stream()
            .flatMap(Optional::stream)
            .toList();
    List<AgentSettings> agents = new ArrayList<>();
    for (Section section : listAgentSections(top)) {
      agents.add(new AgentSection(section, network, role, findings).read());
    }
    var _ = readLogSettings(top);
    requireSectionOf(role, top, findings);
    UniquenessCheck.check(managers, agents, top.place(), findings);
    top.reportUnknownKeys();
    reading.environment().reportUnknown(findings);
    List<String> zones = agents.stream().map(agent -> agent.settings().zone()).distinct().toList();
    String zone = zones.size() == 1 ? zones.getFirst() : "";
    return new HostSections(managers.stream().map(m -> m.withDefaultZone(zone)).toList(), agents);
  }

  static LogSettings readLogSettings(Section top) {
    Section log = top.requireSection("log");
    String level = log.readOptional("level", SettingType.LOG_LEVEL, "info");
    String format = log.readOptional("format", SettingType.oneOf("text", "json"), "text");
    log.reportUnknownKeys();
    return new LogSettings(level, format.equals("json"));
  }

  Optional<ManagerSettings> manager() {
    return managers.stream().findFirst();
  }

  private static List<Section> listAgentSections(Section top) {
    List<Section> sections = new ArrayList<>();
    top.findSection("agent").ifPresent(sections::add);
    List<Section> several = top.listSections("agents");
    if (!sections.isEmpty() && !several.isEmpty()) {
      top.reportProblem("agents", "is used together with agent:", "keep one of the two");
    }
    sections.addAll(several);
    return sections;
  }

  private static void requireSectionOf(
      CertificateRole role, Section top, ConfigurationProblems findings) {
    boolean hasAgent = top.has("agent") || top.has("agents");
    if (role == CertificateRole.MANAGER && !top.has("manager")) {
      top.reportProblem("manager", "is missing", "add this section to run one on this host");
    }
    if (role == CertificateRole.AGENT && !hasAgent) {
      top.reportProblem("agent", "is missing", "add this section to run one on this host");
    }
    if (role == CertificateRole.OPERATOR && !top.has("manager") && !hasAgent) {
      findings.add(top.place(), "", "describes no process", "add a section manager or agent");
    }
  }

  /**
   * Opens the certificates, and checks the addresses to bind. Without TLS, other hosts may reach an
   * address only if the file accepts this.
   */
  static final class Network {

    private static final Logger LOGGER = LoggerFactory.getLogger("dev.primacy.tls");

    private final boolean accepted;
    private final Optional<Path> tls;
    private final Section top;
    private final CertificateRole reader;

    private Network(Section top, CertificateRole reader) {
      this.reader = reader;
      this.top = top;
      this.tls = top.readIfPresent("tls", SettingType.PATH);
      this.accepted = top.has("insecure_network") && readAccepted(top);
      if (accepted && tls.isPresent()) {
        top.reportProblem(
            "insecure_network",
            "contradicts tls, which secures the network",
            "remove one of the two");
      }
    }

    /**
     * Opens the certificate of a process; empty without TLS, or if only the other process may read
     * it.
     */
    Optional<TlsFiles> openCertificate(CertificateHolder holder) {
      if (tls.isEmpty() || holder.role() != reader) {
        return Optional.empty();
      }
      try {
        return Optional.of(TlsFiles.open(tls.get(), holder, LOGGER::warn));
      } catch (IOException e) {
        top.reportProblem("tls", String.valueOf(e.getMessage()), "see docs/guides/security.md");
        return Optional.empty();
      }
    }

    Optional<Path> certificateFile(CertificateHolder holder) {
      return tls.map(directory -> directory.resolve(holder.fileName()));
    }

    private static boolean readAccepted(Section top) {
      top.readRequired("insecure_network", ACCEPTED);
      return true; // any other value has already been reported
    }

    void requireBindable(Address address, Section section, String key) {
      if (!accepted && tls.isEmpty() && !address.isLoopback()) {
        section.reportProblem(
            key,
            address + " can be reached from other hosts, but there is no TLS",
            "name a directory with certificates at the top of the file (tls: /etc/primacy/tls), or"
                + " bind to 127.0.0.1");
      }
    }
  }
}
