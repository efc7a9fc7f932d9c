package dev.primacy.postgres.config;

import static java.util.stream.Collectors.joining;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AdoptionNote;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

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

  private final Supplier<Optional<AdoptionNote>> adoption;
  private final Map<String, String> carried;

  public HostOwnedFiles(LocalServerSettings config) {
    this(config, () -> AdoptionNote.in(config.dataDir()), Map.of());
  }

  private HostOwnedFiles(
      LocalServerSettings config,
      Supplier<Optional<AdoptionNote>> adoption,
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
  public static HostOwnedFiles afterAdoption(
      LocalServerSettings config, AdoptionNote note, Map<String, String> carried) {
    return new HostOwnedFiles(config, () -> Optional.of(note), carried);
  }

  /** Adds {@code primacy.conf} to the files of a server that somebody else has set up. */
  public void addOwnConf() throws IOException {
    DurableFiles.ensure(ownConfFile(), ownConf());
    String ending = lines(carried) + include();
    DurableFiles.edit(
        config.configFile(),
        including(text(config.configFile()))
            .lines()
            .map(line -> line.equals(include()) ? ending : line)
            .collect(joining("\n", "", "\n")));
  }

  private ConfigurationFiles operatorFiles() {
    ConfigurationFiles files = new ConfigurationFiles(config, config.dataDir());
    files.assume(carried);
    return files;
  }

  private Optional<ServerTlsSettings> tls() {
    return ServerTlsSettings.of(config, this::operatorFiles, adoption.get());
  }

  /**
   * Writes all files into {@code directory}, which may not have been moved to its final path yet.
   *
   * @param edited this host's files from before; without them, those in {@code directory} are kept
   */
  public void put(Path directory, EditedFiles edited) throws IOException {
    Optional<AdoptionNote> adopted = AdoptionNote.in(directory);
    if (adopted.isPresent()) {
      new InheritedFiles(config).putMissing(directory, edited);
    }
    DurableFiles.ensure(AgentFile.SETTINGS.in(directory), ownConf());
    Path copied = directory.resolve(MAIN_CONF);
    Path main = config.configFileIsInside() ? copied : config.configFile();
    String text = firstOf(edited.configFile(), List.of(main, copied));
    DurableFiles.edit(main, edited.configFile().isPresent() ? including(text) : last(text));
    Path rules = config.hbaFileIsInside() ? directory.resolve("pg_hba.conf") : config.hbaFile();
    // A running server has accepted the rules in this host's own file. It checks changed ones
    // before they stay, and would not start with an unreadable one.
    String accepted =
        edited.hbaFile().isPresent()
            ? edited.hbaFile().get()
            : ClientRulesFile.withRules(
                clientRules(rules, adopted.isPresent()), DurableFiles.read(rules).orElse(""));
    DurableFiles.edit(rules, accepted);
    refreshPassFile();
  }

  /** Keeps the order of this host's own file. Lines below the include override it. */
  private String including(String text) {
    return text.lines().anyMatch(include()::equals) ? text : last(text);
  }

  /** Includes this host's settings at the end, so that they win over another node's file. */
  private String last(String text) {
    String include = include();
    String others = text.lines().filter(l -> !l.equals(include)).collect(joining("\n", "", "\n"));
    return others + include + "\n";
  }

  private static String firstOf(Optional<String> edited, List<Path> files) throws IOException {
    Optional<String> found = edited;
    for (Path file : files) {
      found = found.isPresent() ? found : DurableFiles.read(file);
    }
    return found.orElse("");
  }

  // The path is relative if both files are in the data directory. So the line stays valid when the
  // directory is moved to its final path.
  private String include() {
    Path own = AgentFile.SETTINGS.in(config);
    String target = config.configFileIsInside() ? AgentFile.SETTINGS.path() : own.toString();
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
      new InheritedFiles(config).save(operatorFiles());
    }
    Path own = ownConfFile();
    return config.knowsCluster() && Files.exists(own) && DurableFiles.ensure(own, ownConf());
  }

  /** Returns the path of the file with the settings of this host. */
  public Path ownConfFile() {
    return AgentFile.SETTINGS.in(config);
  }

  /**
   * Updates the password file of libpq, which a WAL receiver reads each time it connects. Returns
   * whether the replication password in the host's own file has changed since the last update.
   */
  public boolean refreshPassFile() throws IOException {
    Files.createDirectories(config.stateDir());
    LocalServerSettings.Login login = config.replication();
    return DurableFiles.ensure(
        config.passFile(),
        "*:*:*:%s:%s\n"
            .formatted(escapeField(login.user()), escapeField(password(login.passwordFile()))));
  }

  public static String password(Path file) throws IOException {
    return text(file).strip();
  }

  private static String text(Path file) throws IOException {
    return DurableFiles.read(file).orElseThrow(() -> new NoSuchFileException(file.toString()));
  }

  private static String escapeField(String text) {
    return text.replace("\\", "\\\\").replace(":", "\\:");
  }

  private String ownConf() throws IOException {
    SortedMap<String, String> settings = settings();
    Optional<Long> forSlots = new SlotLimit(config).megabytes();
    // On a small disk, the default would keep the WAL of a slot that was given up.
    forSlots
        .filter(limit -> limit < 1024 && !config.parameters().containsKey("wal_keep_size"))
        .ifPresent(limit -> settings.replace("wal_keep_size", "1GB", limit + "MB"));
    forSlots
        .filter(_ -> !leavesToOperator(SlotLimit.NAME))
        .ifPresent(limit -> settings.putIfAbsent(SlotLimit.NAME, limit + "MB"));
    return HEAD + tls().map(ServerTlsSettings::renewalMark).orElse("") + lines(settings);
  }

  /** Returns the lines of a PostgreSQL configuration file with these settings. */
  static String lines(Map<String, String> settings) {
    return settings.entrySet().stream()
        .map(s -> s.getKey() + " = " + AutoConf.quote(s.getValue()) + "\n")
        .collect(joining());
  }

  /** Returns all settings that this host's configuration file asks for. */
  public SortedMap<String, String> settings() {
    SortedMap<String, String> settings = new TreeMap<>();
    // For a rewind, and for the time until a node has its slots.
    settings.put("wal_keep_size", "1GB");
    settings.putAll(new InitdbOptions(config).walSizes());
    settings.keySet().removeIf(this::leavesToOperator);
    Optional<AdoptionNote> adopted = adoption.get();
    if (adopted.isEmpty()) {
      settings.put("password_encryption", "scram-sha-256");
    } else if (!adopted.get().has(AdoptionNote.Fact.CHECKSUMS)) {
      settings.put("wal_log_hints", "on");
    }
    settings.putAll(config.parameters());
    settings.putAll(needed());
    if (adopted.isPresent()) {
      ConfigurationFiles files = operatorFiles();
      files
          .setByOperator(LISTEN)
          .filter(this::hasOwnAddresses)
          .ifPresent(all -> settings.put(LISTEN, all));
      files
          .setByOperator(SOCKETS)
          .filter(files::hasOwnSocket)
          .ifPresent(all -> settings.put(SOCKETS, all));
    }
    tls().ifPresent(tls -> settings.putAll(tls.settings()));
    return settings;
  }

  /** Whether a default of Primacy's gives way to a line in the files of adopted data. */
  public boolean leavesToOperator(String name) {
    return adoption.get().isPresent() && operatorFiles().setByOperator(name).isPresent();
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
  public SortedMap<String, String> needed() {
    SortedMap<String, String> settings = new TreeMap<>();
    settings.put(LISTEN, String.join(",", config.listenHosts()));
    settings.put("port", Integer.toString(config.listen().port()));
    settings.put(
        SOCKETS, config.parameters().getOrDefault(SOCKETS, config.admin().socketDir().toString()));
    settings.put("hot_standby", "on");
    if (adoption.get().isEmpty() && !new InitdbOptions(config).hasChecksums()) {
      settings.put("wal_log_hints", "on"); // pg_rewind needs one of the two
    }
    if (!config.hbaFileIsInside()) {
      settings.put("hba_file", config.hbaFile().toString());
    }
    return settings;
  }

  /** Returns Primacy's part of {@code pg_hba.conf}. */
  public List<String> clientRules() throws IOException {
    return clientRules(config.hbaFile(), adoption.get().isPresent());
  }

  /** On adopted data, no rule that the operator has not asked for decides about other logins. */
  private List<String> clientRules(Path file, boolean adopted) throws IOException {
    List<String> present =
        adopted ? DurableFiles.read(file).orElse("").lines().toList() : List.of();
    List<String> rules = new ArrayList<>();
    String admin = "local all \"" + config.admin().user() + "\" peer";
    if (present.isEmpty() || present.contains(admin)) {
      rules.add(admin);
    }
    rules.addAll(ServerTlsSettings.clientRules(config));
    config.hba().stream()
        .filter(rule ->
            !adopted || present.contains(rule) || !LocalServerSettings.DEFAULT_HBA.contains(rule))
        .forEach(rules::add);
    return rules;
  }
}
