package dev.primacy.cli.config;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.config.HealthAddress;
import dev.primacy.agent.config.RoleChangeCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.PromotionPriority;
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
record AgentSection(
    Section section,
    HostSections.Network network,
    CertificateRole role,
    ConfigurationProblems findings) {

  private static final Address DEFAULT_HTTP = new Address("127.0.0.1", 8008);
  private static final SettingType<Duration> TIMEOUT =
      new SettingType<>(
          "write a duration above 0, such as 30s or 2min",
          RoleChangeCommand.DEFAULT_TIMEOUT,
          text -> Units.parseTime(text).filter(Duration::isPositive));

  private static final SettingType<Duration> WATCHDOG_TIMEOUT =
      new SettingType<>(
          "write a duration from 5s to 10min",
          WatchdogSettings.DEFAULT_TIMEOUT,
          text -> Units.parseTime(text).filter(t -> t.toSeconds() >= 5 && t.toSeconds() <= 600));

  AgentSettings read() {
    ClusterId cluster = new ClusterId(section.readRequired("cluster", SettingType.NAME));
    NodeId node = new NodeId(section.readRequired("node", SettingType.NAME));
    List<Address> managers = section.readList("managers", SettingType.ADDRESS);
    if (managers.isEmpty()) {
      section.reportProblem("managers", "is missing", "list the gRPC address of every manager");
    }
    Path stateDir = section.readRequired("state_dir", SettingType.PATH);
    Address http = section.readOptional("http", SettingType.ADDRESS, DEFAULT_HTTP);
    network.requireBindable(http, section, "http");
    Optional<HealthAddress> health = readHealthAddress();
    CertificateHolder holder = new CertificateHolder(CertificateRole.AGENT, cluster + "/" + node);
    PostgresSection.Server server =
        new PostgresSection(section.requireSection("postgres"), role, findings)
            .read(stateDir, network.certificateFile(holder));
    Path dataDir = server.config().dataDir();
    checkDirectoriesApart("state_dir", stateDir, dataDir);
    Optional<Path> scratchDir = section.readIfPresent("scratch_dir", SettingType.PATH);
    scratchDir.ifPresent(directory -> checkDirectoriesApart("scratch_dir", directory, dataDir));
    NodeSettings settings = readNodeSettings(server);
    Optional<RoleChangeCommand> onRoleChange =
        section.findSection("on_role_change").map(AgentSection::readRoleChangeCommand);
    Optional<WatchdogSettings> watchdog =
        section.findSection("watchdog").map(AgentSection::readWatchdog);
    section.reportUnknownKeys();
    Optional<TlsFiles> tls = network.openCertificate(holder);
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
        Path.of(section.place().source())
            .toAbsolutePath()
            .resolveSibling("check-backups." + cluster),
        watchdog);
  }

  private Optional<HealthAddress> readHealthAddress() {
    Optional<PostgresTls.KeyFiles> tls =
        section.findSection("health_tls").map(AgentSection::readKeyFiles);
    return section.has("health") || tls.isPresent()
        ? Optional.of(new HealthAddress(section.readRequired("health", SettingType.ADDRESS), tls))
        : Optional.empty();
  }

  private static PostgresTls.KeyFiles readKeyFiles(Section given) {
    PostgresTls.KeyFiles files =
        new PostgresTls.KeyFiles(
            given.readRequired("cert_file", SettingType.PATH),
            given.readRequired("key_file", SettingType.PATH));
    given.reportUnknownKeys();
    return files;
  }

  private static WatchdogSettings readWatchdog(Section given) {
    WatchdogSettings watchdog =
        new WatchdogSettings(
            given.readRequired("device", SettingType.PATH),
            given.readOptional("timeout", WATCHDOG_TIMEOUT, WatchdogSettings.DEFAULT_TIMEOUT),
            given.readOptional("optional", SettingType.FLAG, false));
    given.reportUnknownKeys();
    return watchdog;
  }

  private static RoleChangeCommand readRoleChangeCommand(Section given) {
    RoleChangeCommand command =
        new RoleChangeCommand(
            given.readRequired("command", SettingType.TEXT),
            given.readOptional("timeout", TIMEOUT, RoleChangeCommand.DEFAULT_TIMEOUT));
    given.reportUnknownKeys();
    return command;
  }

  /**
   * Reports a directory inside the data directory. A clone replaces the whole data directory, but
   * the agent's own state must survive a clone.
   */
  private void checkDirectoriesApart(String key, Path directory, Path dataDir) {
    if (!directory.equals(SettingType.PATH.placeholder()) && directory.startsWith(dataDir)) {
      section.reportProblem(
          key,
          "is inside the data directory, which a clone replaces",
          "choose a directory outside " + dataDir);
    }
  }

  private NodeSettings readNodeSettings(PostgresSection.Server server) {
    Optional<Section> tags = section.findSection("tags");
    NodeSettings settings =
        new NodeSettings(
            server.address().toString(),
            server.replicationAddress().toString(),
            readFlag(tags, "acknowledge"),
            readFlag(tags, "reads"),
            tags.flatMap(t -> t.readIfPresent("upstream", SettingType.NAME)).map(NodeId::new),
            tags.map(t -> t.readOptional("clone_source", SettingType.FLAG, false)).orElse(false),
            tags.map(t ->
                    t.readOptional("promotion", SettingType.PROMOTION, PromotionPriority.NEUTRAL))
                .orElse(PromotionPriority.NEUTRAL),
            tags.map(t -> t.readOptional("zone", SettingType.NAME, "")).orElse(""));
    tags.ifPresent(Section::reportUnknownKeys);
    return settings;
  }

  private static boolean readFlag(Optional<Section> tags, String name) {
    return tags.map(t -> t.readOptional(name, SettingType.FLAG, true)).orElse(true);
  }
}
