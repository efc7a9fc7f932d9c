package dev.primacy.agent.local;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONNECTIONS_TAKEN;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_EFFECT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_OVERRIDDEN;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_PREVENTS_START;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RAISED_TO_START;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_RULE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_SETTING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the configuration file of a host says is what its PostgreSQL server does. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class HostSettingsIT {

  private static final String BY_HAND = "host app app 10.9.0.0/16 scram-sha-256";
  private static final String RULES =
      "select coalesce(string_agg(address, ' '), '') from pg_hba_file_rules"
          + " where address like '10.%'";

  private static final String CLIENTS =
      "select count(*) from pg_stat_activity where backend_type = 'client backend'";

  private TestCluster cluster;
  private TestServer primary;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    primary = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void changedParametersReachARunningServerWithoutARestart() throws Exception {
    int postmaster = primary.postmaster();
    primary.restartAgent(with(primary, Map.of("work_mem", "64MB")));
    awaitSetting(primary, "work_mem", "64MB");
    primary.local.reconfigure(with(primary, Map.of("work_mem", "65MB")));
    awaitSetting(primary, "work_mem", "65MB");
    primary.local.reconfigure(primary.config);
    awaitSetting(primary, "work_mem", "4MB");
    assertThat(primary.postmaster()).isEqualTo(postmaster);
  }

  @Test
  void theSessionOfAClientOutlastsAnOutageOfAlmostTwoMinutes() throws Exception {
    // On a Unix socket, SHOW says 0.
    assertThat(
            observe(primary)
                .sql(
                    "select string_agg(reset_val, ' ' order by name) from pg_settings"
                        + " where name like 'tcp_keepalives_%'"))
        .as("count, idle and interval")
        .isEqualTo("58 4 2");
  }

  @Test
  void whatNeedsARestartIsReportedUntilThen() throws Exception {
    primary.local.reconfigure(with(primary, Map.of("shared_buffers", "17MB")));
    ServerFinding pending = await(primary, SERVER_FINDING_KIND_RESTART_PENDING);
    assertThat(pending.getName()).isEqualTo("shared_buffers");
    assertThat(pending.getValue()).isEqualTo("16MB");
    assertThat(pending.getOther()).isEqualTo("17MB");
    primary.does(new Stop());
    primary.does(new StartDetached());
    TestCluster.await().until(() -> primary.facts().limits().values().size() == 5);
    assertThat(find(primary, SERVER_FINDING_KIND_RESTART_PENDING)).isEmpty();
    assertThat(primary.sql("show shared_buffers")).isEqualTo("17MB");
  }

  /** PostgreSQL leaves {@code pending_restart} set if no line names the setting any more. */
  @Test
  void aValueThatIsWithdrawnNeedsNoRestart() throws Exception {
    execute(primary, "alter system set max_files_per_process = 1000"); // the default
    primary.does(new Stop());
    primary.does(new StartDetached());
    primary.local.reconfigure(with(primary, Map.of("huge_pages", "off", "wal_buffers", "1MB")));
    await(primary, SERVER_FINDING_KIND_RESTART_PENDING);
    execute(primary, "alter system reset max_files_per_process");
    primary.local.reconfigure(with(primary, Map.of("work_mem", "5MB")));
    awaitSetting(primary, "work_mem", "5MB");
    TestCluster.await().until(() -> find(primary, SERVER_FINDING_KIND_RESTART_PENDING).isEmpty());
  }

  @Test
  void thatClientsUseAllConnectionsIsReportedUntilTheyLeave() throws Exception {
    assertThat(find(primary, SERVER_FINDING_KIND_CONNECTIONS_TAKEN)).isEmpty();
    List<SuperuserSession> clients = new ArrayList<>();
    try {
      while (Integer.parseInt(primary.sql(CLIENTS)) <= 37) { // one of them asks
        clients.add(primary.session());
        clients.getLast().execute("select 1");
      }
      assertThat(await(primary, SERVER_FINDING_KIND_CONNECTIONS_TAKEN).getOther()).isEqualTo("40");
    } finally {
      clients.forEach(SuperuserSession::close);
    }
    TestCluster.await().until(() -> find(primary, SERVER_FINDING_KIND_CONNECTIONS_TAKEN).isEmpty());
  }

  @Test
  void changedClientRulesApplyAndThoseMadeByHandStay() throws Exception {
    addByHand(primary.config.hbaFile(), BY_HAND);
    primary.local.reconfigure(
        primary.config.with(
            primary.config.parameters(), List.of("host all all 10.1.0.0/16 scram-sha-256")));
    TestCluster.await().until(() -> observe(primary).sql(RULES).equals("10.1.0.0 10.9.0.0"));
    primary.local.reconfigure(primary.config);
    TestCluster.await().until(() -> observe(primary).sql(RULES).equals("10.9.0.0"));
  }

  @Test
  void aClientRuleThatTheServerCannotReadIsReportedAndDoesNotStay() throws Exception {
    String before = Files.readString(primary.config.hbaFile());
    String broken = "host all all 10.1.0.0/99 ldap ldapbindpasswd=secret";
    primary.local.reconfigure(primary.config.with(primary.config.parameters(), List.of(broken)));
    ServerFinding refused = await(primary, SERVER_FINDING_KIND_UNREADABLE_RULE);
    assertThat(refused.getOther()).isEqualTo("host all all 10.1.0.0/99 ldap ...");
    assertThat(refused.getCause()).contains("invalid");
    assertThat(Files.readString(primary.config.hbaFile()))
        .doesNotContain(broken)
        .contains(before.lines().filter(l -> l.startsWith("host replication")).toList());
  }

  @Test
  void aClientRuleThatNeverMatchesIsReported() throws Exception {
    String rule =
        "host replication %s 10.1.0.0/16 reject".formatted(primary.config.replication().user());
    primary.local.reconfigure(primary.config.with(primary.config.parameters(), List.of(rule)));
    assertThat(await(primary, SERVER_FINDING_KIND_NO_EFFECT).getCause())
        .contains(rule, "all scram-sha-256");
    primary.local.reconfigure(primary.config);
    TestCluster.await().until(() -> find(primary, SERVER_FINDING_KIND_NO_EFFECT).isEmpty());
  }

  @Test
  void programsOfTheServerGetTheDataDirectory() throws Exception {
    Path file = primary.config.stateDir().resolve("seen");
    execute(primary, "copy (select where false) to program 'echo $PGDATA >%s'".formatted(file));
    assertThat(file).hasContent(primary.config.dataDir().toString());
  }

  @Test
  void alterSystemThatContradictsTheFileIsReported() throws Exception {
    primary.local.reconfigure(with(primary, Map.of("work_mem", "64MB")));
    awaitSetting(primary, "work_mem", "64MB");
    execute(primary, "alter system set work_mem = '1GB'");
    ServerFinding overridden = await(primary, SERVER_FINDING_KIND_OVERRIDDEN);
    assertThat(overridden)
        .isEqualTo(
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_OVERRIDDEN)
                .setName("work_mem")
                .setValue("1GB")
                .setOther("64MB")
                .setCause("ALTER SYSTEM")
                .build());
    execute(primary, "alter system reset work_mem");
    TestCluster.await().until(() -> find(primary, SERVER_FINDING_KIND_OVERRIDDEN).isEmpty());
  }

  @Test
  void aLineThatWouldTakeTheServerFromItsAgentStaysAndIsReported() throws Exception {
    execute(primary, "alter system set port = 1");
    primary.restartAgent();
    assertThat(await(primary, SERVER_FINDING_KIND_PREVENTS_START).getCause())
        .contains("postgresql.auto.conf:");
    assertThat(primary.config.directory().readAutoConf().getValue("port")).hasValue("1");
  }

  @Test
  void noServerStartsWithTheFilesOfAnother() throws Exception {
    primary.does(new Stop());
    primary.parameter("include_dir", "conf.d");
    Path included = Files.createDirectory(primary.config.dataDir().resolve("conf.d"));
    Files.writeString(included.resolve("a.conf"), "include 'more'\n");
    Path more = included.resolve("more");
    for (String line :
        List.of(
            "data_directory = '/other'",
            "Data_Directory'/other' # x",
            "hba_file '/other'",
            "unix_socket_directories = ''",
            "port 1",
            "hot_standby = no",
            "wal_level=minimal")) {
      Files.writeString(more, "# first\n" + line);
      primary.refuses(new StartDetached());
      assertThat(primary.facts().describeTrouble().orElseThrow())
          .as(line)
          .contains(more + ":2 sets");
    }
    Files.writeString(
        more,
        "data_directory = '%s/'\nx.long = '%s'"
            .formatted(primary.config.dataDir(), "x".repeat(20_000)));
    primary.does(new StartDetached());
  }

  @Test
  void aRemovedSettingThatWaitsForARestartIsNoUnreadableLine() throws Exception {
    execute(primary, "alter system set max_files_per_process = 900");
    primary.does(new Stop());
    primary.does(new StartDetached());
    execute(primary, "alter system reset max_files_per_process");
    assertThat(await(primary, SERVER_FINDING_KIND_RESTART_PENDING).getName())
        .isEqualTo("max_files_per_process");
    assertThat(find(primary, SERVER_FINDING_KIND_UNREADABLE_SETTING)).isEmpty();
  }

  @Test
  void sslAndARuleThatNeedsItApplyTogether() throws Exception {
    // The setting is enough for the rule. The server only logs that it has no certificate.
    primary.local.reconfigure(
        primary.config.with(
            with(primary, Map.of("ssl", "on")).parameters(),
            List.of("hostssl all all 10.1.0.0/16 scram-sha-256")));
    TestCluster.await().until(() -> observe(primary).sql(RULES).equals("10.1.0.0"));
    assertThat(find(primary, SERVER_FINDING_KIND_UNREADABLE_RULE)).isEmpty();
  }

  @Test
  void aSettingWithWhichTheServerDoesNotStartStays() throws Exception {
    execute(primary, "alter system set shared_preload_libraries = 'nosuch'");
    primary.does(new Stop());
    primary.refuses(new StartDetached());
    assertThat(primary.facts().describeTrouble().orElseThrow()).contains("nosuch");
    assertThat(primary.config.directory().readAutoConf().getValue("shared_preload_libraries"))
        .hasValue("nosuch");
  }

  @Test
  void aLineThatPostgresCannotReadIsReported() throws Exception {
    primary.parameter("wrok_mem", "64MB");
    ServerFinding unreadable = await(primary, SERVER_FINDING_KIND_UNREADABLE_SETTING);
    assertThat(unreadable.getCause()).contains("postgresql.conf:", "unrecognized");
  }

  @Test
  void aNewReplicaHasTheSettingsOfItsOwnHost() throws Exception {
    execute(primary, "alter system set shared_buffers = '900GB'");
    execute(primary, "alter system set work_mem = '1GB'");
    addByHand(primary.config.configFile(), "shared_buffers = '800GB'");
    addByHand(primary.config.hbaFile(), BY_HAND);
    TestServer replica = cluster.server("b");
    replica.does(new Clone(primary.address(), 31));
    replica.does(new StartDetached());
    assertThat(replica.sql("show shared_buffers")).isEqualTo("16MB");
    assertThat(replica.sql("show work_mem")).isEqualTo("4MB");
    assertThat(replica.sql(RULES)).as("a new node takes over the rules").isEqualTo("10.9.0.0");
  }

  @Test
  void aClonedNodeKeepsWhatPeopleHaveChangedThere() throws Exception {
    TestServer replica = cluster.detached("b");
    execute(replica, "alter system set work_mem = '7MB'");
    addByHand(replica.config.hbaFile(), BY_HAND);
    Files.write(
        replica.config.configFile(),
        "# gr\u00f6\u00dfer\nmaintenance_work_mem = '9MB'\nshared_buffers = '17MB'\n"
            .getBytes(StandardCharsets.ISO_8859_1),
        StandardOpenOption.APPEND);
    replica.does(new Stop());
    replica.does(new Clone(primary.address(), 31));
    replica.does(new StartDetached());
    assertThat(replica.sql("show work_mem")).isEqualTo("7MB");
    assertThat(replica.sql("show maintenance_work_mem")).isEqualTo("9MB");
    assertThat(replica.sql("show shared_buffers")).as("a later line still wins").isEqualTo("17MB");
    assertThat(replica.sql(RULES)).isEqualTo("10.9.0.0");
    assertThat(replica.sql("show port"))
        .isEqualTo(Integer.toString(replica.config.listen().port()));
  }

  /** With fewer connections than its primary had, PostgreSQL refuses to start a standby. */
  @Test
  void aStandbyStartsEvenIfItsHostAllowsFewerConnectionsThanThePrimary() throws Exception {
    primary.parameter("logging_collector", "on");
    execute(primary, "alter system set max_connections = 80");
    primary.does(new Stop());
    primary.does(new StartDetached());
    assertThat(primary.sql("show max_connections")).isEqualTo("80");
    execute(primary, "alter system reset max_connections");
    execute(primary, "select pg_promote()");
    execute(primary, "checkpoint");
    primary.does(new Stop());
    // The server has to be started twice, which may take longer than one attempt.
    TestCluster.await().until(() -> primary.local.perform(new StartDetached()));
    assertThat(primary.sql("show max_connections")).isEqualTo("80");
    ServerFinding raised = await(primary, SERVER_FINDING_KIND_RAISED_TO_START);
    assertThat(raised.getName()).isEqualTo("max_connections");
    assertThat(raised.getOther()).isEqualTo("40");
  }

  @Test
  void theReasonOfAFailedStartIsReportedEvenIfItIsInTheCollectorsFile() throws Exception {
    primary.does(new Stop());
    primary.parameter("logging_collector", "on");
    addByHand(primary.config.hbaFile(), "rubbish");
    primary.refuses(new StartDetached());
    assertThat(primary.facts().describeTrouble().orElseThrow())
        .contains("FATAL:", "pg_hba.conf", "rubbish");
  }

  private static LocalServerSettings with(TestServer server, Map<String, String> changed) {
    Map<String, String> parameters = new HashMap<>(server.config.parameters());
    parameters.putAll(changed);
    return server.config.with(parameters, server.config.hba());
  }

  private static void addByHand(Path file, String line) throws IOException {
    Files.writeString(file, line + "\n", StandardOpenOption.APPEND);
  }

  private static void execute(TestServer server, String statement) throws SQLException {
    try (SuperuserSession session = server.session()) {
      session.execute(statement);
    }
  }

  /** Lets the agent observe its server, as it does all the time. */
  private static TestServer observe(TestServer server) {
    var _ = server.facts();
    return server;
  }

  private static void awaitSetting(TestServer server, String name, String value) {
    TestCluster.await().until(() -> observe(server).sql("show " + name).equals(value));
  }

  private static Optional<ServerFinding> find(TestServer server, ServerFindingKind kind) {
    return server.details().getFindingsList().stream().filter(f -> f.getKind() == kind).findFirst();
  }

  private static ServerFinding await(TestServer server, ServerFindingKind kind) {
    TestCluster.await().until(() -> find(server, kind).isPresent());
    return find(server, kind).orElseThrow();
  }
}
