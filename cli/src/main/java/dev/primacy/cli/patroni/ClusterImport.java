package dev.primacy.cli.patroni;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.KeyAdvice;
import dev.primacy.core.document.Setting;
import dev.primacy.core.report.ObservedServer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Makes the cluster's document from Patroni's keys. Parameters and client rules of one host go into
 * that host's file.
 */
final class ClusterImport {

  private static final String PARAMETERS = "postgresql.parameters";
  private static final String SOURCE = "standby_cluster.";
  private static final int USUAL_STANDBYS = 2;
  // Patroni takes these only from the DCS.
  static final String ONLY_SHARED =
      "wal_level|wal_keep_(size|segments)|track_commit_timestamp|max_(connections|wal_senders|prepared_transactions|locks_per_transaction|replication_slots|worker_processes)";
  static final String SET_BY_PATRONI =
      "listen_addresses|port|cluster_name|hot_standby|wal_log_hints";
  private static final Pattern STANDBY_COUNT =
      Pattern.compile("(?i)\\s*(?:any|first)?\\s*(\\d{1,3})\\s*\\(");

  private final PatroniFile local;
  private final PatroniFile shared;
  private final HostImport host;
  private final Remarks remarks;
  private final YamlDraft document = new YamlDraft();
  private final Set<String> importedMethods = new TreeSet<>();

  ClusterImport(PatroniFile local, PatroniFile shared, HostImport host, Remarks remarks) {
    this.local = local;
    this.shared = shared;
    this.host = host;
    this.remarks = remarks;
    long ttl = shared.consumeNumber("ttl", 30);
    importFailoverSettings(ttl + "s");
    importWatchdog();
    fitDelayToFence(ttl);
    importRestoreCommand();
    if (shared.isStandbyCluster()) {
      importSource();
    }
    importCloneMethods();
    importParameters();
    importLines("postgresql.pg_hba", ConfigurationKeys.HBA.name());
    importLines("postgresql.pg_ident", ConfigurationKeys.IDENT.name());
  }

  String yaml(Map<String, Object> byRole) {
    byRole.forEach(document::put);
    return document.toYaml();
  }

  private void importFailoverSettings(String ttl) {
    set("ttl", ConfigurationKeys.FAILOVER_DELAY.name(), ttl);

    String names = consume(PARAMETERS + ".synchronous_standby_names").orElse("");
    boolean isQuorum = shared.consume("synchronous_mode").orElse("").equalsIgnoreCase("quorum");
    if (isQuorum || shared.consumeBoolean("synchronous_mode")) {
      boolean isStrict = shared.consumeBoolean("synchronous_mode_strict");
      long count = Math.max(1, shared.consumeNumber("synchronous_node_count", 1));
      setOrFail(
          "synchronous_node_count",
          ConfigurationKeys.SYNCHRONOUS_STANDBYS.name(),
          Long.toString(count));
      importCrossSite(count, isQuorum);
      set("ttl", ConfigurationKeys.SYNCHRONOUS_FALLBACK.name(), isStrict ? "never" : ttl);
      if (!isStrict) {
        remarks.addDifference(
            "synchronous_mode",
            "is not strict, so commits go on without standbys after "
                + ttl
                + "; to forbid that, write synchronous.fallback: never");
      }
    } else if (!names.isBlank()) {
      Matcher count = STANDBY_COUNT.matcher(names);
      String key = PARAMETERS + ".synchronous_standby_names";
      setOrFail(
          key,
          ConfigurationKeys.SYNCHRONOUS_STANDBYS.name(),
          count.lookingAt() ? count.group(1) : "1");
      set(key, ConfigurationKeys.SYNCHRONOUS_FALLBACK.name(), "never");
      remarks.addDifference(
          key,
          "became synchronous.standbys, for which any standby counts; to exclude a standby, set agent.tags.acknowledge: false");
    } else if (!shared.has("synchronous_mode")) {
      remarks.addDifference(
          "synchronous_mode",
          "is not set, so Patroni's commits wait for no standby. Primacy keeps its default, synchronous.standbys: 1, so a failover loses no commit. The price: each commit takes a round trip to a standby and its flush, and waits while no standby streams (with two nodes, only until the fallback). To stay asynchronous, write synchronous_mode: false into the cluster's settings, and import again");
    } else {
      set("synchronous_mode", ConfigurationKeys.SYNCHRONOUS_STANDBYS.name(), "0");
      set(
          "maximum_lag_on_failover",
          ConfigurationKeys.FAILOVER_MAX_LAG_LAST_SEEN.name(),
          shared.consume("maximum_lag_on_failover").orElse("1MB"));
      remarks.addDifference(
          "synchronous_mode",
          "is off, so an automatic failover can lose the last commits, as before. It waits for the old primary's lease, which takes about 20 s longer than failover.delay. To lose nothing, write synchronous.standbys: 1 and remove failover.max_lag_last_seen");
    }
    importSynchronousCommit();
  }

  private void importCrossSite(long count, boolean isQuorum) {
    String key = "synchronous_cross_site";
    switch (shared.consume(key).orElse("").toLowerCase(Locale.ROOT)) {
      case "" -> {}
      case "any" -> remarks.addNeedless(key, "any standby counts by default");
      case "local_only", "prefer_local" ->
          remarks.addUnsupported(
              key,
              "a commit waits for the fastest standbys, also in another zone; to exclude a standby, set agent.tags.acknowledge: false");
      case "remote_only", "prefer_remote" -> importOtherZone(key);
      case "balanced" -> {
        // In a quorum, Patroni lists all standbys, so their order by site has no effect.
        if (isQuorum) {
          remarks.addNeedless(key, "any standby counts in a quorum, as in Patroni");
        } else if (count == 1) {
          importOtherZone(key);
        } else {
          throw shared.buildKeyFailure(
              key,
              "is balanced, but Primacy cannot spread several synchronous standbys over the sites. In a copy of the file, write remote_only (all outside the primary's site) or any (perhaps none), and import again");
        }
      }
      default ->
          throw shared.buildKeyFailure(
              key,
              "is none of any, balanced, local_only, prefer_local, prefer_remote and remote_only; correct it");
    }
  }

  private void importOtherZone(String key) {
    if (local.peek("site").orElse("").isBlank()) {
      throw local.buildKeyFailure(
          "site",
          "is missing, but %s needs it; write it into a copy of the file, also if Patroni gets it from PATRONI_SITE"
              .formatted(key));
    }
    document.put(ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE.name(), true);
    remarks.addDifference(
        key,
        "became synchronous.other_zone. Without enough standbys in other zones, commits wait until synchronous.fallback, even if the primary's zone has a standby; see docs/guides/zones.md");
  }

  /** Patroni's default is to use /dev/watchdog if it can. */
  private void importWatchdog() {
    boolean isNamed = local.has("watchdog");
    String mode = local.consume("watchdog.mode").orElse("automatic");
    String device = local.consume("watchdog.device").orElse("/dev/watchdog");
    boolean isRequired = mode.matches("(?i)required?");
    boolean isAsync = document.getText(ConfigurationKeys.SYNCHRONOUS_STANDBYS.name()).equals("0");
    if (!(isRequired || mode.matches("(?i)auto(matic)?")) || !(isNamed || isAsync)) {
      return;
    }
    host.file().put("agent.watchdog.device", device);
    if (isRequired) {
      set("watchdog.mode", ConfigurationKeys.FAILOVER_FENCE.name(), "watchdog");
    } else {
      host.file().put("agent.watchdog.optional", true);
    }
    remarks.addDifference(
        "watchdog",
        isAsync
            ? "became agent.watchdog. A failover waits for it only with failover.fence: watchdog, which mode: required sets; see docs/guides/fencing.md"
            : "became agent.watchdog, but is not armed while commits wait for a standby; see docs/guides/fencing.md");
  }

  /**
   * Shortens {@code failover.delay} if a failover relies on a watchdog. Such a failover takes about
   * four times the delay, plus 11 s.
   */
  private void fitDelayToFence(long ttl) {
    if (document.getText(ConfigurationKeys.SYNCHRONOUS_STANDBYS.name()).equals("0")
        && document.getText(ConfigurationKeys.FAILOVER_FENCE.name()).equals("watchdog")) {
      set("ttl", ConfigurationKeys.FAILOVER_DELAY.name(), Math.max(1, ttl / 4) + "s");
      remarks.addDifference(
          "ttl",
          "a quarter of this value became failover.delay, because a failover also waits for the watchdog: a minute or more in all. A shorter stall than before can stop the primary or reset its host; if your hosts stall, raise failover.delay");
    } else {
      remarks.addDifference(
          "ttl",
          "became failover.delay, so a silent primary is waited for as long as before; Primacy allows a much shorter delay: docs/guides/failover-settings.md");
    }
  }

  private void importSynchronousCommit() {
    String key = PARAMETERS + ".synchronous_commit";
    String level = consume(key).orElse("on");
    if (level.equalsIgnoreCase("remote_apply")) {
      set(key, ConfigurationKeys.SYNCHRONOUS_REMOTE_APPLY.name(), "true");
    } else if (!level.matches("(?i)on|true|yes|1")) {
      remarks.addUnsupported(
          key,
          "Primacy sets it to on, so commits take longer; lower it only for roles whose commits may be lost: ALTER ROLE ... SET");
    }
  }

  private void importRestoreCommand() {
    for (String key :
        List.of(PARAMETERS + ".restore_command", "postgresql.recovery_conf.restore_command")) {
      consume(key)
          .filter(command -> !command.isBlank())
          .ifPresent(command -> set(key, ConfigurationKeys.BACKUP_RESTORE_COMMAND.name(), command));
    }
  }

  private Optional<String> consumeOfSource(String key) {
    return shared.consume(SOURCE + key).filter(value -> !value.isBlank());
  }

  private void importSource() {
    if (consumeOfSource("host").or(() -> consumeOfSource("port")).isPresent()) {
      importSourceHosts();
    }
    consumeOfSource("restore_command").ifPresent(this::importSourceArchive);
    consumeOfSource("create_replica_methods").ifPresent(this::importCloneMethods);
    host.keepReplicationRole();
    if (consumeOfSource("application_name").isPresent()) {
      remarks.addUnsupported(
          SOURCE + "application_name",
          "every standby leader has the name %s; change what looks for the old name at the source, above all synchronous_standby_names, or commits there may wait"
              .formatted(ObservedServer.Upstream.STANDBY_LEADER));
    }
    shared.listUnconsumedKeys().stream()
        .filter(key -> key.startsWith(SOURCE))
        .filter(key -> shared.consume(key).isPresent())
        .forEach(key ->
            remarks.addUnsupported(
                key,
                "the standby leader has no settings of its own, because any node can take that role; if you need it, write it into agent.postgres.parameters"));
  }

  /** As in libpq, one port is for all hosts, and a list has one for each. */
  private void importSourceHosts() {
    String[] hosts = consumeOfSource("host").orElse("localhost").strip().split("\\s*,\\s*", -1);
    String[] ports = consumeOfSource("port").orElse("5432").strip().split("\\s*,\\s*", -1);
    if (ports.length != 1 && ports.length != hosts.length) {
      throw shared.buildKeyFailure(
          SOURCE + "port", "needs one port, or one for each host; correct it");
    }
    setOrFail(
        SOURCE + "host",
        ConfigurationKeys.SOURCE_HOSTS.name(),
        IntStream.range(0, hosts.length)
            .mapToObj(i ->
                (hosts[i].contains(":") ? "[" + hosts[i] + "]" : hosts[i])
                    + ":"
                    + ports[i % ports.length])
            .collect(Collectors.joining(",")));
    String slot = SOURCE + "primary_slot_name";
    consumeOfSource("primary_slot_name")
        .ifPresentOrElse(
            name -> set(slot, ConfigurationKeys.SOURCE_SLOT.name(), name),
            () ->
                remarks.addDifference(
                    slot,
                    "is not set, but Primacy keeps the slot %s at the source. Limit its WAL there with max_slot_wal_keep_size; if Patroni runs the source, list the slot in its slots setting"
                        .formatted(SourceSettings.NONE.slot())));
  }

  private void importSourceArchive(String command) {
    String key = SOURCE + "restore_command";
    if (!List.of("", command)
        .contains(document.getText(ConfigurationKeys.BACKUP_RESTORE_COMMAND.name()))) {
      remarks.addDifference(
          key,
          "became backup.restore_command in place of this cluster's own restore_command; change that after a promotion");
    }
    setOrFail(key, ConfigurationKeys.BACKUP_RESTORE_COMMAND.name(), command);
    document.put(ConfigurationKeys.SOURCE_ARCHIVE.name(), true);
  }

  /**
   * Sets a key, or ends the import if the value is invalid. For these keys, the default would be
   * weaker: without its source, for example, a standby cluster would take writes.
   */
  private void setOrFail(String theirs, String key, String value) {
    if (!findProblems(Setting.of(key, value)).isEmpty()) {
      throw shared.buildKeyFailure(
          theirs,
          "cannot become %s; see that key in docs/reference/cluster-configuration.md, and correct a copy of the file"
              .formatted(key));
    }
    set(theirs, key, value);
  }

  private void importCloneMethods(String methods) {
    Stream.of(methods.split(","))
        .filter(method -> method.matches("[\\w-]+") && !method.equals("basebackup"))
        .filter(importedMethods::add)
        .forEach(
            method -> importCloneMethod("postgresql." + method, methods.startsWith("basebackup")));
  }

  private void importCloneMethods() {
    consume("postgresql.create_replica_methods")
        .or(() -> consume("postgresql.create_replica_method"))
        .ifPresent(this::importCloneMethods);
    String rate = "postgresql.basebackup.max-rate";
    consume(rate)
        .ifPresent(value ->
            set(
                rate,
                ConfigurationKeys.CLONE_MAX_RATE.name(),
                value.replaceFirst("(?<=\\d)$", "k") + "B"));
  }

  private void importCloneMethod(String section, boolean isAfterBaseBackup) {
    String key = section + ".command";
    String command = consume(key).orElse("");
    Optional<String> ours = rewriteTargetDirectory(command);
    if (command.endsWith("/pg_clonecluster_patroni")) {
      remarks.addNeedless(key, "the agent runs pg_basebackup itself");
    } else if (ours.isPresent()
        && !isAfterBaseBackup
        && document.getText(ConfigurationKeys.CLONE_COMMAND.name()).isEmpty()) {
      set(key, ConfigurationKeys.CLONE_COMMAND.name(), ours.get());
      remarks.addDifference(
          key,
          "became clone.command, which restores into %d instead of the data directory; see docs/guides/standbys.md");
    } else {
      remarks.addUnsupported(
          key,
          "Primacy tries one clone.command, which must restore into %d, and then pg_basebackup; see docs/guides/standbys.md");
    }
    for (PatroniFile file : List.of(local, shared)) {
      file.consumeSection(section).listUnconsumedKeys().stream()
          .filter(option -> !option.equals("command"))
          .forEach(option ->
              remarks.addNeedless(
                  section + "." + option,
                  "clone.command gets no further options; write those that it needs into it"));
    }
  }

  /** Only known programs are rewritten: a script might restore over the real data directory. */
  private Optional<String> rewriteTargetDirectory(String command) {
    String plain = command.replace("%", "%%");
    if (plain.matches("\\S*pgbackrest( [^;&|<>$`]*)? restore\\b[^;&|<>$`]*")) {
      return Optional.of(plain.replaceAll(" --(pg1?|db)-path[= ]\\S+", "") + " --pg1-path=\"%d\"");
    }
    String moved =
        plain.replaceAll(
            "(?<=[ =])"
                + Pattern.quote(host.file().getText("agent.postgres.data_dir"))
                + "/?(?= |$)",
            "\"%d\"");
    return Optional.of(moved)
        .filter(
            _ -> !moved.equals(plain) && plain.matches("\\S*(wal-g|pg_probackup\\S*) [^;&|<>$`]*"));
  }

  private void importParameters() {
    Map<String, String> ofCluster = readParameters(shared, "");
    ofCluster
        .entrySet()
        .removeIf(one ->
            !accepts(
                PARAMETERS + "." + one.getKey(),
                Setting.of(ConfigurationKeys.PARAMETERS + one.getKey(), one.getValue())));
    Map<String, String> ofHost = readParameters(local, ONLY_SHARED);
    String delay = "postgresql.recovery_conf.recovery_min_apply_delay";
    local
        .consume(delay)
        .ifPresent(value -> {
          ofHost.put("recovery_min_apply_delay", value);
          remarks.addDifference(
              delay,
              "a delayed standby should be a fourth node, with agent.tags.acknowledge: false; see docs/guides/standbys.md");
        });
    if (!ofCluster.isEmpty()) {
      document.put("parameters", ofCluster);
    }
    if (!ofHost.isEmpty()) {
      host.file().put("agent.postgres.parameters", ofHost);
    }
  }

  /**
   * @param ignored matches the names that Patroni does not take from this file
   */
  private Map<String, String> readParameters(PatroniFile file, String ignored) {
    Map<String, String> parameters = new TreeMap<>();
    for (String key :
        file.listUnconsumedKeys().stream()
            .filter(key -> key.startsWith(PARAMETERS + "."))
            .toList()) {
      String name = key.substring(PARAMETERS.length() + 1).toLowerCase(Locale.ROOT);
      String value = file.consumeRequired(key);
      if (name.matches(SET_BY_PATRONI + "|" + ignored)) {
        remarks.addNeedless(
            key, "Patroni ignores it in this place; the server keeps its present value");
      } else if (name.matches("wal_keep_segments|stats_temp_directory")) {
        remarks.addNeedless(key, "PostgreSQL 15 and later have no such parameter");
      } else if (value.isBlank()) {
        remarks.addNeedless(key, "is empty, and stays so in postgresql.conf");
      } else {
        parameters.put(
            name, name.equals("wal_level") ? value.replace("hot_standby", "replica") : value);
      }
    }
    host.findRefusedParameters(parameters)
        .forEach((name, why) -> {
          parameters.remove(name);
          remarks.addUnsupported(PARAMETERS + "." + name, why);
        });
    for (String path : List.of("data_directory", "config_file")) {
      if (parameters.remove(path) != null) {
        remarks.addNeedless(PARAMETERS + "." + path, "each host's primacy.yaml names its own path");
      }
    }
    KeyAdvice.adviseOnWalSenders(parameters, USUAL_STANDBYS)
        .ifPresent(advice -> remarks.addDifference(PARAMETERS + ".max_wal_senders", advice));
    if (parameters.containsKey("ssl_cert_file")) {
      remarks.addDifference(
          PARAMETERS + ".ssl_cert_file",
          "standbys will verify this certificate, so it needs the host of connect_address, and its CA in ssl_ca_file; see docs/guides/security.md");
    }
    return parameters;
  }

  /** Carries all lines or none, because the first line that matches decides. */
  private void importLines(String key, String ours) {
    List<String> ofCluster = shared.consumeList(key);
    List<String> lines = dropComments(local.chooseFileWithKey(shared, key).consumeList(key));
    if (local.mentions(key) && !ofCluster.isEmpty()) {
      remarks.addUnsupported(
          key + " of show-config",
          "this host's key replaces it in Patroni, but Primacy would apply it here too; use a cluster.yaml without "
              + ours);
    }
    if (lines.isEmpty()) {
      return;
    }
    if (local.has(PARAMETERS + "." + ours + "_file")
        || shared.has(PARAMETERS + "." + ours + "_file")) {
      remarks.addNeedless(
          key,
          "Patroni ignores it, because a parameter names another file; that file stays in force");
    } else if (!findProblems(new Setting(ours, lines, "")).isEmpty()) {
      remarks.addUnsupported(
          key,
          "has a line that Primacy does not take, such as one with trust; all lines stay in force in the server's own file, so edit them there");
    } else if (local.has(key)) {
      host.file().put("agent.postgres." + ours, lines);
    } else {
      document.put(ours, lines);
    }
  }

  static List<String> dropComments(List<String> lines) {
    return lines.stream()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .toList();
  }

  private Optional<String> consume(String key) {
    Optional<String> ofCluster = shared.consume(key);
    return local.consume(key).or(() -> ofCluster);
  }

  private void set(String theirs, String key, String value) {
    if (accepts(theirs, Setting.of(key, value))) {
      document.put(key, value.matches("\\d{1,9}") ? Integer.valueOf(value) : value);
    }
  }

  private boolean accepts(String theirs, Setting setting) {
    List<String> problems = findProblems(setting);
    problems.forEach(problem ->
        remarks.addUnsupported(
            theirs, problem.replace("'" + setting.values().getFirst() + "'", "the value")));
    return problems.isEmpty();
  }

  /** Returns what the managers would say. */
  static List<String> findProblems(Setting setting) {
    return new ConfigurationEdit(List.of(setting), List.of(), false)
                .applyTo(ClusterConfiguration.DEFAULT, false)
            instanceof ConfigurationEdit.Result.Invalid(List<String> problems, _)
        ? problems
        : List.of();
  }
}
