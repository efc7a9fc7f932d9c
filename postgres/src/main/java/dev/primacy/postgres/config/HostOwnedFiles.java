package dev.primacy.postgres.config;

import static java.util.stream.Collectors.joining;

import dev.primacy.api.TcpLimits;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.config.SettingsByRole;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.OperatorText;
import dev.primacy.postgres.datadir.AdoptionMarkerFile;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.DurabilityFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Writes the configuration files that belong to this host, not to the cluster. A copy of another
 * node's data directory contains that node's files, so they are replaced before any start.
 */
public final class HostOwnedFiles {

  public static final String LISTEN = "listen_addresses";
  public static final String SOCKETS = "unix_socket_directories";
  private static final String MAIN_CONF = "postgresql.conf";
  private static final String INCLUDE = "include_if_exists = ";
  private static final String HEAD =
      "# Written by Primacy from the cluster's configuration and this host's file.\n";

  private final LocalServerSettings config;

  private final Supplier<Optional<AdoptionMarkerFile>> adoption;
  private final Map<String, String> carried;

  public HostOwnedFiles(LocalServerSettings config) {
    this(config, () -> AdoptionMarkerFile.read(config.dataDir()), Map.of());
  }

  private HostOwnedFiles(
      LocalServerSettings config,
      Supplier<Optional<AdoptionMarkerFile>> adoption,
      Map<String, String> carried) {
    this.config = config;
    this.adoption = adoption;
    this.carried = carried;
  }

  /**
   * Returns the files as they will be after an adoption.
   *
   * @param carried settings of the running server that {@code postgresql.conf} gets
   */
  public static HostOwnedFiles previewAfterAdoption(
      LocalServerSettings config, AdoptionMarkerFile marker, Map<String, String> carried) {
    return new HostOwnedFiles(config, () -> Optional.of(marker), carried);
  }

  /** Adds {@code primacy.conf} to the files of a server that somebody else has set up. */
  public void addOwnConf() throws IOException {
    writeOwnConf(config.dataDir());
    String ending = formatSettings(carried) + formatIncludeLine();
    String text = readText(config.configFile());
    boolean hasLinesOfRole = isWrittenByPatroni(text);
    DurableFiles.writeKeepingAttributes(
        config.configFile(),
        ensureIncludeLine(text)
            .lines()
            .map(line -> hasLinesOfRole ? commentOutIfOfRole(line) : line)
            .map(line -> line.equals(formatIncludeLine()) ? ending : line)
            .collect(joining("\n", "", "\n")));
  }

  /** Patroni writes the settings of the present role. They would stay in force in the other. */
  static boolean isWrittenByPatroni(String file) {
    return file.lines().anyMatch("# It will be overwritten by Patroni!"::equals);
  }

  private String commentOutIfOfRole(String line) {
    SettingsByRole byRole = config.cluster().postgres().byRole();
    Set<String> names = AutoConf.parse(line).settings().keySet();
    boolean isOfRole =
        Stream.of(ServerRole.values())
            .flatMap(role -> byRole.getParameters(role).keySet().stream())
            .anyMatch(names::contains);
    return isOfRole ? "# " + line + " # Primacy sets this by role" : line;
  }

  private ConfigurationFiles readOperatorFiles() {
    ConfigurationFiles files = new ConfigurationFiles(config, config.dataDir());
    files.assume(carried);
    return files;
  }

  private Optional<ServerTlsSettings> readTlsSettings() {
    return ServerTlsSettings.of(config, this::readOperatorFiles, adoption.get());
  }

  /**
   * Writes all files into {@code directory}, which may not have been moved to its final path yet.
   *
   * @param edited this host's files from before; without them, those in {@code directory} are kept
   */
  public void writeInto(Path directory, EditedFiles edited) throws IOException {
    Optional<AdoptionMarkerFile> adopted = AdoptionMarkerFile.read(directory);
    if (adopted.isPresent()) {
      new InheritedFiles(config).putMissing(directory, edited);
    }
    writeOwnConf(directory);
    Path copied = directory.resolve(MAIN_CONF);
    Path main = config.isConfigFileInDataDir() ? copied : config.configFile();
    String text = readFirstAvailable(edited.configFile(), List.of(main, copied));
    DurableFiles.writeKeepingAttributes(
        main, edited.configFile().isPresent() ? ensureIncludeLine(text) : appendIncludeLine(text));
    Path rules = config.isHbaFileInDataDir() ? directory.resolve("pg_hba.conf") : config.hbaFile();
    // A running server has accepted the rules in this host's own file. It checks changed ones
    // before they stay, and would not start with an unreadable one.
    String accepted =
        edited.hbaFile().isPresent()
            ? edited.hbaFile().get()
            : ClientRulesFile.insertOwnRules(
                buildClientRules(directory, rules, adopted.isPresent()),
                config.cluster().postgres().byRole().listRules(),
                DurableFiles.read(rules).orElse(""));
    DurableFiles.writeKeepingAttributes(rules, accepted);
    refreshPassFile();
  }

  /** Keeps the order of this host's own file. Lines below the include override it. */
  private String ensureIncludeLine(String text) {
    return text.lines().anyMatch(formatIncludeLine()::equals) ? text : appendIncludeLine(text);
  }

  /** Includes this host's settings at the end, so that they win over another node's file. */
  private String appendIncludeLine(String text) {
    String include = formatIncludeLine();
    String others = text.lines().filter(l -> !l.equals(include)).collect(joining("\n", "", "\n"));
    return others + include + "\n";
  }

  private static String readFirstAvailable(Optional<String> edited, List<Path> files)
      throws IOException {
    Optional<String> found = edited;
    for (Path file : files) {
      found = found.isPresent() ? found : DurableFiles.read(file);
    }
    return found.orElse("");
  }

  // The path is relative if both files are in the data directory. So the line stays valid when the
  // directory is moved to its final path.
  private String formatIncludeLine() {
    Path own = AgentFile.SETTINGS.pathIn(config);
    String target = config.isConfigFileInDataDir() ? AgentFile.SETTINGS.path() : own.toString();
    return INCLUDE + AutoConf.quote(target);
  }

  /**
   * Updates {@code primacy.conf} after a change of Primacy's configuration. Does not add it to a
   * data directory that Primacy did not create.
   *
   * @return whether a running server has to load its settings again
   */
  public boolean refresh() throws IOException {
    if (adoption.get().isPresent()) {
      new InheritedFiles(config).save(readOperatorFiles());
    }
    return config.hasClusterConfiguration()
        && Files.exists(ownConfFile())
        && writeOwnConf(config.dataDir());
  }

  /** Returns the path of the file with the settings of this host. */
  public Path ownConfFile() {
    return AgentFile.SETTINGS.pathIn(config);
  }

  /**
   * Updates the password file of libpq, which a WAL receiver reads each time it connects. Returns
   * whether the replication password in the host's own file has changed since the last update.
   */
  public boolean refreshPassFile() throws IOException {
    Files.createDirectories(config.stateDir());
    return DurableFiles.writeIfChanged(config.passFile(), formatPassFile());
  }

  /** Whether {@link #refreshPassFile} would write the file. */
  public boolean isPassFileOutdated() throws IOException {
    return !Optional.of(formatPassFile()).equals(DurableFiles.read(config.passFile()));
  }

  private String formatPassFile() throws IOException {
    LocalServerSettings.Login login = config.replication();
    return "*:*:*:%s:%s\n"
        .formatted(escapeField(login.user()), escapeField(readPassword(login.passwordFile())));
  }

  public static String readPassword(Path file) throws IOException {
    return OperatorText.read(file).strip();
  }

  private static String readText(Path file) throws IOException {
    return DurableFiles.read(file).orElseThrow(() -> new NoSuchFileException(file.toString()));
  }

  private static String escapeField(String text) {
    return text.replace("\\", "\\\\").replace(":", "\\:");
  }

  private boolean writeOwnConf(Path directory) throws IOException {
    SortedMap<String, String> settings = buildSettings();
    Optional<Long> forSlots = new SlotLimit(config).readMegabytes();
    // On a small disk, wal_keep_size is lowered to the limit for slots. The default would keep the
    // WAL of a slot that was dropped.
    forSlots
        .filter(limit -> limit < 1024 && !config.parameters().containsKey("wal_keep_size"))
        .ifPresent(limit -> settings.replace("wal_keep_size", "1GB", limit + "MB"));
    if (forSlots.isPresent() && !isLeftToOperator(SlotLimit.NAME)) {
      settings.putIfAbsent(SlotLimit.NAME, forSlots.get() + "MB");
    }
    String head = HEAD + readTlsSettings().map(ServerTlsSettings::formatRenewalComment).orElse("");
    return new ArchiveGuard(config, readOperatorFiles())
        .write(directory, head, settings, DurabilityFile.INCLUDE_LINE);
  }

  /** Returns the lines of a PostgreSQL configuration file with these settings. */
  static String formatSettings(Map<String, String> settings) {
    return settings.entrySet().stream()
        .map(s -> s.getKey() + " = " + AutoConf.quote(s.getValue()) + "\n")
        .collect(joining());
  }

  /** Returns all settings that this host's configuration file asks for. */
  public SortedMap<String, String> buildSettings() {
    SortedMap<String, String> settings = new TreeMap<>();
    // This WAL is kept for a rewind, and for the time until a node has its replication slots.
    settings.put("wal_keep_size", "1GB");
    settings.putAll(new InitdbOptions(config).computeWalSizes());
    // Without these TCP limits, the session of a lost client would stay for two hours.
    settings.putAll(TcpLimits.WATCHED.toServerSettings());
    settings.keySet().removeIf(this::isLeftToOperator);
    Optional<AdoptionMarkerFile> adopted = adoption.get();
    if (adopted.isEmpty()) {
      settings.put("password_encryption", "scram-sha-256");
      // Only new data get the connection reserve. On adopted data it would need a restart, and take
      // connections that applications count on.
      settings.putAll(new ConnectionReserve(config, readOperatorFiles()).buildDefault());
    } else if (!adopted.get().has(AdoptionMarkerFile.Fact.CHECKSUMS)) {
      settings.put("wal_log_hints", "on");
    }
    settings.putAll(config.parameters());
    settings.putAll(buildRequiredSettings());
    if (adopted.isPresent()) {
      ConfigurationFiles files = readOperatorFiles();
      files
          .findOperatorValue(LISTEN)
          .filter(this::hasOwnAddresses)
          .ifPresent(all -> settings.put(LISTEN, all));
      files
          .findOperatorValue(SOCKETS)
          .filter(files::hasOwnSocket)
          .ifPresent(all -> settings.put(SOCKETS, all));
    }
    readTlsSettings().ifPresent(tls -> settings.putAll(tls.buildSettings()));
    return settings;
  }

  /** Whether adopted data lack the connections that new data would reserve for a rewind. */
  boolean lacksConnectionReserve() {
    return adoption.get().isPresent()
        && new ConnectionReserve(config, readOperatorFiles())
            .buildDefault()
            .containsKey(ConnectionReserve.ROLE_SETTING);
  }

  /** Whether a default of Primacy's gives way to a line in the files of adopted data. */
  public boolean isLeftToOperator(String name) {
    return adoption.get().isPresent() && readOperatorFiles().findOperatorValue(name).isPresent();
  }

  private boolean hasOwnAddresses(String addresses) {
    List<String> all =
        List.of(addresses.replace("localhost", "localhost,127.0.0.1").split("[\\s,\"]+"));
    return all.contains("*")
        || config.listenHosts().stream()
            .allMatch(
                host -> all.contains(host) || all.contains(host.contains(":") ? "::" : "0.0.0.0"));
  }

  /** Returns the settings without which the agent or the other nodes could not reach the server. */
  public SortedMap<String, String> buildRequiredSettings() {
    SortedMap<String, String> settings = new TreeMap<>();
    settings.put(LISTEN, String.join(",", config.listenHosts()));
    settings.put("port", Integer.toString(config.listen().port()));
    settings.put(
        SOCKETS, config.parameters().getOrDefault(SOCKETS, config.admin().socketDir().toString()));
    settings.put("hot_standby", "on");
    if (adoption.get().isEmpty() && !new InitdbOptions(config).hasChecksums()) {
      settings.put("wal_log_hints", "on"); // pg_rewind needs one of the two
    }
    if (!config.isHbaFileInDataDir()) {
      settings.put("hba_file", config.hbaFile().toString());
    }
    return settings;
  }

  /** Returns Primacy's part of {@code pg_hba.conf}. */
  public List<String> buildClientRules() throws IOException {
    return buildClientRules(config.dataDir(), config.hbaFile(), adoption.get().isPresent());
  }

  /**
   * Builds Primacy's part of {@code pg_hba.conf}. On adopted data, it adds no rule for other logins
   * than Primacy's unless the operator has asked for that rule.
   */
  private List<String> buildClientRules(Path data, Path file, boolean adopted) throws IOException {
    List<String> present =
        adopted ? DurableFiles.read(file).orElse("").lines().toList() : List.of();
    List<String> rules = new ArrayList<>();
    String admin = "local all \"" + config.admin().user() + "\" peer";
    if (present.isEmpty() || present.contains(admin)) {
      rules.add(admin);
    }
    rules.addAll(ServerTlsSettings.buildClientRules(config));
    rules.addAll(
        adopted
            ? DefaultClientRule.listRulesForAdoptedData(config, present)
            : DefaultClientRule.listRules(config, data));
    return rules;
  }
}
