package dev.primacy.cli.patroni;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.cli.document.DocumentReader;
import dev.primacy.core.VersionedBinaries;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ImportPatroniTest extends CommandFixture {

  private static final String WIDE = "host all all 10.0.0.0/8 scram-sha-256";
  private static final String NARROW = "host shop app 10.1.0.0/16 scram-sha-256";

  @TempDir private Path directory;
  private Charset charset = StandardCharsets.UTF_8;
  private String local;
  private String shared;

  @BeforeEach
  void readExamples() throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve("postgres"), "#!/bin/sh\n"),
        PosixFilePermissions.fromString("rwx------"));
    local =
        Files.readString(Path.of("src/test/resources/patroni/patroni.yml"))
            .replace("BIN", directory.toString());
    shared = Files.readString(Path.of("src/test/resources/patroni/show-config.yml"));
  }

  private int runImport() throws IOException {
    List<String> words =
        new ArrayList<>(
            List.of(
                "import",
                "patroni",
                "--to",
                directory.toString(),
                Files.writeString(directory.resolve("local"), local, charset).toString()));
    if (!shared.isEmpty()) {
      words.add(Files.writeString(directory.resolve("shared"), shared, charset).toString());
    }
    int code = run(words.toArray(String[]::new));
    assertThat(out() + err()).doesNotContain("SECRET");
    return code;
  }

  /** Imports, and returns the document as the managers accept it. */
  private List<String> document() throws IOException {
    assertThat(runImport()).as(this::err).isZero();
    assertThat(HostConfiguration.findProblems(directory.resolve("primacy.yaml"), Map.of()))
        .isEmpty();
    List<Setting> settings =
        DocumentReader.readFile(directory.resolve("cluster.yaml").toString()).settings();
    assertThat(
            new ConfigurationEdit(settings, List.of(), true)
                .applyTo(ClusterConfiguration.DEFAULT, false))
        .isInstanceOf(ConfigurationEdit.Result.Valid.class);
    return settings.stream().map(one -> one.key() + "=" + one.values().getFirst()).toList();
  }

  @Test
  void carriesOverWhatItCanAndNamesTheRest() throws IOException {
    assertThat(document())
        .containsExactly(
            "failover.delay=20s",
            "failover.fence=watchdog",
            "synchronous.standbys=2",
            "synchronous.fallback=never",
            "synchronous.remote_apply=true",
            "backup.restore_command=pgbackrest --stanza=orders archive-get %f \"%p\"",
            "clone.command=/usr/bin/pgbackrest --stanza=orders --delta restore --pg1-path=\"%d\"",
            "clone.max_rate=100MB",
            "parameters.archive_command=KEY=SECRET push %p",
            "parameters.archive_mode=true",
            "parameters.log_line_prefix=%t [%p]: ",
            "parameters.max_connections=500",
            "parameters.pg_stat_statements.max=10000",
            "parameters.wal_level=replica",
            "hba=local all all peer",
            "hba=hostssl all all 10.0.0.0/24 md5");
    assertThat(directory.resolve("primacy.yaml"))
        .content()
        .contains(
            "cluster: orders-prod",
            "node: pg2-example-com",
            "manager:\n  id: m2",
            "health: 0.0.0.0:8008",
            "key_file: /etc/tls/api.key",
            "hba_file: /srv/orders/etc/pg_hba.conf",
            "socket: /run/orders",
            "shared_buffers: 4GB",
            "admins root postgres",
            "promotion: must_not",
            "reads: false",
            "clone_source: true",
            "upstream: pg3",
            "command: /usr/local/bin/dns")
        .doesNotContain("SECRET", "acknowledge", "max_connections", "replicator");
    assertThat(Files.getPosixFilePermissions(directory.resolve("primacy.yaml")))
        .contains(PosixFilePermission.OTHERS_READ);
    assertThat(Files.getPosixFilePermissions(directory.resolve("cluster.yaml")))
        .doesNotContain(PosixFilePermission.OTHERS_READ);
    assertThat(out().substring(out().indexOf("Not carried over")))
        .contains(
            "slots.debezium",
            "tags.rack",
            "callbacks.on_start",
            "script.command",
            "basebackup.checkpoint",
            "parameters.fsync",
            "parameters.primary_conninfo",
            "restapi.verify_client",
            "replication.sslmode",
            "invented");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | failover.delay=45s | read it only once
          synchronous_mode: false | synchronous.standbys=0 | can lose the last commits
          {synchronous_mode: off, failsafe_mode: true} | failover.max_lag_last_seen=1MB | is always on
          {synchronous_mode: off, maximum_lag_on_failover: 4096} | failover.max_lag_last_seen=4096 | as before
          synchronous_mode: on | synchronous.fallback=30s | is not strict
          postgresql: {parameters: {synchronous_standby_names: "ANY 2 (*)"}} | synchronous.standbys=2 | any standby counts
          """)
  void keepsHowCommitsAndFailoversWait(String given, String setting, String remark)
      throws IOException {
    shared = given;
    assertThat(document()).contains(setting);
    assertThat(out()).contains(remark);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          watchdog: {mode: required, device: /dev/watchdog1} | /dev/watchdog1 | false | true
          watchdog: {mode: automatic} | /dev/watchdog | true | false
          '' | /dev/watchdog | true | false
          watchdog: {mode: off, device: /dev/watchdog1} | '' | false | false
          """)
  void keepsTheWatchdog(String given, String device, boolean isOptional, boolean isOnlyFence)
      throws IOException {
    local = local.replace("watchdog: {mode: required}", given);
    shared = "{ttl: 30, synchronous_mode: false}";
    List<String> document = document();
    assertThat(document).contains(isOnlyFence ? "failover.delay=7s" : "failover.delay=30s");
    assertThat(document.contains("failover.fence=watchdog")).isEqualTo(isOnlyFence);
    String file = Files.readString(directory.resolve("primacy.yaml"));
    assertThat(file.contains("device: " + device)).isEqualTo(!device.isEmpty());
    assertThat(file.contains("optional: true")).isEqualTo(isOptional);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ttl: 30",
        "synchronous_mode:",
        "{ttl: 30, postgresql: {synchronous_mode: false}}",
        "{maximum_lag_on_failover: 1048576, synchronous_cross_site: remote_only}"
      })
  void staysSynchronousUnlessTheClusterSaysOtherwise(String given) throws IOException {
    local += "synchronous_mode: false";
    shared = given.equals("synchronous_mode:") ? "ttl: 30\n" + given : given;

    assertThat(document()).noneMatch(line -> line.matches("synchronous.*|failover.max_lag.*"));
    assertThat(out()).contains("round trip", "synchronous.standbys", "synchronous_mode: false");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {"False,0", "'false',0", "\"OFF\",0", "0,0", "Yes,1", "1,1", "Quorum,1"})
  void knowsPatronisWordsForTrueAndFalse(String word, int standbys) throws IOException {
    shared = "synchronous_mode: " + word;
    assertThat(document()).contains("synchronous.standbys=" + standbys);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void readsFilesThatWereSavedOnWindows(String encoding) throws IOException {
    charset = Charset.forName(encoding);
    local = "\uFEFF" + local.replace("\n", "\r\n");
    shared = "\uFEFFsynchronous_mode: false\r\nttl: 20\r\n";
    assertThat(document()).contains("synchronous.standbys=0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          on | remote_only | true | became synchronous.other_zone
          quorum | Remote_Only | true | became synchronous.other_zone
          on | prefer_remote | true | became synchronous.other_zone
          on | balanced | true | became synchronous.other_zone
          quorum | balanced | false | any standby counts
          on | any | false | any standby counts
          on | local_only | false | also in another zone
          on | prefer_local | false | also in another zone
          off | remote_only | false | has no effect without synchronous_mode
          """)
  void keepsCommitsInAnotherSite(String mode, String sites, boolean isOtherZone, String remark)
      throws IOException {
    local = local.replace("rack: 7", "zone: r7") + "site: EU_West";
    shared = "{synchronous_mode: %s, synchronous_cross_site: %s}".formatted(mode, sites);

    assertThat(document().contains("synchronous.other_zone=true")).isEqualTo(isOtherZone);
    assertThat(directory.resolve("primacy.yaml")).content().contains("zone: eu-west");
    assertThat(out()).contains(remark);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | synchronous_cross_site: remote_only | site is missing
          site: __ | synchronous_cross_site: remote_only | site cannot become agent.tags.zone
          site: a | synchronous_cross_site: remote-only | synchronous_cross_site is none of
          site: a | synchronous_cross_site: balanced, synchronous_node_count: 2 | cannot spread
          '' | synchronous_node_count: 200 | cannot become synchronous.standbys
          """)
  void neverWritesWeakerCommits(String ofHost, String ofCluster, String message)
      throws IOException {
    local += ofHost;
    shared = "{synchronous_mode: on, " + ofCluster + "}";
    assertRefused(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | pg_hba: [WIDE], pg_hba_primary: [NARROW], pg_hba_replica: [] | postgresql.pg_hba_replica
          '' | pg_hba_standby_leader: [NARROW]}, standby_cluster: {host: a | postgresql.pg_hba_standby_leader
          '' | pg_hosts_primary: [a b c] | postgresql.pg_hosts_primary
          '' | parameters_primary: {archive_command: SECRET} | parameters_primary.archive_command
          parameters_replica: {SSL: on} | parameters: {ssl: off} | parameters_replica.SSL
          '' | pg_hba: [NARROW], pg_hba_primary: [host all all all trust] | postgresql.pg_hba_primary
          '' | pg_hosts: [d e f], pg_hosts_primary: [a b c] | postgresql.pg_hosts_primary
          """)
  void refusesADifferenceBetweenRolesThatItCannotKeep(String ofHost, String ofCluster, String key)
      throws IOException {
    addBelowPostgresql(ofHost, ofCluster);
    assertRefused(key);
    assertThat(err()).contains("import again");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          pg_hba: [WIDE] | pg_hba_primary: [NARROW], pg_hba_replica: [NARROW] | cluster.yaml
          pg_hba_primary: [NARROW] | pg_hba: [WIDE], pg_hba_replica: [NARROW] | primacy.yaml
          '' | pg_hba: [NARROW], pg_hba_standby_leader: [WIDE] | cluster.yaml
          pg_hba: [] | pg_hba: [WIDE] | ''
          '' | pg_hba: [WIDE], pg_hba_primary: [], pg_hba_replica: null | ''
          """)
  void carriesOnlyTheRulesThatAreInForce(String ofHost, String ofCluster, String file)
      throws IOException {
    addBelowPostgresql(ofHost, ofCluster);

    assertThat(runImport()).as(this::err).isZero();
    for (String name : List.of("primacy.yaml", "cluster.yaml")) {
      String written = Files.readString(directory.resolve(name));
      assertThat(written).doesNotContain(WIDE);
      assertThat(written.contains(NARROW)).as(name).isEqualTo(name.equals(file));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | parameters: {ssl: off}, parameters_primary: {ssl: on}, parameters_replica: {ssl: on} | parameters.ssl=on
          '' | parameters: {work_mem: 8MB}, parameters_replica: {work_mem: 1GB} | parameters.work_mem=8MB
          '' | parameters_primary: {synchronous_commit: remote_apply} | synchronous.remote_apply=true
          '' | parameters_primary: {synchronous_standby_names: "ANY 2 (*)"} | synchronous.standbys=2
          '' | parameters: {wal_level: logical}, parameters_replica: {wal_level: minimal} | parameters.wal_level=logical
          parameters_primary: {} | parameters: {ssl: on}, parameters_primary: {ssl: off} | parameters.ssl=on
          """)
  void carriesTheParametersThatAreInForce(String ofHost, String ofCluster, String setting)
      throws IOException {
    addBelowPostgresql(ofHost, ofCluster);
    assertThat(document()).contains(setting);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | pg_hba: [WIDE], pg_hba_primary: [NARROW] | hba_primary=NARROW, hba_standby=WIDE
          pg_hba: [WIDE] | pg_hba_replica: [NARROW] | hba_primary=WIDE, hba_standby=NARROW
          pg_hba_primary: [WIDE] | pg_hba_primary: [NARROW], pg_hba_replica: [NARROW] | hba_primary=WIDE, hba_standby=NARROW
          '' | pg_ident_replica: [d e f] | ident_primary=admins root postgres, ident_standby=d e f
          '' | parameters_replica: {pgaudit.log: all} | parameters_standby.pgaudit.log=all
          parameters: {JIT: on} | parameters_replica: {jit: off} | parameters_primary.jit=on, parameters_standby.jit=off
          """)
  void carriesWhatDependsOnTheRole(String ofHost, String ofCluster, String settings)
      throws IOException {
    addBelowPostgresql(ofHost, ofCluster);

    assertThat(document())
        .filteredOn(setting -> setting.matches("\\w+_(primary|standby)[.=].*"))
        .containsExactlyInAnyOrder(
            settings.replace("WIDE", WIDE).replace("NARROW", NARROW).split(", "));
    assertThat(directory.resolve("primacy.yaml")).content().doesNotContain(WIDE, "jit");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "manage_synchronized_standby_slots: true",
        "primary_race_backoff: 5",
        "site: a",
        "permanent_slots: {a: {type: physical}}",
        "postgresql: {synchronous_cross_site: any, data_dir: /a, parameters_replica: {jit: off}}",
        "pg_hba_primary: [local all all peer]"
      })
  void neverDeniesASettingThatPrimacyHas(String given) throws IOException {
    local = local.replace("invented: SECRET", "site: fra");
    shared = "ttl: 30\n" + given;

    assertThat(runImport()).as(this::err).isZero();
    assertThat(out()).contains(given.replaceFirst(":.*", "")).doesNotContain("no such setting");
  }

  @Test
  void knowsEverySettingOfPatroni5() throws IOException {
    local =
        Files.readString(Path.of("src/test/resources/patroni/all-of-5.0.yml"))
            .replace("BIN", directory.toString());
    shared = "";

    assertThat(document()).contains("synchronous.other_zone=true", "source.slot=west");
    assertThat(directory.resolve("primacy.yaml"))
        .content()
        .contains("zone: fra", "log:\n  level: error\n  format: json");
    assertThat(out())
        .contains("primacy_standby_leader", "manager.fences")
        .doesNotContain("no such setting", "Patroni ignores it here", "every standby must stream");
  }

  private void addBelowPostgresql(String ofHost, String ofCluster) {
    UnaryOperator<String> expand = text -> text.replace("WIDE", WIDE).replace("NARROW", NARROW);
    local = local.replace("  callbacks:", "  " + expand.apply(ofHost) + "\n  callbacks:");
    shared = "{ttl: 30, postgresql: {" + expand.apply(ofCluster) + "}}";
  }

  @Test
  void neverCarriesAPartOfTheClientRules() throws IOException {
    shared = shared.replace("all peer", "all trust");
    assertThat(document()).noneMatch(line -> line.startsWith("hba"));
    assertThat(out()).contains("postgresql.pg_hba");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          invented: SECRET | restapi: {listen: '*:8009'} | is written twice
          invented: SECRET | pg_hba: [local all all peer] | belongs directly below postgresql
          invented: SECRET | create_replica_methods: [wal_g] | belongs directly below postgresql
          invented: SECRET | synchronous_mode: true | belongs at the top of patronictl edit-config
          bin_dir: .* | bin_dir: /none/postgresql/13/bin | has PostgreSQL 13, but Primacy is tested
          bin_dir: .* | bin_dir: /none/postgresql/20/bin | has PostgreSQL 20, but Primacy is tested
          bin_dir: .* | bin_dir: /none/pgsql-9.6/bin/ | has PostgreSQL 9, but Primacy is tested
          bin_dir: .* | bin_dir: /none | primacy config apply
          max_connections: 500 | max_wal_senders: 5 | write 10 or more
          rack: 7 | nostream: true | every standby must stream
          invented: SECRET | site: fra | does not prefer the old primary's zone
          /run/orders | . | socket is in the data directory
          10.0.0.12:2379 | 10.0.0.14:2379 | this host is none of the managers' hosts
          """)
  void namesWhatWouldSurpriseLater(String usual, String unusual, String remark) throws IOException {
    local = local.replaceFirst(usual, unusual);
    shared = shared.replaceFirst(usual, unusual);

    assertThat(runImport()).as(this::err).isZero();
    assertThat(out()).contains(remark);
  }

  @Test
  void writesNothingForAnUntestedPostgresql(@TempDir Path programs) throws IOException {
    local =
        local.replaceFirst(
            "bin_dir: .*", "bin_dir: " + VersionedBinaries.create(programs, "20devel"));

    assertThat(runImport()).isNotZero();
    assertThat(err()).contains("has PostgreSQL 20, but Primacy is tested");
    assertThat(directory.resolve("primacy.yaml")).doesNotExist();
  }

  @Test
  void takesOnlyTheLastOfTwoSectionsAsPatroniDoes() throws IOException {
    local += "restapi: {listen: '*:8009'}";

    assertThat(runImport()).isZero();
    assertThat(directory.resolve("primacy.yaml"))
        .content()
        .contains(":8009")
        .doesNotContain("api.key");
  }

  @Test
  void keepsThePathsOfOneHostOutOfTheClustersFile() throws IOException {
    shared = shared.replace("archive_mode: true", "data_directory: /srv/orders/data");

    assertThat(document()).noneMatch(line -> line.contains("data_directory"));
  }

  @ParameterizedTest
  @CsvSource({"encoding: UTF8", "checkpoint: fast"})
  void keepsWalOnItsOwnDisk(String optionOfInitdbOrBasebackup) throws IOException {
    local = local.replace(optionOfInitdbOrBasebackup, "waldir: /wal/orders");

    assertThat(document()).isNotEmpty();
    assertThat(directory.resolve("primacy.yaml")).content().contains("wal_dir: /wal/orders");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          host: 10.1.0.1 | source.hosts=10.1.0.1:5432 | keeps the slot standby_cluster
          host: "a, fd00::1", port: 5433 | source.hosts=a:5433,[fd00::1]:5433 | that role's password
          host: "a,b", port: "1,2" | source.hosts=a:1,b:2 | that role's password
          host: a, primary_slot_name: west | source.slot=west | that role's password
          restore_command: cp /east/%f %p | source.archive=true | change that after a promotion
          host: a, recovery_min_apply_delay: 1h | source.hosts=a:5432 | has no settings of its own
          """)
  void keepsTheSourceOfAStandbyCluster(String given, String setting, String remark)
      throws IOException {
    shared += "standby_cluster: {" + given + "}";

    assertThat(document()).contains(setting);
    assertThat(out()).contains(remark).doesNotContain("write a new password");
    assertThat(directory.resolve("primacy.yaml")).content().contains("user: replicator");
  }

  @Test
  void clonesAStandbyClusterByItsOwnMethod() throws IOException {
    shared =
        """
        standby_cluster: {host: a, create_replica_methods: [east, basebackup]}
        postgresql: {east: {command: pgbackrest --stanza=east restore}}
        """;

    assertThat(document())
        .contains("clone.command=pgbackrest --stanza=east restore --pg1-path=\"%d\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          host: a, port: "1,2" | one for each host
          host: a, port: SECRET | cannot become source.hosts
          """)
  void neverDropsTheSource(String given, String message) throws IOException {
    shared += "standby_cluster: {" + given + "}";

    assertRefused(message);
  }

  @Test
  void overwritesNothing() throws IOException {
    Path mine = Files.writeString(directory.resolve("cluster.yaml"), "mine");
    assertRefused("exists already");
    assertThat(mine).hasContent("mine");
  }

  @Test
  void noticesTheSameFileTwice() throws IOException {
    shared = local;
    assertRefused("is not the output of patronictl show-config");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          (?s).* | '' | has no keys
          invented: SECRET | a: *SECRET | is not valid YAML
          invented: SECRET | a: &a [*a] | too many values
          data_dir | other | has no postgresql.data_dir
          invented: SECRET | citus: {group: 0} | leave this cluster with Patroni
          invented: SECRET | kubernetes: {namespace: a} | leave this cluster with Patroni
          Orders_Prod | __ | --name
          0.0.0.0:8008 | SECRET | restapi.listen
          nosync: no | nosync: SECRET | tags.nosync
          nosync: no | nosync: n | tags.nosync
          """)
  void badInputGetsOneMessage(String good, String bad, String message) throws IOException {
    local = local.replaceFirst(good, bad);
    assertRefused(message);
  }

  private void assertRefused(String message) throws IOException {
    assertThat(runImport()).isOne();
    assertThat(err()).hasLineCount(1).contains("nothing was written", message);
    assertThat(directory.resolve("primacy.yaml")).doesNotExist();
  }
}
