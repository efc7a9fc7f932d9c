package dev.primacy.cli.config;

import dev.primacy.agent.AgentSettings;
import dev.primacy.agent.health.HealthAddress;
import dev.primacy.agent.role.RoleChangeCommand;
import dev.primacy.core.cluster.NodeSettings;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.units.Units;
import dev.primacy.fencing.WatchdogSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads an agent's settings from a host's configuration file: from its {@code agent} section, or
 * from one entry of its {@code agents} list.
 */
final class AgentSection {

  private static final Address DEFAULT_HTTP = new Address("127.0.0.1", 8008);
  private static final SettingType<Duration> TIMEOUT =
      new SettingType<>(
          "write a time above 0, such as 30s or 2min",
          RoleChangeCommand.DEFAULT_TIMEOUT,
          text -> Units.parseTime(text).filter(Duration::isPositive));

  private static final SettingType<Duration> WATCHDOG_TIMEOUT =
      new SettingType<>(
          "write a time from 5s to 10min",
          WatchdogSettings.DEFAULT_TIMEOUT,
          text -> Units.parseTime(text).filter(t -> t.toSeconds() >= 5 && t.toSeconds() <= 600));

  private final Section section;
  private final HostSections.Network network;
  private final CertificateRole role;
  private final ConfigurationProblems findings;

  AgentSection(
      Section section,
      HostSections.Network network,
      CertificateRole role,
      ConfigurationProblems findings) {
    this.section = section;
    this.network = network;
    this.role = role;
    this.findings = findings;
  }

  AgentSettings read() {
    ClusterId cluster = new ClusterId(section.required("cluster", SettingType.NAME));
    NodeId node = new NodeId(section.required("node", SettingType.NAME));
    List<Address> managers = section.list("managers", SettingType.ADDRESS);
    if (managers.isEmpty()) {
      findings.add(
          section.place("managers"),
          section.key("managers"),
          "is missing",
          "list the gRPC address of every manager");
    }
    Path stateDir = section.required("state_dir", SettingType.PATH);
    Address http = section.optional("http", SettingType.ADDRESS, DEFAULT_HTTP);
    network.requireBindable(http, section.place("http"), section.key("http"));
    Optional<HealthAddress> health = health();
    CertificateHolder holder = new CertificateHolder(CertificateRole.AGENT, cluster + "/" + node);
    PostgresSection.Server server =
        new PostgresSection(section.requiredSection("postgres"), role, findings)
            .read(stateDir, network.file(holder));
    Path dataDir = server.config().dataDir();
    checkApart("state_dir", stateDir, dataDir);
    Optional<Path> scratchDir =
        section.has("scratch_dir")
            ? Optional.of(section.required("scratch_dir", SettingType.PATH))
            : Optional.empty();
    scratchDir.ifPresent(directory -> checkApart("scratch_dir", directory, dataDir));
    NodeSettings settings = settings(server);
    Optional<RoleChangeCommand> onRoleChange =
        section.section("on_role_change").map(AgentSection::onRoleChange);
    Optional<WatchdogSettings> watchdog = section.section("watchdog").map(AgentSection::watchdog);
    section.reportUnknown();
    Optional<TlsFiles> tls = network.certificate(holder);
    return new AgentSettings(
        cluster,
        node,
        managers,
        http,
        health,
        server.config(),
        settings,
        tls,
        onRoleChange,
        scratchDir,
        watchdog);
  }

  private Optional<HealthAddress> health() {
    Optional<PostgresTls.KeyFiles> tls = section.section("health_tls").map(AgentSection::keyFiles);
    return section.has("health") || tls.isPresent()
        ? Optional.of(new HealthAddress(section.required("health", SettingType.ADDRESS), tls))
        : Optional.empty();
  }

  private static PostgresTls.KeyFiles keyFiles(Section given) {
    PostgresTls.KeyFiles files =
        new PostgresTls.KeyFiles(
            given.required("cert_file", SettingType.PATH),
            given.required("key_file", SettingType.PATH));
    given.reportUnknown();
    return files;
  }

  private static WatchdogSettings watchdog(Section given) {
    WatchdogSettings watchdog =
        new WatchdogSettings(
            given.required("device", SettingType.PATH),
            given.optional("timeout", WATCHDOG_TIMEOUT, WatchdogSettings.DEFAULT_TIMEOUT),
            given.optional("optional", SettingType.FLAG, false));
    given.reportUnknown();
    return watchdog;
  }

  private static RoleChangeCommand onRoleChange(Section given) {
    RoleChangeCommand command =
        new RoleChangeCommand(
            given.required("command", SettingType.TEXT),
            given.optional("timeout", TIMEOUT, RoleChangeCommand.DEFAULT_TIMEOUT));
    given.reportUnknown();
    return command;
  }

  /** A clone replaces the whole data directory, but the agent's promises must survive that. */
  private void checkApart(String key, Path directory, Path dataDir) {
    if (!directory.equals(SettingType.PATH.placeholder()) && directory.startsWith(dataDir)) {
      findings.add(
          section.place(key),
          section.key(key),
          "is inside the data directory, which a clone replaces",
          "choose a directory outside " + dataDir);
    }
  }

  private NodeSettings settings(PostgresSection.Server server) {
    Optional<Section> tags = section.section("tags");
    NodeSettings settings =
        new NodeSettings(
            server.address().toString(),
            server.replicationAddress().toString(),
            flag(tags, "acknowledge"),
            flag(tags, "reads"),
            tags.filter(t -> t.has("upstream"))
                .map(t -> t.required("upstream", SettingType.NAME))
                .map(NodeId::new),
            tags.map(t -> t.optional("clone_source", SettingType.FLAG, false)).orElse(false),
            tags.map(t -> t.optional("promotion", SettingType.PROMOTION, PromotionPriority.NEUTRAL))
                .orElse(PromotionPriority.NEUTRAL),
            tags.map(t -> t.optional("zone", SettingType.NAME, "")).orElse(""));
    tags.ifPresent(Section::reportUnknown);
    return settings;
  }

  private static boolean flag(Optional<Section> tags, String name) {
    return tags.map(t -> t.optional(name, SettingType.FLAG, true)).orElse(true);
  }
}
