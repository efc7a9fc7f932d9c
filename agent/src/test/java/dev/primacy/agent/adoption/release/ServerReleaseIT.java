package dev.primacy.agent.adoption.release;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import dev.primacy.agent.local.HandMadeServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Released servers go on as they are, and need none of Primacy's files for their next start. */
@ExtendWith(OrdinaryUser.class)
class ServerReleaseIT {

  private static final String SLOTS =
      "select coalesce(string_agg(slot_name, ' ' order by slot_name), '') from pg_replication_slots";
  private static final String RULE = "show synchronous_standby_names";
  private static final String STREAM =
      "select max(sync_state) from pg_stat_replication join pg_stat_ssl using (pid) where ssl";

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPairKeepsItsRolesWithoutPrimacysFiles(boolean running) throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      TestServer b = cluster.detached("b");
      useEverything(cluster, a, b);
      if (running) {
        letGoWhileRunning(a, b);
      } else {
        a.does(new LocalEffect.Stop());
        b.stopCleanly();
        await().until(() -> a.facts().server().equals(new ObservedServer.Down(false)));
        letGo(a, true);
        letGo(b, false);
      }

      for (TestServer server : List.of(a, b)) {
        DurableFiles.deleteTree(server.config.stateDir());
        server.restartByHand();
        assertThat(server.sql("show restart_after_crash")).isEqualTo("on");
        assertThat(DurableFiles.listNames(server.config.dataDir()))
            .filteredOn(name -> name.startsWith("primacy"))
            .containsExactly("primacy.conf");
        assertThat(server.config.dataDir().resolve("primacy.conf"))
            .content()
            .doesNotContain("include");
      }
      await().until(() -> a.sql(STREAM).equals("quorum"));
      commit(a);
      assertThat(a.sql(SLOTS)).isEqualTo("barman primacy_b");
      assertThat(b.sql(SLOTS)).isEqualTo("by_hand");
      assertThat(waitsForArchive(b)).isFalse();

      a.kill();
      b.execute("select pg_promote()");
      commit(b);
      assertThat(b.config.directory().readAutoConf().format())
          .doesNotContain("synchronized_standby_slots");
    }
  }

  private static void letGoWhileRunning(TestServer a, TestServer b) throws Exception {
    String rule = a.sql(RULE);
    b.execute("alter system set primary_slot_name = ''", "select pg_reload_conf()");
    await()
        .until(() ->
            a.sql("select bool_or(active) from pg_replication_slots").equals("f")
                && a.sql(STREAM).equals("quorum"));
    a.execute("alter system reset all"); // the agent has had no time to repair that
    try (SuperuserSession writer = a.session();
        SuperuserSession reader = b.session()) {
      letGo(a, true);
      letGo(b, false);
      writer.execute("set synchronous_commit = on; create table public.after_release ()");
      reader.execute("select");
    }
    assertThat(a.sql(RULE)).isEqualTo(rule);
    assertThat(b.sql("show primary_slot_name")).isEqualTo("primacy_b");
    await()
        .until(() ->
            a.sql("select count(*) from pg_stat_activity where backend_type = 'client backend'")
                .equals("1"));
  }

  /** Sets up TLS, a synchronous standby, slots with copies, and WAL that waits for the archive. */
  private static void useEverything(TestCluster cluster, TestServer a, TestServer b)
      throws Exception {
    TestCa ca = TestCa.create(cluster.root().resolve("ca"));
    Path issued = ca.issueForHost("127.0.0.1", 365, id_kp_serverAuth);
    PostgresTls tls =
        new PostgresTls(
            PostgresTls.Mode.AUTO,
            "127.0.0.1",
            Optional.empty(),
            Optional.of(new PostgresTls.KeyFiles(issued, issued)),
            List.of(ca.directory().resolve(TlsFiles.ROOTS)));
    a.config.directory().removeStandbySignal();
    for (TestServer server : List.of(a, b)) {
      server.parameter("wal_level", "logical");
      server.parameter("archive_mode", "on");
      server.restartByHand();
      server.config.tlsDirectory().setRequired(true);
      server.restartAgent(server.config.withTls(tls));
      server.local.prepareTls();
      server.local.setNodes(Map.of("a", a.address(), "b", b.address()));
    }
    observeUntil(a, b, () -> a.sql("show ssl").equals("on") && a.sql(SLOTS).contains("primacy_b"));
    TestCluster.attach(b, a, 11);
    a.does(new LocalEffect.LoadRule(12, DurabilityRule.anyOf(1, List.of(b.grant(11)))));
    a.execute(
        "select pg_create_physical_replication_slot('barman', true)", "select pg_switch_wal()");
    commit(a);
    b.execute(
        "select pg_create_physical_replication_slot('by_hand')",
        "alter system set recovery_target = 'immediate'");
    observeUntil(a, b, () -> b.sql(SLOTS).split(" ", 0).length == 4 && waitsForArchive(b));
  }

  @Test
  void aReleasedPairIsAdoptedAgainAndThenNeedsNoCopies() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      TestServer b = cluster.detached("b");
      useEverything(cluster, a, b);
      for (TestServer server : List.of(a, b)) {
        letGo(server, server.equals(a));
        server.restartAgent(server.config.withTls(server.local.settings().tls()));
      }
      List.of(a, b).forEach(server -> server.local.setGoal(new Goal.Observe(false, true)));
      a.does(new LocalEffect.TakeOver(20, Optional.empty()));
      b.does(new LocalEffect.TakeOver(20, Optional.of(a.address())));
      List.of(a, b).forEach(TestServer::manage);
      TestCluster.attach(b, a, 21);
      for (TestServer server : List.of(a, b)) {
        assertThat(ConfigurationFiles.readEffectiveValues(server.config).toString())
            .contains("server.pem")
            .doesNotContain(".secrets");
      }
    }
  }

  @Test
  void theReservedConnectionsOutlastAReleaseAndAnAdoption() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.server("a");
      var config =
          a.config.with(Map.of("shared_buffers", "16MB", "max_connections", "50"), a.config.hba());
      a.restartAgent(config);
      a.does(new LocalEffect.CreateDatabaseCluster(1));
      a.does(new LocalEffect.LoadRule(12, DurabilityRule.NONE_REQUIRED));
      letGo(a, true);

      a.restartAgent(config);
      a.local.setGoal(new Goal.Observe(false, true));
      a.does(new LocalEffect.TakeOver(20, Optional.empty()));
      a.manage();

      assertThat(ConfigurationFiles.readEffectiveValues(config))
          .containsAnyOf(
              Map.entry("reserved_connections", "15"),
              Map.entry("superuser_reserved_connections", "13"));
    }
  }

  @Test
  void theKeyStaysOutOfADataDirectoryWhoseParentIsClosed() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      Path home = cluster.root();
      Path parent = home.resolve("closed");
      var paths = new ReplacementPaths(Files.createDirectories(parent.resolve("data")));
      assertThat(parent.toFile().setWritable(false)).isTrue();
      try {
        assertThat(ReleasedSecrets.chooseDirectory(paths, home)).hasParentRaw(home);
        assertThat(ReleasedSecrets.chooseDirectory(paths, paths.dataDir()))
            .hasParentRaw(paths.workDirectory());
      } finally {
        assertThat(parent.toFile().setWritable(true)).isTrue();
      }
    }
  }

  @Test
  void aReplacedPrimaryDoesNotStartAsASecondOne() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      a.does(
          new LocalEffect.LoadRule(
              12, DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("b"), 11)))));
      letGo(a, false);
      assertThat(a.config.directory().readAutoConf().format()).contains("b_11");
      a.restartByHand();
      assertThat(a.sql("select pg_is_in_recovery()")).isEqualTo("t");
    }
  }

  @Test
  void afterASwitchoverByHandAllFollowTheReleasedPrimary() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      TestServer b = cluster.detached("b");
      TestServer c = cluster.detached("c");
      TestCluster.attach(b, a, 11);
      TestCluster.attach(c, a, 12);
      String streaming = "select count(*) from pg_stat_replication where state = 'streaming'";
      await().until(() -> a.sql(streaming).equals("2"));
      stopInAPause(a);
      b.execute("select pg_promote()");

      letGo(b, true);
      Map.of("a", a, "c", c)
          .forEach((name, server) ->
              letGo(
                  server,
                  new LocalEffect.LetGo(
                      false, Optional.of(new Goal.OtherPrimary(b.address(), Optional.of(name))))));
      DurableFiles.deleteTree(a.config.stateDir());
      a.restartByHand();

      assertThat(a.sql("select pg_is_in_recovery()")).isEqualTo("t");
      await().until(() -> b.sql(streaming).equals("2"));
      commit(b);
    }
  }

  @Test
  void withoutAReleasedPrimaryAStoppedOneStartsAsAStandby() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      stopInAPause(a);
      letGo(a, false);
      assertThat(a.config.directory().startsAsStandby()).isTrue();
    }
  }

  private static void stopInAPause(TestServer primary) throws Exception {
    primary.local.setGoal(new Goal.Paused(Goal.Paused.Serving.WRITES));
    await()
        .until(() ->
            primary.facts().server() instanceof ObservedServer.Primary
                && !primary.config.directory().startsAsStandby());
    primary.stopCleanly();
  }

  @Test
  void anUnfinishedAdoptionKeepsTheOperatorsSettings() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = HandMadeServers.primary(cluster.server("a"));
      a.execute(
          "alter system set restart_after_crash = off",
          "alter system set synchronous_standby_names = 'b'",
          "select pg_reload_conf()");
      TestServer b = HandMadeServers.standby(cluster.server("b"), a);
      List.of(a, b).forEach(server -> server.local.setGoal(new Goal.Observe(false, true)));
      a.does(new LocalEffect.TakeOver(5, Optional.empty()));
      b.does(new LocalEffect.TakeOver(5, Optional.of(a.address())));
      for (TestServer server : List.of(a, b)) {
        letGo(server, server.equals(a));
        DurableFiles.deleteTree(server.config.stateDir());
        server.restartByHand();
        assertThat(server.sql("show restart_after_crash")).isEqualTo("off");
        assertThat(server.sql(RULE)).isEqualTo("b");
      }
      commit(a);
    }
  }

  /** Lets go twice, as after a crash of the agent. */
  private static void letGo(TestServer server, boolean asPrimary) {
    letGo(server, new LocalEffect.LetGo(asPrimary, Optional.empty()));
  }

  private static void letGo(TestServer server, LocalEffect.LetGo step) {
    server.local.setGoal(new Goal.Observe(step.asPrimary(), true));
    await().until(() -> server.local.gate().findUnfinishedChange().isEmpty());
    server.does(step);
    server.does(step);
    assertThat(server.facts().token()).isEmpty();
    server.local.close();
  }

  private static void commit(TestServer server) throws SQLException {
    server.execute("set synchronous_commit = on", "select pg_logical_emit_message(true, '', '')");
  }

  private static boolean waitsForArchive(TestServer server) throws IOException {
    return DurableFiles.listNames(
            server.config.directory().walDirectory().resolve("archive_status"))
        .stream()
        .anyMatch(mark -> mark.endsWith(".ready"));
  }

  private static void observeUntil(TestServer a, TestServer b, Callable<Boolean> condition) {
    await()
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          List.of(a, b).forEach(TestServer::facts);
          return condition.call();
        });
  }
}
