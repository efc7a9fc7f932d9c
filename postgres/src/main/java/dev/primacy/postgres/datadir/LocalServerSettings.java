package dev.primacy.postgres.datadir;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.id.Address;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The {@code agent.postgres} section of a host's configuration: the PostgreSQL server's directories
 * and address, its roles, and the time limits of operations on it.
 *
 * @param walDir directory on a disk of its own for WAL; empty if WAL is in the data directory
 * @param configFile {@code postgresql.conf}; on Debian it is outside the data directory
 * @param hbaFile {@code pg_hba.conf}; on Debian it is outside the data directory
 * @param stateDir the agent's own directory, with its state file, libpq's password file and the
 *     server's start log
 * @param listen the address that the server binds to
 * @param alsoListen more hosts that it binds to, with the same port
 * @param roles roles that a new cluster gets beside Primacy's own
 * @param cluster the cluster's configuration; version 0 if the agent does not know it
 */
public record LocalServerSettings(
    Path binDir,
    Path dataDir,
    Optional<Path> walDir,
    Path configFile,
    Path hbaFile,
    Path stateDir,
    Address listen,
    List<String> alsoListen,
    PostgresTls tls,
    Admin admin,
    Login replication,
    Map<String, String> parameters,
    List<String> hba,
    List<String> ident,
    List<Role> roles,
    ClusterConfiguration cluster,
    Times times) {

  public LocalServerSettings {
    parameters = Collections.unmodifiableMap(new TreeMap<>(parameters));
    hba = List.copyOf(hba);
    ident = List.copyOf(ident);
    roles = List.copyOf(roles);
    alsoListen = List.copyOf(alsoListen);
  }

  /**
   * The client rules if neither the host nor the cluster names any. The comment tells them from an
   * operator's line. {@code DefaultClientRule} decides whether the file says {@code hostssl}.
   */
  public static final List<String> DEFAULT_HBA =
      List.of("host all all samenet scram-sha-256 # as long as no hba is configured");

  /** The comment among the client rules after which they depend on the role. */
  public static final String ROLE_MARK =
      "# The rules from here to the END mark change with this server's role";

  private static final int FIRST_WITH_REQUIRE_AUTH = 16;

  /** The superuser's login: peer authentication on the socket in {@code socketDir}. */
  public record Admin(Path socketDir, String user, String database) {}

  /** A role that connects over the network. */
  public record Login(String user, Path passwordFile) {}

  /**
   * A role that a new cluster gets for its users.
   *
   * @param attributes role attributes, in the syntax of {@code CREATE ROLE}
   * @param database a database to create for this role, which owns it
   */
  public record Role(
      String name, Path passwordFile, String attributes, Optional<String> database) {}

  /**
   * Time limits of operations on the server.
   *
   * @param observation one reading of the server's state
   * @param effect one attempt of an effect that has no limit of its own in this record
   * @param busyTimeout a wait for a living server that does not keep the agent from reporting
   * @param copy copying all data from another node
   * @param immediate an immediate stop, before the processes are killed one by one
   */
  public record Times(
      Duration observation,
      Duration effect,
      Duration immediate,
      Duration busyTimeout,
      Duration bootstrap,
      Duration copy) {
    public static final Times DEFAULT =
        new Times(
            Duration.ofMillis(500),
            Duration.ofSeconds(2),
            Duration.ofMillis(800),
            Policy.Times.DEFAULT.busyTimeout(),
            Duration.ofMinutes(2),
            Duration.ofDays(30));

    /**
     * Returns how long one method of rebuilding the node may make no progress, if another method is
     * left to try.
     */
    public Duration stallTimeout() {
      return busyTimeout.multipliedBy(10);
    }
  }

  /**
   * Returns these settings with other parameters and client rules. A running agent can apply both
   * without a restart.
   */
  public LocalServerSettings with(Map<String, String> changedParameters, List<String> changedHba) {
    return with(changedParameters, changedHba, ident, cluster, tls);
  }

  /**
   * Returns these settings with the parameters, client rules, user maps and TLS of {@code changed}.
   */
  public LocalServerSettings withReloadable(LocalServerSettings changed) {
    return with(changed.parameters, changed.hba, changed.ident, cluster, changed.tls);
  }

  /** Adds a cluster's configuration, for a caller that reads nothing that depends on the role. */
  public LocalServerSettings withClusterConfiguration(ClusterConfiguration configuration) {
    return withClusterConfiguration(configuration, ServerRole.STANDBY);
  }

  /** Adds a cluster's configuration. This host's parameters win, and its lines come first. */
  public LocalServerSettings withClusterConfiguration(
      ClusterConfiguration configuration, ServerRole role) {
    PostgresConfiguration common = configuration.postgres().resolveFor(role);
    Map<String, String> all = new TreeMap<>(common.parameters());
    all.putAll(parameters);
    boolean dropsDefault =
        hba.equals(DEFAULT_HBA) && (!common.hba().isEmpty() || configuration.version() == 0);
    List<String> rules = new ArrayList<>(dropsDefault ? List.of() : hba);
    if (!configuration.postgres().byRole().listRules().isEmpty()) {
      rules.add(ROLE_MARK);
    }
    rules.addAll(common.hba());
    return with(
        all,
        rules,
        Stream.concat(ident.stream(), common.ident().stream()).toList(),
        configuration,
        tls);
  }

  /** Without the cluster's configuration, the server's files must stay as they are. */
  public boolean hasClusterConfiguration() {
    return cluster.version() > 0;
  }

  private LocalServerSettings with(
      Map<String, String> changedParameters,
      List<String> changedHba,
      List<String> changedIdent,
      ClusterConfiguration changedCluster,
      PostgresTls changedTls) {
    return new LocalServerSettings(
        binDir,
        dataDir,
        walDir,
        configFile,
        hbaFile,
        stateDir,
        listen,
        alsoListen,
        changedTls,
        admin,
        replication,
        changedParameters,
        changedHba,
        changedIdent,
        roles,
        changedCluster,
        times);
  }

  /**
   * Returns whether {@code postgresql.conf} is in the data directory. A new data directory then
   * brings its own.
   */
  public boolean isConfigFileInDataDir() {
    return configFile.startsWith(dataDir);
  }

  public boolean isHbaFileInDataDir() {
    return hbaFile.startsWith(dataDir);
  }

  public LocalServerSettings withTls(PostgresTls changed) {
    return with(parameters, hba, ident, cluster, changed);
  }

  public TlsDirectory tlsDirectory() {
    return new TlsDirectory(AgentFile.TLS.pathIn(stateDir));
  }

  public SourceSettings source() {
    return cluster.postgres().source();
  }

  /** Whether that server belongs to the other site. */
  public boolean isOfSource(Address server) {
    return source().hosts().contains(server.toString());
  }

  /**
   * Returns libpq's options for that server. No commit waits for the other site, so its servers get
   * none of the exceptions for TLS that nodes get. The options insist on SCRAM: otherwise an
   * impostor at that address could ask for the password in clear text, or for none.
   */
  public SortedMap<String, String> buildLibpqOptions(Address server) throws IOException {
    TlsDirectory directory = tlsDirectory();
    SortedMap<String, String> options =
        isOfSource(server) && directory.verifiesSource()
            ? directory.buildVerifyingOptions()
            : directory.buildLibpqOptions(server);
    if (readMajorVersion() >= FIRST_WITH_REQUIRE_AUTH) {
      options.put("require_auth", "scram-sha-256");
    } else if (TlsDirectory.VERIFY.equals(options.get("sslmode"))) {
      // Only SCRAM supports channel binding, so this option enforces SCRAM.
      options.put("channel_binding", "require");
    }
    return options;
  }

  /** Returns the major version of the data, or of the binaries if this node has no usable data. */
  public int readMajorVersion() throws IOException {
    try {
      return directory().readMajorVersion();
    } catch (NoSuchFileException | NumberFormatException e) {
      return InstalledVersion.readMajor(this);
    }
  }

  public List<String> listenHosts() {
    return Stream.concat(Stream.of(listen.host()), alsoListen.stream()).toList();
  }

  public Path binaryPath(String name) {
    return binDir.resolve(name);
  }

  public Path socketPath() {
    return admin.socketDir().resolve(".s.PGSQL." + listen.port());
  }

  /**
   * Returns the path of libpq's password file, which is made from {@link #replication}. It keeps
   * the password out of {@code primary_conninfo}.
   */
  public Path passFile() {
    return AgentFile.PASSWORD.pathIn(stateDir);
  }

  /** An operator creates this file to let the next clone delete the old data before it copies. */
  public Path deleteOldDataSignalFile() {
    return AgentFile.DELETE_OLD_DATA.pathIn(stateDir);
  }

  public Path volumeMarkerFile() {
    return AgentFile.MOUNT_POINTS.pathIn(stateDir);
  }

  public Path serverLog() {
    return AgentFile.SERVER_LOG.pathIn(stateDir);
  }

  public DataDirectory directory() {
    return new DataDirectory(dataDir);
  }
}
