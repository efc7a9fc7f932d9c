package dev.primacy.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.DurabilityRule;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.Timeline;
import dev.primacy.core.node.LocalEffect.Detach;
import dev.primacy.core.node.LocalEffect.LoadRule;
import dev.primacy.core.node.LocalEffect.Promote;
import dev.primacy.core.node.LocalEffect.WriteMarker;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.postgres.DurableFiles;
import dev.primacy.postgres.LocalServerSettings;
import dev.primacy.postgres.ScramSecret;
import dev.primacy.postgres.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests everyday changes by people to roles, databases and connections that Primacy needs. */
@ExtendWith(OrdinaryUser.class)
class CatalogWatchIT {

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
  void aReplicationPasswordThatSomebodyChangedIsSetBack() throws Exception {
    awaitPassword(primary, "pass:replication");
    primary.execute("alter role " + ROLE + " password 'of-elsewhere'");
    awaitPassword(primary, "pass:replication");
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

  @Test
  void aRoleThatCannotLogInAnyMoreIsRestored() throws Exception {
    for (String change :
        List.of(
            "nologin",
            "noreplication",
            "connection limit 0",
            "valid until '2001-01-01'",
            "password null")) {
      primary.execute("alter role " + ROLE + " " + change);
      standbyLogsInAgain();
    }
  }

  @Test
  void aSuperuserThatCannotLogInAnyMoreIsRestored() throws Exception {
    String watching =
        "select count(*) from pg_stat_activity where datname = 'primacy' and query like '%primacy.epoch'";
    TestCluster.await().until(() -> primary.isPrimary() && !primary.sql(watching).equals("0"));
    try (SuperuserSession open = primary.session()) {
      open.execute("alter role session_user nologin");
      String mayLogIn = "select rolcanlogin from pg_roles where rolname = session_user";
      TestCluster.await()
          .until(() -> primary.isPrimary() && open.one(mayLogIn, row -> row.getBoolean(1)));
    }
  }

  /** The agents of several hosts may disagree. Those that log in are right. */
  @Test
  void aNewPrimaryWithAWrongFileDoesNotLockOutTheStandbys() throws Exception {
    TestServer third = cluster.standby("c", primary, 12);
    third.restartAgent(withPasswordFile(third, "mistyped"));
    TestCluster.await().until(() -> third.facts().trouble().isPresent());
    TestCluster.detachInOrder(standby, third);
    third.does(new Promote(NINTH, 13, DurabilityRule.NONE_REQUIRED));
    TestCluster.attach(standby, third, 14);
    TestCluster.await()
        .until(() -> third.facts().trouble().filter(t -> t.contains("\\password")).isPresent());
    assertThat(ScramSecret.fits(third.sql(HASH), "pass:replication")).isTrue();
  }

  /** So they are let in again although the new primary has tried the wrong password meanwhile. */
  @Test
  void standbysThatComeLateToANewPrimaryWithAWrongFileCanLogIn() throws Exception {
    TestServer third = cluster.standby("c", primary, 12);
    third.restartAgent(withPasswordFile(third, "mistyped"));
    TestCluster.await().until(() -> third.facts().trouble().isPresent());
    TestCluster.detachInOrder(standby, third);
    third.does(new Promote(NINTH, 13, DurabilityRule.NONE_REQUIRED));
    awaitPassword(third, "mistyped");
    TestCluster.attach(standby, third, 14);
    TestCluster.await()
        .until(() -> third.facts().trouble().filter(t -> t.contains("\\password")).isPresent());
  }

  @Test
  void aNewPrimaryInWhichNobodyCanLogInGetsThePasswordOfItsFile() throws Exception {
    primary.execute("alter role " + ROLE + " password 'of-elsewhere'");
    TestCluster.await().until(() -> !ScramSecret.fits(standby.sql(HASH), "pass:replication"));
    standby.does(new Detach());
    standby.does(new Promote(NINTH, 13, DurabilityRule.NONE_REQUIRED));
    awaitPassword(standby, "pass:replication");
  }

  @Test
  void databasesThatPrimacyUsesAreMadeAgain() throws Exception {
    primary.does(new WriteMarker(EPOCH, primary.node, 1));
    TestCluster.await().until(() -> primary.primary().marker().equals(EPOCH));
    try (SuperuserSession other =
        SuperuserSession.open(primary.config, "app", TestServer.PATIENCE)) {
      other.execute("drop database primacy with (force)");
      other.execute("drop database postgres with (force)");
      String missing = "select count(*) from pg_database where datname in ('primacy', 'postgres')";
      TestCluster.await()
          .until(() -> {
            ObservedServer _ = primary.facts().server();
            return other.one(missing, row -> row.getInt(1)) == 2;
          });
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
      standby.does(new LoadRule(14, DurabilityRule.any(1, List.of(primary.admission(15)))));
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
          client.one(
              "select backend_type = 'walsender' from pg_stat_activity"
                  + " where pid = pg_backend_pid()",
              row -> row.getBoolean(1));
    }
    clients.removeLast().close();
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
          return ScramSecret.fits(server.sql(HASH), password);
        });
  }

  static LocalServerSettings withPasswordFile(TestServer server, String password)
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
        now.admin(),
        new LocalServerSettings.Login(now.replication().user(), file),
        now.parameters(),
        now.hba(),
        now.roles(),
        now.initdb(),
        now.times());
  }
}
