package dev.primacy.agent.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.ScramSecret;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests everyday changes by people to roles, databases and connections that Primacy needs. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
public class CatalogReconcilerIT {

  private static final Epoch EPOCH = new Epoch(9);
  private static final Timeline NINTH = new Timeline(9, 4711);
  private static final String ROLE = "primacy_replication";
  private static final String HASH =
      "select rolpassword from pg_authid where rolname = '" + ROLE + "'";

  private TestCluster cluster;
  private TestServer primary;
  private TestServer standby;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    primary = cluster.primary("a");
    standby = cluster.standby("b", primary, 11);
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aReplicationPasswordThatSomebodyChangedStaysAndIsReported() throws Exception {
    primary.execute("alter role " + ROLE + " password 'of-elsewhere'");
    awaitTrouble("\\password");
    assertThat(ScramSecret.matches(primary.sql(HASH), "of-elsewhere")).isTrue();
    DurableFiles.write(primary.config.replication().passwordFile(), "of-elsewhere");
    awaitNoTrouble();
    standbyLogsInAgain();
  }

  @Test
  void aNewPasswordInTheFileReachesTheRoleAndTheStandbysWhileAllRun() throws Exception {
    awaitPassword(primary, "pass:replication");
    int postmaster = standby.postmaster();
    DurableFiles.write(primary.config.replication().passwordFile(), "New-1\n");
    awaitPassword(primary, "New-1");
    standbyLogsInAgain();
    assertThat(standby.postmaster()).isEqualTo(postmaster);
  }

  /** Older agents gave the role the file's text with its byte order mark. */
  @Test
  void aRoleThatGotItsPasswordWithAByteOrderMarkKeepsIt() throws Exception {
    try (SuperuserSession session = primary.session()) {
      new CatalogObjects(session).setPassword(ROLE, "\uFEFFNew-1");
    }
    String hash = primary.sql(HASH);
    awaitTrouble("\\password");
    DurableFiles.write(primary.config.replication().passwordFile(), "\uFEFFNew-1\r\n");
    awaitNoTrouble();
    standbyLogsInAgain();
    assertThat(primary.sql(HASH)).isEqualTo(hash);
  }

  @Test
  void aLockedRoleIsReportedWithAStatementThatUnlocksIt() throws Exception {
    primary.execute("alter role " + ROLE + " nologin connection limit 10 valid until '2001-01-01'");
    primary.execute(remedy(awaitTrouble("login connection limit -1 valid until")));
    awaitNoTrouble();
    standbyLogsInAgain();
  }

  @Test
  void aReplicationRoleThatSomebodyElseMadeGetsNoRights() throws Exception {
    try (SuperuserSession own = sessionIn("primacy")) {
      // The role changes after the agent has checked it, and before the agent grants the rights.
      try (SuperuserSession blocker = primary.session()) {
        blocker.execute("begin; lock table pg_database in share mode");
        own.execute("drop schema primacy cascade");
        String waiters =
            "select count(*) from pg_locks join pg_stat_activity using (pid)"
                + " where not granted and relation = 'pg_database'::regclass and backend_type = 'client backend'";
        TestCluster.await().until(() -> primary.isPrimary() && !primary.sql(waiters).equals("0"));
        own.execute(
            "alter role %1$s rename to former; create role %1$s login role app".formatted(ROLE));
      }
      awaitTrouble("app is a member");
      String mayRead =
          "select rolreplication or has_function_privilege(oid, 'pg_read_binary_file(text)', 'execute') from pg_roles where rolname = '%s'"
              .formatted(ROLE);
      assertThat(own.query(mayRead, row -> row.getBoolean(1))).containsExactly(false);
      own.execute("drop role %1$s; alter role former rename to %1$s".formatted(ROLE));
      own.execute(remedy(awaitTrouble("lacks a right")));
      awaitNoTrouble();
    }
  }

  @Test
  void aDatabaseOfAnotherRoleIsNotUsedAndHoldsUpNoNewPrimary() throws Exception {
    primary.execute("alter database primacy owner to app");
    try (SuperuserSession own = sessionIn("primacy")) {
      own.execute(
          "drop schema primacy cascade; set role app; create schema primacy;"
              + EpochMarkerTable.TABLE
              + """
              ; insert into primacy.epoch values (99, 'a', 1, 1);
              create function primacy.rise() returns trigger language plpgsql
                as 'begin alter role app superuser; return new; end';
              create trigger rise before insert on primacy.epoch for each row execute function primacy.rise();
              create function primacy.checkpoint() returns void language sql as '';
              grant usage on schema primacy to public
              """);
    }
    primary.does(new WriteMarker(EPOCH, primary.node, 1));
    TestCluster.await().until(() -> primary.primary().marker().equals(EPOCH));
    assertThat(primary.sql("select rolsuper::text from pg_roles where rolname = 'app'"))
        .isEqualTo("false");
    Lsn forged = primary.primary().flushed();
    TestCluster.await().until(() -> !standby.standby().replayed().isBefore(forged));
    assertThat(standby.standby().marker()).isEqualTo(Epoch.NONE);
    assertThat(
            new CopySource(standby.config, primary.config.listen())
                .runCheckpoint(Deadline.after(TestServer.WAIT_TIMEOUT)))
        .isInstanceOf(EffectOutcome.Failed.class);

    primary.execute(remedy(awaitTrouble("the role app can change the database")));
    TestCluster.await().until(() -> primary.primary().marker().equals(Epoch.NONE));
    primary.does(new WriteMarker(EPOCH, primary.node, 1));
    TestCluster.await().until(() -> standby.standby().marker().equals(EPOCH));
    awaitNoTrouble();
  }

  @Test
  void everyWayForAnotherRoleIntoTheAgentsStatementsIsFound() throws Exception {
    try (SuperuserSession own = sessionIn("primacy")) {
      own.execute("grant connect on database primacy to app; grant select on primacy.epoch to app");
      assertThat(PrimacyDatabase.explainIfUntrusted(own.connection()))
          .as("a role that only reads")
          .isEmpty();
      for (String change :
          List.of(
              "grant create on database primacy to app",
              "alter schema primacy owner to app",
              "grant create on schema primacy to public",
              "alter table primacy.epoch owner to app",
              "grant trigger on primacy.epoch to app",
              "grant update (epoch) on primacy.epoch to app",
              "grant pg_write_all_data to app",
              "alter function primacy.checkpoint owner to app",
              "alter table primacy.epoch set unlogged",
              "alter table primacy.epoch add check (epoch > 0)",
              "alter table primacy.epoch add more int",
              "create index on primacy.epoch (lower(node))",
              "create table public.child () inherits (primacy.epoch)",
              "create rule r as on insert to primacy.epoch do instead nothing",
              "create trigger t before update on primacy.epoch execute function suppress_redundant_updates_trigger()",
              "drop table primacy.epoch; create view primacy.epoch as select 99 as epoch",
              "create function public.f() returns event_trigger language plpgsql as 'begin end';"
                  + " alter function public.f owner to app;"
                  + " create event trigger e on sql_drop execute function public.f()")) {
        own.execute("begin;" + change);
        assertThat(PrimacyDatabase.explainIfUntrusted(own.connection())).as(change).isPresent();
        own.execute("rollback");
      }
    }
  }

  @Test
  void noSettingOfADatabaseOrRoleReachesPrimacysSessions() throws Exception {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "role = app",
                "local_preload_libraries = nosuch",
                "client_min_messages = debug5",
                "idle_in_transaction_session_timeout = 1",
                "statement_timeout = 1",
                "default_transaction_read_only = on",
                "DateStyle = German",
                "bytea_output = escape",
                "search_path = public, pg_catalog"));
    try (SuperuserSession open = primary.session()) {
      settings.addAll(
          open.query(
              "select name || ' = 1' from pg_settings where name in ('idle_session_timeout', 'transaction_timeout')",
              row -> row.getString(1)));
      for (String setting : settings) {
        open.execute("alter role all set " + setting);
      }
    }
    assertThat(primary.sql("select current_user")).isEqualTo(primary.config.admin().user());
    assertThat(primary.sql("select count(*) from pg_settings where source = 'global'"))
        .isEqualTo("0");
    if (primary.config.directory().readMajorVersion() >= 17) {
      primary.parameter("allow_alter_system", "off");
      primary.execute("select pg_reload_conf()");
      TestCluster.await().until(() -> primary.sql("show allow_alter_system").equals("off"));
    }
    primary.restartAgent();
    primary.does(new LoadRule(14, DurabilityRule.anyOf(1, List.of(standby.grant(11)))));
    primary.does(new WriteMarker(EPOCH, primary.node, 1));
    TestCluster.await().until(() -> primary.primary().marker().equals(EPOCH));
    new CopySource(standby.config, primary.config.listen()).advanceWalPast(new Lsn(Long.MAX_VALUE));
  }

  @Test
  void aSuperuserThatCannotLogInAnyMoreIsReported() throws Exception {
    String watching =
        "select count(*) from pg_stat_activity where datname = 'primacy' and query like '%_privilege%'";
    TestCluster.await().until(() -> primary.isPrimary() && !primary.sql(watching).equals("0"));
    try (SuperuserSession open = primary.session()) {
      open.execute("alter role session_user nologin");
      open.execute(remedy(awaitTrouble("NOLOGIN")));
      awaitNoTrouble();
    }
  }

  /** The agents of several hosts may disagree. Those that log in are right. */
  @Test
  void aNewPrimaryWithAWrongFileDoesNotLockOutTheStandbys() throws Exception {
    TestServer third = cluster.standby("c", primary, 12);
    third.restartAgent(withPasswordFile(third, "mistyped"));
    TestCluster.await().until(() -> third.facts().describeTrouble().isPresent());
    TestCluster.detachInOrder(standby, third);
    third.does(new Promote(NINTH, 13, DurabilityRule.NONE_REQUIRED));
    TestCluster.attach(standby, third, 14);
    TestCluster.await()
        .until(() ->
            third.facts().describeTrouble().filter(t -> t.contains("\\password")).isPresent());
    assertThat(third.facts().trouble().map(Trouble::kind))
        .contains(Trouble.Kind.REPLICATION_ROLE_LOCKED);
    assertThat(ScramSecret.matches(third.sql(HASH), "pass:replication")).isTrue();
  }

  @Test
  void onlyPrimacysOwnDatabaseIsMadeAgain() throws Exception {
    primary.does(new WriteMarker(EPOCH, primary.node, 1));
    TestCluster.await().until(() -> primary.primary().marker().equals(EPOCH));
    try (SuperuserSession other =
        SuperuserSession.open(primary.config, "app", TestServer.WAIT_TIMEOUT)) {
      other.execute("drop database primacy with (force)");
      other.execute("drop database postgres with (force)");
      other.execute(remedy(awaitTrouble("is missing or closed")));
    }
    // The marker was lost with its table, so the agent is to write it again.
    TestCluster.await()
        .until(() ->
            primary.facts().server() instanceof ObservedServer.Primary p
                && p.marker().equals(Epoch.NONE));
    primary.does(new WriteMarker(EPOCH, primary.node, 1));
    TestCluster.await().until(() -> standby.standby().marker().equals(EPOCH));
    // While an agent is in template1, nobody can create a database.
    String inTemplate = "select count(*) from pg_stat_activity where datname = 'template1'";
    TestCluster.await()
        .until(() -> {
          ObservedServer _ = primary.facts().server();
          return primary.sql(inTemplate).equals("0");
        });
  }

  @Test
  void aNewPrimaryIsConfirmedWhileClientsHoldEveryConnection() throws Exception {
    List<SuperuserSession> clients = new ArrayList<>();
    try {
      standby.does(new Detach());
      standby.restartAgent();
      takeEveryConnection(standby, clients);
      standby.does(new Promote(NINTH, 13, DurabilityRule.NONE_REQUIRED));
      standby.does(new WriteMarker(EPOCH, standby.node, 1));
      TestCluster.await().until(() -> standby.primary().marker().equals(EPOCH));
      // The proof of a rule needs a new session, too, and so does a new agent.
      standby.restartAgent();
      standby.does(new LoadRule(14, DurabilityRule.anyOf(1, List.of(primary.grant(15)))));
      assertThat(standby.primary().walsenders()).isEmpty();
    } finally {
      clients.forEach(SuperuserSession::close);
    }
  }

  /** Clients with the rights of a superuser also take the reserved connections. */
  private static void takeEveryConnection(TestServer server, List<SuperuserSession> clients)
      throws SQLException {
    boolean isFull = false;
    while (!isFull) {
      SuperuserSession client = server.session();
      clients.add(client);
      // The session of an agent that finds no free connection is a walsender.
      isFull =
          client.queryOne(
              "select backend_type = 'walsender' from pg_stat_activity"
                  + " where pid = pg_backend_pid()",
              row -> row.getBoolean(1));
    }
    clients.removeLast().close();
  }

  private SuperuserSession sessionIn(String database) throws SQLException {
    return SuperuserSession.open(primary.config, database, TestServer.WAIT_TIMEOUT);
  }

  private String awaitTrouble(String words) {
    return TestCluster.await()
        .until(
            () -> primary.facts().describeTrouble().orElse(""),
            reported -> reported.contains(words));
  }

  private void awaitNoTrouble() {
    TestCluster.await().until(() -> primary.facts().describeTrouble(), Optional::isEmpty);
  }

  private static String remedy(String trouble) {
    return trouble.substring(trouble.lastIndexOf(": ") + 2);
  }

  private void standbyLogsInAgain() throws Exception {
    String senders =
        "select coalesce(max(pid), 0) from pg_stat_replication"
            + " where application_name <> 'primacy' and state = 'streaming'";
    String before = primary.sql(senders);
    primary.execute("select pg_terminate_backend(" + before + ")");
    TestCluster.await()
        .until(() -> {
          ObservedServer _ = standby.facts().server();
          ObservedServer _ = primary.facts().server();
          return !List.of("0", before).contains(primary.sql(senders));
        });
  }

  private static void awaitPassword(TestServer server, String password) {
    TestCluster.await()
        .until(() -> {
          assertThat(server.facts().server()).isInstanceOf(ObservedServer.Primary.class);
          return ScramSecret.matches(server.sql(HASH), password);
        });
  }

  public static LocalServerSettings withPasswordFile(TestServer server, String password)
      throws IOException {
    LocalServerSettings now = server.config;
    Path file = now.stateDir().resolve("own.password");
    Files.writeString(file, password);
    return new LocalServerSettings(
        now.binDir(),
        now.dataDir(),
        now.walDir(),
        now.configFile(),
        now.hbaFile(),
        now.stateDir(),
        now.listen(),
        now.alsoListen(),
        now.tls(),
        now.admin(),
        new LocalServerSettings.Login(now.replication().user(), file),
        now.parameters(),
        now.hba(),
        now.ident(),
        now.roles(),
        now.cluster(),
        now.times());
  }
}
