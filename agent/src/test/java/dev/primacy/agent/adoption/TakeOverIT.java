package dev.primacy.agent.adoption;

import static dev.primacy.agent.local.TestCluster.await;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_REMOTE_APPLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import dev.primacy.agent.local.HandMadeServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.PlainServer;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Servers that were set up by hand are adopted, and live on under the ordinary effects. */
@ExtendWith(OrdinaryUser.class)
class TakeOverIT {
  private static final String SLOTS =
      "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots";
  private static final String SETTINGS =
      """
      select string_agg(name || '=' || setting, ' ' order by name) from pg_settings
      where name in ('password_encryption', 'wal_keep_size', 'work_mem', 'wal_level', 'ssl', 'listen_addresses',
        'unix_socket_directories', 'max_slot_wal_keep_size', 'max_locks_per_transaction')
      """;

  @Test
  void thePlanNamesTheVariablesThatARestartWouldLose() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = HandMadeServers.primary(cluster.server("a"));
      List<String> env = List.of("env", "BUCKET_KEY=hush", "PGPASSWORD=hush", "SUDO_USER=hush");
      new PlainServer(a.config.binDir(), a.config.dataDir(), env).pgCtl("restart");
      assertThat(new AdoptedServers(a).plan(a).getNotesList())
          .anyMatch(note -> note.contains("variables BUCKET_KEY, which"))
          .anyMatch(note -> note.contains("variables PGPASSWORD, which"))
          .noneMatch(note -> note.contains("hush") || note.contains("SUDO_USER"));
    }
  }

  @Test
  @Tag("basic")
  void standbysMoveToNewSlotsWithoutARestartAndCanBePromoted() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a =
          HandMadeServers.primary(
              cluster.server("a"),
              "synchronous_standby_names = 'b'",
              "wal_level = logical",
              "archive_mode = on",
              "archive_command = ''");
      a.execute("select pg_create_logical_replication_slot('cdc', 'pgoutput')", slot("barman"));
      TestServer b =
          HandMadeServers.standby(cluster.server("b"), a, "restore_command = 'false secret'");
      b.execute(slot("a"), slot("barman"), slot("cascade"));
      List<Integer> postmasters = List.of(a.postmaster(), b.postmaster());
      String receiver = b.sql("select pid from pg_stat_wal_receiver");
      AdoptedServers servers = new AdoptedServers(a, b);
      Map<Path, String> before = AdoptedServers.files(a);

      assertThat(servers.plan(a).getAfterRestartList())
          .contains("change wal_log_hints from 'off' to 'on'");
      assertThat(servers.plan(b).getChangesList())
          .contains(
              "change restore_command from (not shown) to ''",
              "change restart_after_crash from 'on' to 'off'",
              "drop the slot b on all nodes, once primacy_b has taken its place");
      assertThat(AdoptedServers.files(a)).isEqualTo(before);
      b.refuses(servers.effect(b)); // the primary has no role for it yet
      assertThat(b.config.directory().readToken()).isEmpty();
      servers.takeOver(a, b);
      Map<Path, String> once = AdoptedServers.files(b);
      servers.takeOver(a, b);
      assertThat(AdoptedServers.files(b)).isEqualTo(once);
      assertThat(b.sql("select pid from pg_stat_wal_receiver")).isEqualTo(receiver);
      assertThat(a.sql("show synchronous_standby_names")).isEqualTo("b");

      a.does(new LoadRule(1, DurabilityRule.anyOf(1, List.of(b.grant(2)))));
      Goal follow =
          new Goal.BeStandby(
              a.address(),
              b.grant(2),
              new MaxWalEndToFollow(a.primary().lineage(), Optional.empty()));
      b.local.postponeReconciliationDuring(
          new AdoptionWriteGap(follow, Deadline.after(Duration.ofHours(1))));
      assertThat(b.facts().limits().values())
          .as("settings are not reviewed while commits wait")
          .isEmpty();
      servers.attach(b, 2);
      servers.until(() -> !b.facts().limits().values().isEmpty());
      servers.until(() ->
          a.sql(SLOTS).equals("barman cdc primacy__archive primacy_b")
              && b.sql(SLOTS).equals("barman cascade primacy__archive primacy_a"));
      a.execute("select pg_drop_replication_slot('barman')", "alter system set fsync = off");
      AdoptedServers.reload(a);
      servers.until(() -> !b.sql(SLOTS).contains("barman") && a.sql("show fsync").equals("on"));
      assertThat(List.of(a.postmaster(), b.postmaster())).isEqualTo(postmasters);
      assertThat(a.config.dataDir().resolve("primacy.backlog"))
          .content()
          .startsWith("next " + a.sql("select min(left(name, 24)) from pg_ls_archive_statusdir()"));

      a.execute("set synchronous_commit = on", "create table public.t as select 1 as x");
      a.does(new Stop());
      b.does(new Detach());
      await().until(() -> b.standby().settled());
      b.does(new Promote(new Timeline(2, 4711), 3, DurabilityRule.NONE_REQUIRED));
      assertThat(b.sql("select x from public.t")).isEqualTo("1");
    }
  }

  @Test
  @Tag("version-dependent")
  void aMissingReserveOfConnectionsIsReportedUntilTheOperatorChoosesOne() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.server("a");
      a.restartAgent(
          a.config.with(Map.of("shared_buffers", "16MB", "max_connections", "50"), a.config.hba()));
      HandMadeServers.primary(a, "max_connections = 50");
      AdoptedServers servers = new AdoptedServers(a);
      servers.takeOver(a, a);
      servers.until(() -> !a.facts().limits().values().isEmpty());

      // PostgreSQL 15 has no reserve that pg_rewind could use.
      boolean canReserve = a.config.directory().readMajorVersion() >= 16;
      assertThat(warnsOfMissingReserve(a)).isEqualTo(canReserve);
      if (canReserve) {
        assertThat(a.sql("select count(*) from pg_file_settings where name ~ 'reserved_conn'"))
            .isEqualTo("0");
        a.parameter("reserved_connections", "0");
        a.restartAgent(a.local.settings());
        servers.until(() -> !a.facts().limits().values().isEmpty());
        assertThat(warnsOfMissingReserve(a)).isFalse();
      }
    }
  }

  private static boolean warnsOfMissingReserve(TestServer server) {
    return server.details().getFindingsList().stream()
        .anyMatch(found -> found.getWarning() && found.getName().equals("reserved_connections"));
  }

  @Test
  void theNextStartAndACloneGiveTheServerThatClientsKnow() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.server("a", true);
      TestServer b = cluster.server("b", true);
      HandMadeServers.primary(
          a,
          "password_encryption = md5",
          "wal_keep_size = 3GB",
          "max_slot_wal_keep_size = -1",
          "listen_addresses = '127.0.0.1, 127.0.0.9'",
          "unix_socket_directories = '%s, .'".formatted(a.config.admin().socketDir()));
      a.execute(
          "alter system set wal_level = logical",
          "create role ann login password 'x'",
          "create role bob login password 'x'",
          slot("a"),
          slot("b"));
      String rules = "#\n#\nlocal all all trust\nhost all ann 127.0.0.1/32 md5\n";
      Path linked = Files.writeString(cluster.root().resolve("rules"), rules);
      Files.setPosixFilePermissions(linked, PosixFilePermissions.fromString("rw-r-----"));
      Files.delete(a.config.hbaFile());
      Files.createSymbolicLink(a.config.hbaFile(), linked);
      AdoptedServers.restart(
          a, "--work-mem=7MB", "-c max_locks_per_transaction=70", "-c lock_timeout=9s");
      String settings = a.sql(SETTINGS);
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      giveCertificate(ca, a, b);
      AdoptedServers servers = new AdoptedServers(a, b);

      servers.takeOver(a, a);
      assertThat(a.sql(SETTINGS)).isEqualTo(settings);
      assertThat(linked)
          .content()
          .endsWith(rules)
          .contains("primacy_replication")
          .doesNotContain("peer");
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(linked)))
          .isEqualTo("rw-r-----");
      servers.until(() -> a.details().getSlotsCount() == 3);
      assertThat(a.sql(SLOTS))
          .as("the old slot stays until the new one keeps WAL")
          .isEqualTo("a b primacy_b");
      b.manage();
      b.does(new Clone(a.address(), 5));
      a.does(new Stop());
      for (TestServer server : List.of(a, b)) {
        server.does(new StartDetached());
        assertThat(server.sql(SETTINGS)).isEqualTo(settings);
        assertThat(server.sql("show wal_log_hints")).isEqualTo("on");
        try (Connection ann = logIn(server, "ann")) {
          assertThat(show(ann, "lock_timeout")).isEqualTo("9s");
        }
        assertThatThrownBy(() -> logIn(server, "bob")).hasMessageContaining("no pg_hba.conf entry");
      }

      b.does(new Stop());
      b.parameter("max_locks_per_transaction", "64");
      b.parameter(
          "log_min_messages",
          "panic"); // like a log in another language, it tells the agent nothing
      b.does(new StartDetached());
      assertThat(b.sql("show max_locks_per_transaction")).isEqualTo("70");
    }
  }

  @Test
  void anUnverifiableCertificateStaysAndReplicationNeverFallsBackToClearText() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      Path snakeoil = cluster.root().resolve("ssl-cert-snakeoil.pem");
      DurableFiles.write(
          snakeoil,
          Files.readString(
              TestCa.create(cluster.root().resolve("other"))
                  .issueForHost("elsewhere", 365, id_kp_serverAuth)));
      TestServer a =
          HandMadeServers.primary(
              cluster.server("a"),
              "ssl = on",
              "ssl_cert_file = '" + snakeoil + "'",
              "ssl_key_file = '" + snakeoil + "'");
      TestServer b = HandMadeServers.standby(cluster.server("b"), a, "ssl = off");
      TestServer c = cluster.server("c");
      giveCertificate(TestCa.create(cluster.root().resolve("ca")), a, b, c);
      AdoptedServers servers = new AdoptedServers(a, b, c);

      servers.refuses(b, "the primary offers TLS, but this standby does not");
      b.parameter("ssl", "on");
      AdoptedServers.reload(b);
      servers.takeOver(a, b);
      servers.attach(b, 2);
      c.manage();
      c.does(new Clone(a.address(), 3));
      c.does(new StartDetached());
      for (TestServer server : List.of(a, b, c)) {
        assertThat(server.sql("show ssl_cert_file")).isEqualTo(snakeoil.toString());
        assertThatThrownBy(() -> logIn(server, "primacy_replication"))
            .hasMessageContaining("rejects");
      }
      assertThat(b.sql("show primary_conninfo")).contains("sslmode='require'");
      assertThat(a.local.checkConfiguration(a.config.cluster()).getProblemsList()).isEmpty();
    }
  }

  @Test
  void restoredDataLoseWhatTheirOldClusterHasLeft() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      a.does(new WriteMarker(new Epoch(9), a.node, 1));
      await().until(() -> a.primary().marker().equals(new Epoch(9)));
      a.execute(
          "alter system set synchronous_standby_names = 'gone'",
          "alter system set recovery_target_name = 'before'",
          "alter system set synchronous_commit = remote_apply");
      a.config.directory().removeStandbySignal();
      AdoptedServers.restart(a);
      new StandbyMarkerFile(a.config.directory()).write();
      Path backlog = Files.writeString(a.config.dataDir().resolve("primacy.backlog"), "old");
      Path consent = Files.createFile(AgentFile.DELETE_OLD_DATA.pathIn(a.config));
      String rules = Files.readString(a.config.hbaFile());
      AdoptedServers servers = new AdoptedServers(a);
      servers.refuses(a, "synchronous_commit is remote_apply");
      a.execute("create subscription s connection '' publication p with (connect = false)");
      String remedy = "alter subscription s set (synchronous_commit = on)";
      assertThat(servers.plan(a).getNotesList()).anyMatch(note -> note.endsWith(remedy));
      a.execute(remedy);
      Policy p = a.config.cluster().policy();
      Policy applying =
          new Policy(
              p.synchronousStandbys(),
              p.synchronousFallback(),
              p.loss(),
              p.times(),
              p.lease(),
              p.budget(),
              p.isolationLimit(),
              KeyValues.DEFAULTS.with(SYNCHRONOUS_REMOTE_APPLY, true));
      servers.restartAgent(
          a,
          a.config.withClusterConfiguration(
              new ClusterConfiguration(2, applying, PostgresConfiguration.NONE)));
      a.execute("create role ann login password 'x'");

      try (Connection ann = logIn(a, "ann");
          SuperuserSession markers =
              SuperuserSession.open(a.config, "primacy", TestServer.WAIT_TIMEOUT)) {
        servers.takeOver(a);
        assertThat(backlog).doesNotExist();
        assertThat(consent).doesNotExist();
        assertThat(markers.query("select from primacy.epoch", _ -> true)).isEmpty();
        assertThat(a.isPrimary()).isTrue();
        a.does(new LoadRule(1, DurabilityRule.NONE_REQUIRED));
        assertThat(show(ann, "synchronous_commit")).isEqualTo("remote_apply");
      }
      assertThat(a.config.hbaFile()).hasContent(rules);
      assertThat(a.config.directory().readAutoConf().getValue("recovery_target_name")).isEmpty();
      assertThat(a.details().getFindingsList()).isEmpty();
    }
  }

  private static String slot(String name) {
    return "select pg_create_physical_replication_slot('%s', true)".formatted(name);
  }

  private static Connection logIn(TestServer server, String user) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://" + server.address() + "/postgres?sslmode=disable", user, "x");
  }

  private static String show(Connection session, String name) throws SQLException {
    return Queries.queryAll(session, "show " + name, row -> row.getString(1)).getFirst();
  }

  private static void giveCertificate(TestCa ca, TestServer... agents) throws Exception {
    Path file = ca.issueForHost("127.0.0.1", 365, id_kp_serverAuth);
    for (TestServer agent : agents) {
      agent.restartAgent(
          agent.config.withTls(
              new PostgresTls(
                  PostgresTls.Mode.AUTO,
                  "127.0.0.1",
                  Optional.empty(),
                  Optional.of(new PostgresTls.KeyFiles(file, file)),
                  List.of(ca.directory().resolve(TlsFiles.ROOTS)))));
    }
  }
}
