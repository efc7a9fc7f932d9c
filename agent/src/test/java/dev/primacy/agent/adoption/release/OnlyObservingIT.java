package dev.primacy.agent.adoption.release;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.HandMadeServers;
import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.monitor.HostNames;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An agent that only observes reports servers that were made by hand, and leaves no trace. */
@ExtendWith(OrdinaryUser.class)
class OnlyObservingIT {

  // Every task of a managing agent has run by then.
  private static final Duration SEVERAL_ROUNDS = Duration.ofMillis(1500);
  private static final String CATALOG =
      """
      select concat_ws(' ', pg_current_snapshot(), pg_conf_load_time(),
        (select array_agg(a order by oid) from pg_authid a), (select count(*) from pg_database),
        (select array_agg(slot_name) from pg_replication_slots))
      """;

  @Test
  void reportsAPairAndChangesNothingEvenWithAnOldToken() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a =
          HandMadeServers.primary(
              cluster.server("a"),
              "autovacuum = off",
              "log_statement = 'all'",
              "cluster_name = '15/main'");
      a.config.directory().putStandbySignal();
      a.stopCleanly();
      HandMadeServers.start(a);
      a.execute("select pg_promote()", "select pg_switch_wal()");
      TestServer b = HandMadeServers.standby(cluster.server("b"), a);
      b.execute(
          "alter system set primary_conninfo = 'postgresql://replicator:old%20secret@"
              + a.address()
              + "'",
          "alter system set wal_retrieve_retry_interval = 100",
          "select pg_reload_conf()");
      await()
          .until(() ->
              a.sql("select max(application_name || state) from pg_stat_replication")
                  .equals("15/mainstreaming"));
      for (TestServer server : List.of(a, b)) {
        server.config.directory().writeToken(7);
        new StandbyMarkerFile(server.config.directory()).write();
        server.local.setNodes(Map.of("a", a.address(), "b", b.address()));
      }
      List<Object> before = List.of(traces(a), traces(b));
      String walBefore = a.sql("select pg_current_wal_lsn()");
      int logged = log(a).size() + log(b).size();

      try (LocalPostgres withoutOrder =
              new LocalPostgres(a.config, () -> {}, true, _ -> {}, new HostNames());
          LocalPostgres observing = b.local) {
        observing.setGoal(new Goal.Observe(false, true));
        observeForAWhile(withoutOrder, observing);
        assertThat(log(a).size() + log(b).size() - logged)
            .as("new lines in the logs")
            .isLessThan(20);
        assertThat(List.of(traces(a), traces(b))).isEqualTo(before);
        a.execute("select pg_create_restore_point('end')", "select pg_switch_wal()");
        assertThat(walSince(a, walBefore))
            .as("the dump reaches the end")
            .anyMatch(line -> line.contains("RESTORE_POINT"))
            .as("only what PostgreSQL writes by itself")
            .allMatch(line -> line.matches(".*(RUNNING_XACTS|PRUNE|RESTORE_POINT|SWITCH).*"));

        ObservedServer.Primary primary = awaitRole(withoutOrder, ObservedServer.Primary.class);
        ObservedServer.Standby standby = awaitRole(observing, ObservedServer.Standby.class);
        assertThat(standby.upstream())
            .hasValue(new ObservedServer.Upstream(a.address(), "15/main"));
        assertThat(primary.findWalsender("15/main")).isPresent();
        assertThat(standby.lineage())
            .as("only a has the timeline's first record")
            .isEqualTo(primary.lineage());

        a.byHand().pgCtl("stop", "-m", "smart", "--no-wait");
        var _ = awaitRole(withoutOrder, ObservedServer.Down.class);
        assertThat(a.config.directory().startsAsStandby()).isFalse();
        await().until(() -> awaitRole(observing, ObservedServer.Standby.class).lacksWal());
        assertThat(observing.observeAndMaintain().toString()).doesNotContain("secret");

        a.config.directory().historyFiles().saveObservedIds();
        assertThat(a.config.directory().historyFiles().readNewestLineage())
            .isEqualTo(primary.lineage());
      }
    }
  }

  @Test
  void saysWhyItDoesNotLogIn() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = HandMadeServers.primary(cluster.server("a"));
      try (LocalPostgres agent =
          new LocalPostgres(a.config, () -> {}, true, _ -> {}, new HostNames())) {
        restartWithRule(a, "local all all reject");
        observeForAWhile(agent);
        awaitWords(agent, "peer' first in pg_hba.conf");
        assertThat(log(a)).filteredOn(line -> line.contains("rejects")).hasSizeBetween(1, 6);

        restartWithRule(a, "local all all scram-sha-256");
        awaitWords(agent, "cannot log in as the superuser");
        restartWithRule(a, "local all all peer", "-b");
        awaitWords(agent, "pg_upgrade works on it");
        assertThat(reportsUpgrade(agent)).isTrue();
        restartWithRule(a, "local all all peer", "-k", cluster.root().toString());
        awaitWords(agent, "correct agent.postgres.admin.socket");
        restartWithRule(a, "local all all peer");
        var _ = awaitRole(agent, ObservedServer.Primary.class);
        assertThat(agent.observeAndMaintain().describeTrouble()).isEmpty();
        reportsTheOtherSignsOfAnUpgrade(a, agent);
      }
    }
  }

  private static void reportsTheOtherSignsOfAnUpgrade(TestServer server, LocalPostgres agent)
      throws Exception {
    server.stopCleanly();
    assertThat(reportsUpgrade(agent)).isFalse();
    Path playbook = Files.createDirectory(server.config.stateDir().resolveSibling("major-upgrade"));
    Path progress = Files.createFile(playbook.resolve("progress.json"));
    assertThat(reportsUpgrade(agent)).isTrue();
    Files.delete(progress);

    Path control = server.config.directory().controlFile();
    Files.move(control, control.resolveSibling("pg_control.old"));
    assertThat(reportsUpgrade(agent)).isTrue();
    awaitWords(agent, "a major upgrade has disabled");
  }

  private static boolean reportsUpgrade(LocalPostgres agent) {
    var _ = agent.observeAndMaintain();
    return agent.details().getFindingsList().stream()
        .anyMatch(found -> found.getKind() == ServerFindingKind.SERVER_FINDING_KIND_MAJOR_UPGRADE);
  }

  private static void restartWithRule(TestServer server, String rule, String... options)
      throws Exception {
    server.stopCleanly();
    Files.writeString(server.config.hbaFile(), rule + "\n");
    HandMadeServers.start(server, options);
  }

  private static void awaitWords(LocalPostgres agent, String words) {
    await()
        .untilAsserted(
            () -> assertThat(agent.observeAndMaintain().server().toString()).contains(words));
  }

  private static <T> T awaitRole(LocalPostgres agent, Class<T> role) {
    return role.cast(await().until(() -> agent.observeAndMaintain().server(), role::isInstance));
  }

  private static void observeForAWhile(LocalPostgres... agents) {
    await()
        .during(SEVERAL_ROUNDS)
        .until(() ->
            Stream.of(agents).allMatch(agent -> agent.observeAndMaintain().systemId().isPresent()));
  }

  private static List<String> walSince(TestServer server, String position) {
    String wal = server.config.directory().walDirectory().toString();
    List<String> dump =
        List.of(
            server.config.binaryPath("pg_waldump").toString(),
            "-p",
            wal,
            "-t",
            "2",
            "-s",
            position);
    return ProgramRunner.run(dump, "", TestServer.WAIT_TIMEOUT)
        .output()
        .lines()
        .filter(line -> line.startsWith("rmgr"))
        .toList();
  }

  private static List<String> log(TestServer server) throws IOException {
    return Files.readAllLines(server.byHand().log());
  }

  /** Returns the catalog, and all files that PostgreSQL does not change by itself. */
  private static Map<String, String> traces(TestServer server) throws Exception {
    Map<String, String> traces = new TreeMap<>(Map.of("catalog", server.sql(CATALOG)));
    try (Stream<Path> files =
        Files.find(server.config.dataDir(), 2, (_, file) -> file.isRegularFile())) {
      for (Path file : files.toList()) {
        if (!file.toString().matches(".*/(global/.*|[0-9A-F]+)")) {
          traces.put(file.toString(), Files.getLastModifiedTime(file).toString());
        }
      }
    }
    return traces;
  }
}
