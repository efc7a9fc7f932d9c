package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentMemory.DataTokens;
import dev.primacy.core.report.AgentMemory.Enrolment;
import dev.primacy.core.report.AgentMemory.ReplacedData;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A node checks the cluster's configuration with its own PostgreSQL, uses it, and keeps it. */
@ExtendWith(OrdinaryUser.class)
class ClusterConfigurationIT {

  private static final AgentMemory ENROLLED =
      new AgentMemory(
          Enrolment.at(0),
          OrderStamp.NONE,
          new Goal.Detached(),
          ReplacedData.NEVER,
          Epoch.NONE,
          DataTokens.NONE,
          RecordCopy.NONE);

  private TestCluster cluster;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aCheckNamesEachKindOfMistake() throws Exception {
    TestServer server = cluster.primary("a");
    server.local.reconfigure(server.config.with(Map.of(), List.of()));
    Map<String, String> mistakes =
        Map.ofEntries(
            Map.entry("wrok_mem=1MB", "unrecognized"),
            Map.entry("work_mem=much", "invalid value"),
            Map.entry("fsync=off", "set by Primacy itself, to 'on'"),
            Map.entry("port=1", "agent.postgres.listen"),
            Map.entry("max_connections=2", "must be less than"),
            Map.entry("shared_buffers=7TB", "shared memory"),
            Map.entry("shared_preload_libraries=nosuch", "not installed"),
            Map.entry("session_preload_libraries=nosuch", "not installed"),
            Map.entry(
                "shared_preload_libraries=auto_explain;auto_explain.log_analyze=7", "Boolean"),
            Map.entry(
                "hba=host all all all ldap ldapbindpasswd=secret", "'host all all all ldap ...'"),
            Map.entry("huge_pages=on;shared_buffers=7TB", "of huge pages"),
            Map.entry("logging_collector=on;log_directory=/no/such", "write to /no"),
            Map.entry("unix_socket_group=nosuch", "would not start"),
            Map.entry("ssl=on", "server.crt"),
            Map.entry(
                "hba=host all all 10.0.0.0/99 md5",
                "hba: 'host all all 10.0.0.0/99 md5': invalid CIDR"),
            Map.entry("hba=hostssl all all all md5", "SSL is disabled"),
            Map.entry("ident=map /( app", "invalid regular expression"),
            Map.entry("ident=map app", "missing entry"));
    assertThat(mistakes.entrySet())
        .allSatisfy(mistake ->
            assertThat(
                    server.local.checkConfiguration(version(2, mistake.getKey())).getProblemsList())
                .singleElement()
                .asString()
                .contains(mistake.getValue()));
  }

  @Test
  void aCheckNamesAllMistakesAtOnce() throws Exception {
    TestServer server = cluster.primary("a");
    String pasted =
        String.join(
            ";",
            "port=1",
            "synchronous_commit=off",
            "wal_level=minimal",
            "checkpoint_segments=32",
            "lc_time=xx_XX",
            "work_mem=much",
            "max_connections=2",
            "shared_preload_libraries=nosuch,auto_explain,neither",
            "auto_explain.log_analyze=7",
            "logging_collector=on",
            "log_directory=/no/such",
            "ssl=on",
            "ssl_cert_file=/no/ssl/a.pem",
            "ssl_key_file=/no/ssl/a.key",
            "unix_socket_group=nogroupatall",
            "hba=hostssl all all 10.0.0.0/99 md5",
            "ident=map /( app");
    server.local.reconfigure(server.config.with(Map.of(), List.of()));

    List<String> problems = server.local.checkConfiguration(version(2, pasted)).getProblemsList();

    assertThat(problems)
        .map(problem -> problem.replace("parameters.", "").split("[: ]", 2)[0])
        .containsExactlyInAnyOrder(
            "port",
            "synchronous_commit",
            "wal_level",
            "checkpoint_segments",
            "lc_time",
            "work_mem",
            "max_connections",
            "shared_preload_libraries",
            "shared_preload_libraries",
            "auto_explain.log_analyze",
            "log_directory",
            "ssl_cert_file",
            "ssl_key_file",
            "unix_socket_group",
            "hba",
            "ident");
    assertThat(problems.toString()).contains("max_wal_size", "install this locale");
  }

  /** A new host, or one whose file loses that line, could not use the configuration. */
  @Test
  void aCheckRefusesABadValueThatTheHostOverrides() throws Exception {
    TestServer server = cluster.primary("a");
    assertThat(server.local.checkConfiguration(version(2, "shared_buffers=-3")).getProblemsList())
        .singleElement()
        .asString()
        .contains("parameters.shared_buffers", "outside the valid range");
  }

  @Test
  void aCheckKnowsWhatReplicationSlotsNeedAtTheNextStart() throws Exception {
    TestServer server = cluster.server("a");
    offer(server, 0, 1, version(2, "wal_level=logical"));
    server.does(new CreateDatabaseCluster(1));
    server.does(new LocalEffect.LoadRule(2, DurabilityRule.NONE_REQUIRED));
    server.execute("select pg_create_physical_replication_slot('backup')");
    assertThat(server.local.checkConfiguration(version(3, "work_mem=5MB")).getProblemsList())
        .isEmpty();

    server.execute("select pg_create_logical_replication_slot('changes', 'pgoutput')");
    var problems = server.local.checkConfiguration(version(3, "work_mem=5MB")).getProblemsList();
    if (server.config.readMajorVersion() >= 19) {
      assertThat(problems).isEmpty(); // wal_level=replica is enough
    } else {
      assertThat(problems).singleElement().asString().contains("changes needs wal_level=logical");
    }
    assertThat(
            server
                .local
                .checkConfiguration(version(3, "wal_level=logical;max_replication_slots=1"))
                .getProblemsList())
        .singleElement()
        .asString()
        .contains("there are 2 slots");
    assertThat(
            server
                .local
                .checkConfiguration(version(3, "wal_level=logical;huge_pages=try"))
                .getProblemsList())
        .isEmpty();
  }

  @Test
  void onlyANodeThatHasTheDefaultRuleWouldLoseIt() throws Exception {
    TestServer server = cluster.primary("a");
    ClusterConfiguration first = version(2, "hba=local b b peer");
    Files.write(
        server.config.hbaFile(), LocalServerSettings.DEFAULT_HBA, StandardOpenOption.APPEND);
    assertThat(server.local.checkConfiguration(first).getLosesDefaultRule()).isTrue();

    server.local.reconfigure(server.config.with(Map.of(), List.of("local a a peer")));
    Files.writeString(server.config.hbaFile(), "local all all peer\n");
    assertThat(server.local.checkConfiguration(first).getLosesDefaultRule()).isFalse();
  }

  @Test
  void aCheckAcceptsAPastedListAndSaysWhatWouldNotApplyAtOnce() throws Exception {
    TestServer server = cluster.primary("a");
    server.execute("alter system set work_mem = '5MB'");

    ConfigurationChecked checked =
        server.local.checkConfiguration(
            version(
                2,
                "work_mem=6MB;shared_buffers=20MB;wal_level=hot_standby;fsync=true;hot_standby=on;password_encryption=scram-sha-256;listen_addresses=localhost;include_dir=conf.d;logging_collector=on;max_files_per_process=1000;track_commit_timestamp=false;wal_buffers=-1;track_activity_query_size=1024;port=%d;data_directory=%s/"
                    .formatted(server.config.listen().port(), server.config.dataDir())));

    assertThat(checked.getProblemsList()).isEmpty();
    assertThat(checked.getNeedsRestartList()).containsExactly("logging_collector");
    assertThat(checked.getOverriddenList())
        .containsExactly(
            "shared_buffers is overridden by the host's file",
            "work_mem is overridden by ALTER SYSTEM");
  }

  @Test
  void aCheckNamesWhatCanHaveNoEffect() throws Exception {
    TestServer server = cluster.primary("a");
    server.local.reconfigure(
        server.config.with(server.config.parameters(), List.of("host all all 10.0.0.0/8 md5")));
    ConfigurationChecked checked =
        server.local.checkConfiguration(
            version(2, "archive_command=true;hba=host all intern 10.1.0.0/16 reject"));
    assertThat(checked.getOverriddenList())
        .containsExactly(
            "archive_command has no effect while archive_mode is off",
            "the rule 'host all intern 10.1.0.0/16 reject' has no effect, because"
                + " 'host all all 10.0.0.0/8 md5' comes first in pg_hba.conf");
  }

  @Test
  void theHostComesFirstAndTheLastUsableVersionSurvivesARestart() throws Exception {
    TestServer server = cluster.primary("a");
    server.local.reconfigure(
        server.config.with(server.config.parameters(), List.of("host all all 10.1.0.0/16 reject")));
    offer(
        server,
        0,
        10,
        version(
            2,
            "work_mem=6MB;shared_buffers=20MB;hba=host all all 10.2.0.0/16 md5;ident=people ann app"));
    awaitVersion(server, 2);
    assertThat(server.sql("show work_mem")).isEqualTo("6MB");
    assertThat(
            server.sql(
                "select string_agg(address, ' ') from pg_hba_file_rules where address <> 'all'"))
        .isEqualTo("10.1.0.0 10.2.0.0");
    assertThat(server.sql("select sys_name from pg_ident_file_mappings")).isEqualTo("ann");

    offer(server, 0, 11, version(3, "work_mem=7MB;shared_preload_libraries=nosuch"));
    assertThat(server.details().getFindingsList()).anyMatch(f -> f.getCause().contains("nosuch"));
    server.does(new Stop());
    server.restartAgent();
    server.local.configuration().load(ENROLLED);
    offer(server, 0, 9, version(1, "work_mem=5MB"));
    server.does(new StartDetached());
    assertThat(server.sql("show work_mem")).isEqualTo("6MB");
    assertThat(server.sql("show shared_buffers")).isEqualTo("16MB");

    // Recovered managers count, even with a lower version, and the former ones no longer do.
    offer(server, 1, 1, version(1, "work_mem=8MB"));
    offer(server, 0, 12, version(4, "work_mem=9MB"));
    awaitVersion(server, 1);
    assertThat(server.sql("show work_mem")).isEqualTo("8MB");

    // Without its state file, an agent leaves the settings alone, and follows any new cluster.
    server.restartAgent();
    server.local.configuration().load(AgentMemory.UNENROLLED);
    awaitVersion(server, 0);
    assertThat(server.config.dataDir().resolve("primacy.conf")).content().contains("8MB");
    offer(server, 0, 1, version(1, "work_mem=3MB"));
    awaitVersion(server, 1);
  }

  @Test
  void aBadLocaleCanBeCorrectedAndARewindWorksWithUnusualOptions() throws Exception {
    TestServer old = cluster.server("a");
    TestServer next = cluster.server("b");
    next.local.configuration().load(AgentMemory.UNENROLLED);
    ClusterConfiguration bad = version(2, "initdb.locale=xx_XX");
    offer(old, 0, 1, bad);
    offer(next, 0, 1, bad);
    old.refuses(new CreateDatabaseCluster(1));
    assertThat(old.facts().describeTrouble().orElseThrow()).contains("invalid locale name");

    ClusterConfiguration unusual =
        version(
            3,
            "initdb.locale=C;initdb.encoding=LATIN1;initdb.data_checksums=false;initdb.wal_segsize=2"
                + (hasIcu(old) ? ";initdb.locale_provider=icu;initdb.icu_locale=de-DE" : ""));
    offer(old, 0, 2, unusual);
    old.does(new CreateDatabaseCluster(1));
    old.does(new LocalEffect.LoadRule(2, DurabilityRule.NONE_REQUIRED));
    assertThat(
            old.sql(
                "select string_agg(setting, ' ' order by name) from pg_settings where name in ('data_checksums', 'server_encoding', 'wal_segment_size')"))
        .isEqualTo("off LATIN1 2097152");
    old.execute("create table public.t as select 1 as i");
    next.does(new Clone(old.address(), 3));
    next.refuses(new StartDetached());
    offer(next, 0, 2, unusual);
    next.does(new StartDetached());
    TestCluster.await().until(() -> next.standby().settled());
    next.does(new LocalEffect.Promote(new Timeline(2, 4), 4, DurabilityRule.NONE_REQUIRED));
    old.execute("insert into public.t select generate_series(1, 50000)");
    next.execute("insert into public.t values (2)");
    old.does(new Stop());

    old.does(new LocalEffect.Rewind(next.address(), 5));
    old.does(new StartDetached());
    TestCluster.attach(old, next, 6);
    TestCluster.await().until(() -> old.sql("select sum(i) from public.t").equals("3"));
  }

  @Test
  void aPrimaryLowersALimitInPlaceAndAStandbyWithTooLittleRestartsOnceDetached() throws Exception {
    TestServer primary = cluster.primary("a");
    TestServer standby = cluster.standby("b", primary, 20);
    offer(primary, 0, 1, version(2, "max_wal_senders=8;max_prepared_transactions=3"));
    primary.stopCleanly();
    standby.does(new LocalEffect.Detach());
    primary.does(new StartDetached());
    primary.restartAgent(
        primary.config.withClusterConfiguration(
            version(2, "max_wal_senders=8;max_prepared_transactions=3")));
    TestCluster.await().until(() -> primary.facts().server() instanceof ObservedServer.Standby);
    primary.does(new LocalEffect.Promote(new Timeline(2, 21), 21, DurabilityRule.NONE_REQUIRED));
    assertThat(primary.sql("show max_wal_senders")).isEqualTo("8");
    assertThat(primary.details().getFindingsList()).isEmpty();

    standby.local.setGoal(
        new Goal.BeStandby(
            primary.address(),
            standby.grant(22),
            new MaxWalEndToFollow(primary.primary().lineage(), Optional.empty())));
    TestCluster.attach(standby, primary, 22);
    TestCluster.await().until(() -> standby.facts().limits().tooLow());
    // The plan for a streaming standby runs once a second.
    TestCluster.await().during(Duration.ofMillis(1200)).until(() -> standby.standby().receiving());

    standby.does(new LocalEffect.Detach());
    assertThat(standby.standby().settled()).as("a promotion would end it").isFalse();
    TestCluster.await()
        .until(
            () -> standby.facts().server() instanceof ObservedServer.Down down && !down.attached());
    offer(standby, 0, 1, version(2, "max_wal_senders=8"));
    standby.does(new StartDetached());
    assertThat(standby.facts().limits().tooLow()).isFalse();
    assertThat(standby.sql("show max_prepared_transactions")).isEqualTo("3");
    assertThat(standby.sql("show max_wal_senders")).isEqualTo("8");
  }

  @Test
  void aPrimaryThatWantedToLowerALimitStillBecomesAHotStandby() throws Exception {
    TestServer server = cluster.primary("a");
    offer(server, 0, 1, version(2, "max_wal_senders=8"));
    server.stopCleanly();
    server.does(new StartDetached());
    server.refuses(
        new LocalEffect.Attach(new ObservedServer.Upstream("127.0.0.1:1", "a"), 20, Lineage.FIRST));
    server.does(new StartDetached());
    assertThat(server.sql("show max_wal_senders")).isEqualTo("10");
  }

  private static void offer(
      TestServer server, long generation, long index, ClusterConfiguration configuration) {
    server
        .local
        .configuration()
        .offer(
            new OrderStamp(new RecoveryGeneration(generation, 0), Epoch.NONE, 1, index),
            Optional.of(configuration));
    server.local.configuration().update();
  }

  private static void awaitVersion(TestServer server, long version) {
    TestCluster.await().until(() -> server.details().getConfigurationVersion() == version);
  }

  static ClusterConfiguration version(long version, String settings) {
    SortedMap<String, String> parameters = new TreeMap<>();
    SortedMap<String, String> initdb = new TreeMap<>();
    for (String setting : settings.split(";", -1)) {
      String[] parts = setting.split("=", 2);
      (setting.startsWith("initdb.") ? initdb : parameters)
          .put(parts[0].replace("initdb.", ""), parts[1]);
    }
    List<String> hba = Optional.ofNullable(parameters.remove("hba")).stream().toList();
    List<String> ident = Optional.ofNullable(parameters.remove("ident")).stream().toList();
    return new ClusterConfiguration(
        version,
        Policy.QUORUM,
        new PostgresConfiguration(
            parameters, hba, ident, initdb, BackupSettings.DEFAULT, CloneSettings.DEFAULT));
  }

  private static boolean hasIcu(TestServer server) {
    List<String> command = List.of(server.config.binaryPath("pg_config").toString(), "--configure");
    if (ProgramRunner.run(command, "", Duration.ofMinutes(1))
        .lastLine()
        .contains("--without-icu")) {
      System.out.println("this PostgreSQL was built without ICU, so the test uses no ICU locale");
      return false;
    }
    return true;
  }
}
