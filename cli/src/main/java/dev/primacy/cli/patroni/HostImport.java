package dev.primacy.cli.patroni;

import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Names;
import dev.primacy.postgres.config.ParameterCheck.Refusal;
import dev.primacy.postgres.datadir.TestedVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Makes the section {@code agent} of a host's file from Patroni's keys. */
final class HostImport {

  private static final String POSTGRES = "agent.postgres.";
  private static final int MAX_NAME_LENGTH = 47;
  private static final Pattern VERSION_IN_PATH =
      Pattern.compile("(?:postgres(?:ql)?|pgsql|/pg)[-/]?(9|[12]\\d)(?!\\d)");
  // The metrics port is not the next port after Patroni's, because Debian gives the ports after
  // 8008 to the Patroni instances of further clusters.
  private static final int METRICS_PORT_OFFSET = 100;

  private final PatroniFile local;
  private final PatroniFile shared;
  private final Remarks remarks;
  private final YamlDraft file = new YamlDraft();
  private final Set<String> ownNames = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

  HostImport(PatroniFile local, PatroniFile shared, Remarks remarks) {
    this.local = local;
    this.shared = shared;
    this.remarks = remarks;
    file.put("tls", "/etc/primacy/tls");
  }

  YamlDraft file() {
    return file;
  }

  boolean hasHostName(String host) {
    return ownNames.contains(host) || ownNames.contains(stripDomain(host));
  }

  private static String stripDomain(String host) {
    return host.matches("[0-9.]+") ? host : host.replaceFirst("\\..*", "");
  }

  /**
   * Sets the names of the cluster and the node from the command's options. An empty argument means
   * that Patroni's name is used.
   */
  void importNames(String cluster, String node) {
    file.put("agent.cluster", chooseName("scope", cluster, "--name"));
    file.put("agent.node", chooseName("name", node, "--node"));
    file.put("agent.state_dir", "/var/lib/primacy/agent");
    ownNames.add(file.getText("agent.node"));
    local.peek("name").ifPresent(name -> ownNames.add(name));
  }

  private String chooseName(String key, String given, String option) {
    String theirs = local.consume(key).orElse("");
    String name = given.isEmpty() ? sanitizeName(theirs) : given;
    if (!Names.isName(name)) {
      // A long name is not truncated, because two hosts might then get the same name.
      throw local.buildKeyFailure(
          key,
          "needs a name of 1 to %d small letters, digits and hyphens in its place; give one with %s"
              .formatted(MAX_NAME_LENGTH, option));
    }
    if (given.isEmpty() && !name.equals(theirs)) {
      remarks.addDifference(
          key,
          "became %s, because a name has only small letters, digits and hyphens; to choose another: %s"
              .formatted(name, option));
    }
    return name;
  }

  private static String sanitizeName(String text) {
    return text.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9-]+", "-").replaceFirst("^-+", "");
  }

  void importServer() {
    String listen = addDefaultPort(local.consumeRequired("postgresql.listen"));
    Address address =
        parseAddress(
            "postgresql.connect_address",
            local
                .consume("postgresql.connect_address")
                .map(HostImport::addDefaultPort)
                .orElse(listen.replaceFirst(",.*:", ":")));
    if (List.of("0.0.0.0", "::").contains(address.host())) {
      throw local.buildKeyFailure(
          "postgresql.connect_address",
          "is missing; write the address at which clients reach this server into a copy of the file");
    }
    ownNames.add(address.host());
    importPorts(address);
    importDirectories();
    file.put(POSTGRES + "listen", listen);
    file.put(POSTGRES + "address", address.toString());
    importLogins();
    importTags();
    importCallback();
    importLog();
  }

  private static String addDefaultPort(String hosts) {
    return hosts.matches(".*:\\d+") ? hosts : hosts + ":5432";
  }

  private Address parseAddress(String key, String text) {
    return Address.parse(
            text.replaceFirst("^\\*?:(?=\\d+$)", "0.0.0.0:")
                .replaceFirst("^([0-9a-fA-F]*:[0-9a-fA-F:]*)(:\\d+)$", "[$1]$2"))
        .orElseThrow(() -> local.buildKeyFailure(key, "is not of the form HOST:PORT; correct it"));
  }

  private void importPorts(Address postgres) {
    Address health =
        parseAddress("restapi.listen", local.consume("restapi.listen").orElse("*:8008"));
    local
        .peek("restapi.connect_address")
        .flatMap(Address::parse)
        .ifPresent(own -> ownNames.add(own.host()));
    String host = health.isLoopback() ? postgres.host() : health.host();
    Address http = new Address(host, Math.min(health.port() + METRICS_PORT_OFFSET, 0xffff));
    file.put("agent.http", http.toString());
    file.put("agent.health", health.toString());
    remarks.addDifference(
        "restapi.listen",
        "the agent answers the health checks, /patroni and /cluster at this address once Patroni is paused and stopped; its metrics are on port "
            + http.port());
    local
        .consume("restapi.certfile")
        .ifPresent(certificate -> {
          file.put("agent.health_tls.cert_file", toAbsolutePath("restapi.certfile", certificate));
          file.put(
              "agent.health_tls.key_file",
              toAbsolutePath(
                  "restapi.keyfile", local.consume("restapi.keyfile").orElse(certificate)));
        });
  }

  private void importDirectories() {
    String data =
        toAbsolutePath("postgresql.data_dir", local.consumeRequired("postgresql.data_dir"));
    file.put(
        POSTGRES + "bin_dir",
        consume("postgresql.bin_dir")
            .filter(path -> !path.isEmpty())
            .map(path -> toAbsolutePath("postgresql.bin_dir", path))
            .orElseGet(() -> findBinDir(data)));
    file.put(POSTGRES + "data_dir", data);
    local
        .consume("postgresql.config_dir")
        .map(path -> toAbsolutePath("postgresql.config_dir", path))
        .filter(path -> !path.equals(data))
        .ifPresent(directory -> {
          file.put(POSTGRES + "config_file", directory + "/postgresql.conf");
          file.put(POSTGRES + "hba_file", directory + "/pg_hba.conf");
        });
    consume("postgresql.parameters.hba_file")
        .ifPresent(path -> file.put(POSTGRES + "hba_file", path));
    importWalDirectory();
    checkVersion(data);
  }

  private void importWalDirectory() {
    for (String options : List.of("bootstrap.initdb", "postgresql.basebackup")) {
      for (String key : List.of(options + ".xlogdir", options + ".waldir")) {
        consume(key)
            .ifPresent(path -> {
              file.put(POSTGRES + "wal_dir", toAbsolutePath(key, path));
              remarks.addDifference(
                  key,
                  "became agent.postgres.wal_dir, where every clone puts its WAL; remove that key if this host has no such disk");
            });
      }
    }
  }

  /** The import may run on another machine, where only the paths hint at the version. */
  private void checkVersion(String data) {
    Path binDir = Path.of(file.getText(POSTGRES + "bin_dir"));
    var untested = TestedVersions.checkHost(Path.of(data), binDir);
    if (untested.isPresent()) {
      throw PatroniFile.buildFailure(untested.get().describe());
    }
    VERSION_IN_PATH
        .matcher(binDir + " " + data)
        .results()
        .findFirst()
        .filter(_ -> !Files.isReadable(Path.of(data, "PG_VERSION")))
        .map(found -> Integer.parseInt(found.group(1)))
        .flatMap(major -> TestedVersions.checkDatabase("by its paths, this node", major))
        .ifPresent(found ->
            remarks.addBlocker("postgresql.bin_dir, postgresql.data_dir", found.describe()));
  }

  /**
   * Without {@code bin_dir}, Patroni searches its own PATH. PostgreSQL records how it was started.
   */
  private String findBinDir(String data) {
    try {
      Matcher program =
          Pattern.compile("(/.*?)/postgres\\s")
              .matcher(Files.readString(Path.of(data, "postmaster.opts")));
      return program.lookingAt() ? program.group(1) : reportUnknownBinDir();
    } catch (IOException e) {
      return reportUnknownBinDir();
    }
  }

  private String reportUnknownBinDir() {
    remarks.addUnsupported(
        "postgresql.bin_dir",
        "is missing; write the directory of PostgreSQL's binaries into agent.postgres.bin_dir");
    return "/usr/bin";
  }

  private String toAbsolutePath(String key, String path) {
    if (path.isBlank() || path.contains("\0")) {
      throw local.buildKeyFailure(key, "is not a path; correct it");
    }
    if (!path.startsWith("/")) {
      remarks.addDifference(
          key,
          "is relative, and was taken from the current directory; correct primacy.yaml if Patroni runs in another one");
    }
    return Path.of(path).toAbsolutePath().normalize().toString();
  }

  private void importLogins() {
    String sockets = "postgresql.parameters.unix_socket_directories";
    local
        .chooseFileWithKey(shared, sockets)
        .peek(sockets)
        .map(list -> list.replaceFirst(",.*", "").replace("\"", "").strip())
        .filter(first -> first.matches("[^@\\x00]+"))
        .ifPresent(first ->
            file.put(
                POSTGRES + "admin.socket",
                Path.of(file.getText(POSTGRES + "data_dir"))
                    .resolve(first)
                    .normalize()
                    .toString()));
    if (file.getText(POSTGRES + "admin.socket").equals(file.getText(POSTGRES + "data_dir"))) {
      remarks.addDifference(
          sockets,
          "the socket is in the data directory, so agent.postgres.admin.socket names that; better let Patroni use a directory outside it, such as /run/postgresql, and import again");
    }
    String superuser = "postgresql.authentication.superuser.username";
    local
        .consume(superuser)
        .filter(user -> !user.equals("postgres"))
        .ifPresent(user -> {
          file.put(POSTGRES + "admin.user", user);
          remarks.addDifference(
              superuser,
              "the agent logs in as this role through the socket, without a password; pg_hba.conf must allow that");
        });
    file.put(POSTGRES + "replication.password_file", "/etc/primacy/replication.password");
  }

  /**
   * Keeps Patroni's replication role. A standby cluster cannot create a role, and its source
   * already admits this role.
   */
  void keepReplicationRole() {
    String section = "postgresql.authentication";
    file.put(
        POSTGRES + "replication.user", local.consumeRequired(section + ".replication.username"));
    Stream.of("pgpass", "use_unix_socket", "use_unix_socket_repl", "database")
        .forEach(key -> {
          var _ = consume("postgresql." + key);
        });
    var _ = local.consumeSection(section);
    remarks.addBlocker(
        section,
        "the standby cluster goes on with Patroni's role for replication, and needs no other login. Write that role's password into /etc/primacy/replication.password on each host; for TLS, see docs/guides/second-site.md");
  }

  private void importTags() {
    long priority = local.consumeNumber("tags.failover_priority", 1);
    if (local.has("tags.nofailover") ? local.consumeBoolean("tags.nofailover") : priority <= 0) {
      file.put("agent.tags.promotion", "must_not");
    } else if (priority > 1) {
      file.put("agent.tags.promotion", "prefer");
      remarks.addDifference(
          "tags.failover_priority",
          "each value above 1 became promotion: prefer; to rank such nodes, use neutral and prefer_not too");
    }
    long syncPriority = local.consumeNumber("tags.sync_priority", 1);
    if (local.has("tags.nosync") ? local.consumeBoolean("tags.nosync") : syncPriority <= 0) {
      file.put("agent.tags.acknowledge", false);
    } else if (syncPriority > 1) {
      remarks.addUnsupported(
          "tags.sync_priority",
          "a commit waits for the fastest standbys; to exclude a standby, set agent.tags.acknowledge: false");
    }
    if (local.consumeBoolean("tags.nostream")) {
      remarks.addUnsupported(
          "tags.nostream",
          "every standby must stream; remove the tag and reload Patroni before you adopt");
    }
    if (local.consumeBoolean("tags.noloadbalance")) {
      file.put("agent.tags.reads", false);
    }
    if (local.consumeBoolean("tags.clonefrom")) {
      file.put("agent.tags.clone_source", true);
    }
    if (local
        .peek("tags.replicatefrom")
        .map(HostImport::sanitizeName)
        .filter(Names::isName)
        .isPresent()) {
      file.put("agent.tags.upstream", sanitizeName(local.consumeRequired("tags.replicatefrom")));
    }
    importZone();
  }

  /** Patroni acts on {@code site}, while {@code tags.zone} is only a label. */
  private void importZone() {
    Optional<String> site = local.consume("site").filter(name -> !name.isBlank());
    if (site.isPresent()) {
      String zone = sanitizeName(site.get());
      if (!Names.isName(zone)) {
        throw local.buildKeyFailure(
            "site",
            "cannot become agent.tags.zone; write 1 to %d small letters, digits and hyphens into a copy of the file"
                .formatted(MAX_NAME_LENGTH));
      }
      file.put("agent.tags.zone", zone);
      remarks.addDifference(
          "site",
          "became agent.tags.zone: %s. Unlike Patroni, a failover does not prefer the old primary's zone. To keep the primary out of a zone, give its nodes agent.tags.promotion: prefer_not; see docs/guides/zones.md"
              .formatted(zone));
    } else if (local.peek("tags.zone").filter(Names::isName).isPresent()) {
      file.put("agent.tags.zone", local.consumeRequired("tags.zone"));
    }
  }

  private void importCallback() {
    String key = "postgresql.callbacks.on_role_change";
    consume(key)
        .filter(command -> !command.isBlank())
        .ifPresent(command -> {
          file.put("agent.on_role_change.command", command);
          remarks.addDifference(
              key,
              "the command gets the role primary, never master, and also runs at each start and stop; see docs/guides/role-change.md");
        });
  }

  private void importLog() {
    String level = local.consume("log.level").orElse("").toLowerCase(Locale.ROOT);
    if (level.matches("debug|warn(ing)?|error|fatal|critical")) {
      file.put("log.level", level.replaceFirst("fatal|critical", "error"));
    }
    if (local.consume("log.type").equals(Optional.of("json"))) {
      file.put("log.format", "json");
      remarks.addDifference(
          "log.type", "became log.format, whose fields have other names; see docs/guides/logs.md");
    }
  }

  private Optional<String> consume(String key) {
    Optional<String> ofCluster = shared.consume(key);
    return local.consume(key).or(() -> ofCluster);
  }

  /**
   * Lets the reader of the host's file judge these parameters, and returns why it refuses some. Any
   * other mistake ends the import.
   */
  Map<String, String> findRefusedParameters(Map<String, String> parameters) {
    String prefix = POSTGRES + "parameters.";
    Map<String, String> refused = new TreeMap<>();
    for (ConfigurationProblem problem :
        HostConfiguration.findProblemsInText(
            file.with(POSTGRES + "parameters", parameters).toYaml())) {
      String sentence = problem.what() + "; " + problem.fix();
      if (problem.key().startsWith(prefix)) {
        // PostgreSQL quotes the value that it refuses.
        refused.put(
            problem.key().substring(prefix.length()),
            sentence
                .replaceFirst("(?s)\": \".*\"", "\"")
                .replace(Refusal.REMOVE_OR, "if you need it, ")
                .replace("; " + Refusal.REMOVE, ""));
      } else if (problem.key().equals(POSTGRES + "bin_dir")) {
        remarks.addDifference(
            "postgresql.bin_dir",
            "has no PostgreSQL on this machine that this user may run, so nothing has checked the parameters. For primacy.yaml, run on its host: primacy check-config. The agents check cluster.yaml when they join; once they run, so does: primacy config apply --dry-run --file cluster.yaml");
      } else {
        throw PatroniFile.buildFailure(
            "the host's file would be refused: " + problem.key() + ": " + sentence);
      }
    }
    return refused;
  }
}
