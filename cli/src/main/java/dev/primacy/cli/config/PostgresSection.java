package dev.primacy.cli.config;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.ClientRule;
import dev.primacy.core.id.Address;
import dev.primacy.os.linux.RootPaths;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.LocalServerSettings.Admin;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.tls.CertificateRole;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads the settings of an agent's PostgreSQL server from the {@code postgres} subsection of the
 * agent's configuration.
 */
record PostgresSection(Section section, CertificateRole role, ConfigurationProblems findings) {

  private static final Path DEFAULT_SOCKET = Path.of("/var/run/postgresql");
  private static final int MAX_SOCKET_PATH_LENGTH = 107;
  private static final List<String> ANYWHERE = List.of("0.0.0.0", "::");

  /**
   * What the section says.
   *
   * @param address what clients are told
   * @param replicationAddress what the other nodes stream from
   */
  record Server(LocalServerSettings config, Address address, Address replicationAddress) {}

  Server read(Path stateDir, Optional<Path> agentCertificate) {
    Path dataDir = section.readRequired("data_dir", SettingType.PATH);
    ListenAddresses bound = ListenAddresses.read(section);
    Address listen = bound.main();
    Address address = section.readOptional("address", SettingType.ADDRESS, listen);
    checkReachable(address);
    section.readOptional("start", SettingType.oneOf("direct"), "direct");
    Address replicationAddress =
        section.readOptional("replication_address", SettingType.ADDRESS, address);
    Path binDir = section.readRequired("bin_dir", SettingType.PATH);
    boolean runsPostgres = checkBinDir(binDir) && section.mayRunPrograms();
    Optional<ParametersSection> parameters =
        section.findSection("parameters").map(s -> ParametersSection.read(s, findings));
    LocalServerSettings config =
        new LocalServerSettings(
            binDir,
            dataDir,
            section.readIfPresent("wal_dir", SettingType.PATH),
            section.readOptional(
                "config_file", SettingType.PATH, dataDir.resolve("postgresql.conf")),
            section.readOptional("hba_file", SettingType.PATH, dataDir.resolve("pg_hba.conf")),
            stateDir,
            listen,
            bound.otherHosts(),
            PostgresTlsSection.read(
                section.requireSection("tls"), agentCertificate, replicationAddress),
            readAdmin(listen),
            readReplicationLogin(),
            parameters.map(ParametersSection::values).orElseGet(TreeMap::new),
            readHbaRules(),
            readIdentLines(),
            List.of(),
            ClusterConfiguration.DEFAULT,
            LocalServerSettings.Times.DEFAULT);
    // Only check-config checks the version. An agent must start even with an untested version,
    // because its server may be running.
    Optional<TestedVersions.Untested> untested =
        role == CertificateRole.OPERATOR
            ? TestedVersions.checkHost(dataDir, binDir)
            : Optional.empty();
    untested.ifPresent(found -> section.reportProblem("bin_dir", found.cause(), found.remedy()));
    if (role == CertificateRole.OPERATOR && !dataDir.equals(SettingType.PATH.placeholder())) {
      for (String line : ConfigurationFiles.findOtherDataDirectories(config)) {
        section.reportProblem("data_dir", line, "or correct data_dir");
      }
    }
    parameters.ifPresent(read -> read.check(config, runsPostgres && untested.isEmpty()));
    section.reportUnknownKeys();
    return new Server(config, address, replicationAddress);
  }

  /** Returns whether this process can and may run the program {@code postgres}. */
  private boolean checkBinDir(Path binDir) {
    if (role == CertificateRole.MANAGER || binDir.equals(SettingType.PATH.placeholder())) {
      return false;
    }
    Path program = binDir.resolve("postgres");
    if (!program.toFile().canExecute()) {
      section.reportProblem(
          "bin_dir",
          "contains no program `postgres` that this user may run",
          "install PostgreSQL, or write the directory of its binaries");
      return false;
    }
    Optional<String> danger = RootPaths.explainIfUnsafeToRun(program);
    danger.ifPresent(
        why -> section.reportProblem("bin_dir", why, "run this command as the user postgres"));
    return danger.isEmpty();
  }

  private void checkReachable(Address address) {
    if (ANYWHERE.contains(address.host())) {
      findings.add(
          section.locate("listen"),
          section.qualifyKey("address"),
          "is missing, and clients cannot connect to " + address,
          "write the host:port at which clients reach this server");
    }
  }

  private Admin readAdmin(Address listen) {
    String user = "postgres";
    Path socket = DEFAULT_SOCKET;
    Section admin = section.findSection("admin").orElse(null);
    if (admin != null) {
      socket = admin.readOptional("socket", SettingType.PATH, socket);
      user = admin.readOptional("user", SettingType.TEXT, user);
      checkLength(admin, socket.resolve(".s.PGSQL." + listen.port()));
      admin.reportUnknownKeys();
    }
    return new Admin(socket, user, "postgres");
  }

  private void checkLength(Section admin, Path socket) {
    if (socket.toString().getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_LENGTH) {
      admin.reportProblem(
          "socket",
          "makes the socket's path longer than the allowed %d bytes"
              .formatted(MAX_SOCKET_PATH_LENGTH),
          "choose a shorter directory");
    }
  }

  private LocalServerSettings.Login readReplicationLogin() {
    boolean isUsed = role == CertificateRole.AGENT;
    return LoginSection.read(section, "replication", "primacy_replication", isUsed);
  }

  private List<String> readIdentLines() {
    List<String> lines =
        section.has("ident") ? section.readList("ident", SettingType.TEXT) : List.of();
    for (String line : lines) {
      if (ClientRule.of(line).words().size() < 3) {
        section.reportProblem(
            "ident",
            "'%s' is too short for pg_ident.conf".formatted(line),
            "write: MAP SYSTEM-USER DATABASE-USER");
      }
    }
    return lines;
  }

  private List<String> readHbaRules() {
    if (!section.has("hba")) {
      return LocalServerSettings.DEFAULT_HBA;
    }
    List<String> rules = section.readList("hba", SettingType.TEXT);
    for (String rule : rules) {
      ClientRule.of(rule)
          .findMistake()
          .ifPresent(mistake ->
              section.reportProblem(
                  "hba", "'%s' %s".formatted(rule, mistake.what()), mistake.fix()));
    }
    return rules;
  }
}
