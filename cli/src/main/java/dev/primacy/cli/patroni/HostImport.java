package dev.primacy.cli.patroni;

import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Names;
import dev.primacy.postgres.datadir.InstalledVersion;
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

/** Makes the section {@code agent} of a host's file from Patroni's keys. */
final class HostImport {

  private static final String POSTGRES = "agent.postgres.";
  private static final int LONGEST_NAME = 47;
  private static final Pattern VERSION_IN_PATH =
      Pattern.compile("(?:postgres(?:ql)?|pgsql|/pg)[-/]?(9|[12]\\d)(?!\\d)");
  // Debian gives the ports after 8008 to the Patronis of further clusters.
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

  boolean isCalled(String host) {
    return ownNames.contains(host) || ownNames.contains(firstLabel(host));
  }

  private static String firstLabel(String host) {
    return host.matches("[0-9.]+") ? host : host.replaceFirst("\\..*", "");
  }

  /** Takes the names of the options; empty if Patroni's are to be used. */
  void names(String cluster, String node) {
    file.put("agent.cluster", name("scope", cluster, "--name"));
    file.put("agent.node", name("name", node, "--node"));
    file.put("agent.state_dir", "/var/lib/primacy/agent");
    ownNames.add(file.text("agent.node"));
    local.peek("name").ifPresent(name -> ownNames.add(name));
  }

  private String name(String key, String given, String option) {
    String theirs = local.take(key).orElse("");
    String name = given.isEmpty() ? asName(theirs) : given;
    if (!Names.isName(name)) {
      // Names that are cut off might be the same on two hosts.
      throw local.wrong(
          key,
          "needs a name of 1 to %d small letters, digits and hyphens in its place; give one with %s"
              .formatted(LONGEST_NAME, option));
    }
    if (given.isEmpty() && !name.equals(theirs)) {
      remarks.differs(
          key,
          "became %s, because a name has only small letters, digits and hyphens; to choose another: %s"
              .formatted(name, option));
    }
    return name;
  }

  private static String asName(String text) {
    return text.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9-]+", "-").replaceFirst("^-+", "");
  }

  void server() {
    String listen = withPort(local.takeRequired("postgresql.listen"));
    Address address =
        address(
            "postgresql.connect_address",
            local
                .take("postgresql.connect_address")
                .map(HostImport::withPort)
                .orElse(listen.replaceFirst(",.*:", ":")));
    if (List.of("0.0.0.0", "::").contains(address.host())) {
      throw local.wrong(
          "postgresql.connect_address",
          "is missing; write the address at which clients reach this server into a copy of the file");
    }
    ownNames.add(address.host());
    ports(address);
    directories();
    file.put(POSTGRES + "listen", listen);
    file.put(POSTGRES + "address", address.toString());
    logins();
    tags();
    callback();
  }

  private static String withPort(String hosts) {
    return hosts.matches(".*:\\d+") ? hosts : hosts + ":5432";
  }

  private Address address(String key, String text) {
    return Address.parse(
            text.replaceFirst("^\\*?:(?=\\d+$)", "0.0.0.0:")
                .replaceFirst("^([0-9a-fA-F]*:[0-9a-fA-F:]*)(:\\d+)$", "[$1]$2"))
        .orElseThrow(() -> local.wrong(key, "is not of the form HOST:PORT; correct it"));
  }

  private void ports(Address postgres) {
    Address health = address("restapi.listen", local.take("restapi.listen").orElse("*:8008"));
    local
        .peek("restapi.connect_address")
        .flatMap(Address::parse)
        .ifPresent(own -> ownNames.add(own.host()));
    String host = health.isLoopback() ? postgres.host() : health.host();
    Address http = new Address(host, Math.min(health.port() + METRICS_PORT_OFFSET, 0xffff));
    file.put("agent.http", http.toString());
    file.put("agent.health", health.toString());
    remarks.differs(
        "restapi.listen",
        "the agent answers the health checks there once Patroni is paused and stopped, but not /patroni or /cluster; its metrics are on port "
            + http.port());
    local
        .take("restapi.certfile")
        .ifPresent(certificate -> {
          file.put("agent.health_tls.cert_file", absolute("restapi.certfile", certificate));
          file.put(
              "agent.health_tls.key_file",
              absolute("restapi.keyfile", local.take("restapi.keyfile").orElse(certificate)));
        });
  }

  private void directories() {
    String data = absolute("postgresql.data_dir", local.takeRequired("postgresql.data_dir"));
    file.put(
        POSTGRES + "bin_dir",
        take("postgresql.bin_dir")
            .filter(path -> !path.isEmpty())
            .map(path -> absolute("postgresql.bin_dir", path))
            .orElseGet(() -> programsOf(data)));
    file.put(POSTGRES + "data_dir", data);
    local
        .take("postgresql.config_dir")
        .map(path -> absolute("postgresql.config_dir", path))
        .filter(path -> !path.equals(data))
        .ifPresent(directory -> {
          file.put(POSTGRES + "config_file", directory + "/postgresql.conf");
          file.put(POSTGRES + "hba_file", directory + "/pg_hba.conf");
        });
    take("postgresql.parameters.hba_file").ifPresent(path -> file.put(POSTGRES + "hba_file", path));
    takeWalDirectory();
    checkVersion(data);
  }

  private void takeWalDirectory() {
    for (String options : List.of("bootstrap.initdb", "postgresql.basebackup")) {
      for (String key : List.of(options + ".xlogdir", options + ".waldir")) {
        take(key)
            .ifPresent(path -> {
              file.put(POSTGRES + "wal_dir", absolute(key, path));
              remarks.differs(
                  key,
                  "became agent.postgres.wal_dir, where every clone puts its WAL; remove that key if this host has no such disk");
            });
      }
    }
  }

  /** The import may run on another machine, where only the paths tell the version. */
  private void checkVersion(String data) {
    VERSION_IN_PATH
        .matcher(file.text(POSTGRES + "bin_dir") + " " + data)
        .results()
        .findFirst()
        .map(found -> Integer.parseInt(found.group(1)))
        .filter(version -> version < InstalledVersion.OLDEST_SUPPORTED)
        .ifPresent(version ->
            remarks.blocks(
                "postgresql.bin_dir, postgresql.data_dir",
                "by its paths, this is PostgreSQL %d, and Primacy needs %d or later; upgrade it under Patroni first, and import again"
                    .formatted(version, InstalledVersion.OLDEST_SUPPORTED)));
  }

  /**
   * Without {@code bin_dir}, Patroni searches its own PATH. PostgreSQL notes how it was started.
   */
  private String programsOf(String data) {
    try {
      Matcher program =
          Pattern.compile("(/.*?)/postgres\\s")
              .matcher(Files.readString(Path.of(data, "postmaster.opts")));
      return program.lookingAt() ? program.group(1) : unknownPrograms();
    } catch (IOException e) {
      return unknownPrograms();
    }
  }

  private String unknownPrograms() {
    remarks.lost(
        "postgresql.bin_dir",
        "is missing; write the directory of PostgreSQL's programs into agent.postgres.bin_dir");
    return "/usr/bin";
  }

  private String absolute(String key, String path) {
    if (path.isBlank() || path.contains("\0")) {
      throw local.wrong(key, "is not a path; correct it");
    }
    if (!path.startsWith("/")) {
      remarks.differs(
          key,
          "is relative, and was taken from the current directory; correct primacy.yaml if Patroni runs in another one");
    }
    return Path.of(path).toAbsolutePath().normalize().toString();
  }

  private void logins() {
    String sockets = "postgresql.parameters.unix_socket_directories";
    local
        .orElse(shared, sockets)
        .peek(sockets)
        .map(list -> list.replaceFirst(",.*", "").replace("\"", "").strip())
        .filter(first -> first.matches("[^@\\x00]+"))
        .ifPresent(first ->
            file.put(
                POSTGRES + "admin.socket",
                Path.of(file.text(POSTGRES + "data_dir")).resolve(first).normalize().toString()));
    if (file.text(POSTGRES + "admin.socket").equals(file.text(POSTGRES + "data_dir"))) {
      remarks.differs(
          sockets,
          "the socket is in the data directory, so agent.postgres.admin.socket names that; better let Patroni use a directory outside it, such as /run/postgresql, and import again");
    }
    String superuser = "postgresql.authentication.superuser.username";
    local
        .take(superuser)
        .filter(user -> !user.equals("postgres"))
        .ifPresent(user -> {
          file.put(POSTGRES + "admin.user", user);
          remarks.differs(
              superuser,
              "the agent logs in as this role through the socket, without a password; pg_hba.conf must allow that");
        });
    file.put(POSTGRES + "replication.password_file", "/etc/primacy/replication.password");
  }

  private void tags() {
    long priority = local.takeNumber("tags.failover_priority", 1);
    if (local.has("tags.nofailover") ? local.takeSwitch("tags.nofailover") : priority <= 0) {
      file.put("agent.tags.promotion", "must_not");
    } else if (priority > 1) {
      file.put("agent.tags.promotion", "prefer");
      remarks.differs(
          "tags.failover_priority",
          "each value above 1 became promotion: prefer; to rank such nodes, use neutral and prefer_not too");
    }
    long syncPriority = local.takeNumber("tags.sync_priority", 1);
    if (local.has("tags.nosync") ? local.takeSwitch("tags.nosync") : syncPriority <= 0) {
      file.put("agent.tags.acknowledge", false);
    } else if (syncPriority > 1) {
      remarks.lost(
          "tags.sync_priority",
          "a commit waits for the fastest standbys; to leave one out, set agent.tags.acknowledge: false");
    }
    if (local.takeSwitch("tags.noloadbalance")) {
      file.put("agent.tags.reads", false);
    }
    if (local.takeSwitch("tags.clonefrom")) {
      file.put("agent.tags.clone_source", true);
    }
    if (local
        .peek("tags.replicatefrom")
        .map(HostImport::asName)
        .filter(Names::isName)
        .isPresent()) {
      file.put("agent.tags.upstream", asName(local.takeRequired("tags.replicatefrom")));
    }
    if (local.peek("tags.zone").filter(Names::isName).isPresent()) {
      file.put("agent.tags.zone", local.takeRequired("tags.zone"));
    }
  }

  private void callback() {
    String key = "postgresql.callbacks.on_role_change";
    take(key)
        .filter(command -> !command.isBlank())
        .ifPresent(command -> {
          file.put("agent.on_role_change.command", command);
          remarks.differs(
              key,
              "the command gets the role primary, never master, and also runs at each start and stop; see docs/guides/role-change.md");
        });
  }

  private Optional<String> take(String key) {
    Optional<String> ofCluster = shared.take(key);
    return local.take(key).or(() -> ofCluster);
  }

  /**
   * Lets the reader of the host's file judge these parameters, and returns why it refuses some. Any
   * other mistake ends the import.
   */
  Map<String, String> refused(Map<String, String> parameters) {
    String prefix = POSTGRES + "parameters.";
    Map<String, String> refused = new TreeMap<>();
    for (ConfigurationProblem problem :
        HostConfiguration.problemsOfText(file.with(POSTGRES + "parameters", parameters).yaml())) {
      String sentence = problem.what() + "; " + problem.fix();
      if (problem.key().startsWith(prefix)) {
        // PostgreSQL quotes the value that it refuses.
        refused.put(
            problem.key().substring(prefix.length()),
            sentence
                .replaceFirst("(?s)\": \".*\"", "\"")
                .replace("remove the line, or ", "if you need it, ")
                .replace("; remove the line", ""));
      } else if (problem.key().equals(POSTGRES + "bin_dir")) {
        remarks.differs(
            "postgresql.bin_dir",
            "has no PostgreSQL on this machine, so nothing has checked the parameters. For primacy.yaml, run on its host: primacy check-config. The agents check cluster.yaml when they join; once they run, so does: primacy config apply --dry-run --file cluster.yaml");
      } else {
        throw PatroniFile.mistake(
            "the host's file would be refused: " + problem.key() + ": " + sentence);
      }
    }
    return refused;
  }
}
