package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SqlText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** A primary {@code a} that archives with {@code cp}, and keeps no WAL for its standbys. */
@ExtendWith(OrdinaryUser.class)
abstract class ArchivingFixture {

  static final CloneOptions LACKS_WAL = new CloneOptions(true, false, List.of());

  TestCluster cluster;
  TestServer a;
  Path archive;
  String restoreCommand;
  Duration busyTimeout = TestServer.WAIT_TIMEOUT;

  Path binDir() {
    return TestPostgres.selected();
  }

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster(binDir());
    archive = Files.createDirectory(cluster.root().resolve("archive"));
    restoreCommand = "cp " + archive + "/%f \"%p\"";
    a = cluster.primary("a");
    a.execute(
        "alter system set archive_mode = on",
        "alter system set wal_keep_size = 0",
        "alter system set max_slot_wal_keep_size = 0",
        "create table public.t as select 1 as n");
    archiveWith(a, "cp %p " + archive + "/new && mv " + archive + "/new " + archive + "/%f");
    a.config.directory().removeStandbySignal();
    a.restartByHand();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  static void archiveWith(TestServer server, String command) throws SQLException {
    server.execute(
        "alter system set archive_command = " + SqlText.quoteLiteral(command),
        "select pg_reload_conf()");
  }

  /**
   * Writes a row, and lets the server archive and remove its segment. Returns the segment's name.
   */
  static String writeAndRemove(TestServer server, int row) throws SQLException {
    server.execute("insert into public.t values (" + row + ")");
    String name = server.sql("select pg_walfile_name(pg_switch_wal())");
    TestCluster.await()
        .until(() -> {
          server.execute("checkpoint");
          return Files.notExists(server.config.directory().walDirectory().resolve(name));
        });
    return name;
  }

  /** Returns a stopped standby with a file that no copy has. */
  TestServer stopped(String name) throws IOException {
    TestServer server = cluster.server(name);
    server.does(new Clone(a.address(), cluster.number()));
    server.does(new StartDetached());
    server.does(new Stop());
    Files.createFile(mark(server));
    return server;
  }

  static Path mark(TestServer server) {
    return server.config.dataDir().resolve("base/mark");
  }

  static CloneSettings by(String command) {
    return new CloneSettings(Optional.of(command), CloneSettings.From.PRIMARY, Optional.empty());
  }

  /** Starts a new agent with the order to rebuild its node, and returns the effect for that. */
  Clone order(TestServer server, TestServer primary, CloneSettings cloning, CloneOptions options) {
    LocalServerSettings c = server.config;
    LocalServerSettings.Times t = c.times();
    BackupSettings backup =
        new BackupSettings(
            Optional.of(restoreCommand), Duration.ofMinutes(5), Optional.empty(), Optional.empty());
    server.restartAgent(
        TestServer.changed(
            c,
            c.binDir(),
            Optional.of(c.dataDir().resolveSibling("wal")),
            c.alsoListen(),
            new ClusterConfiguration(
                1, Policy.QUORUM, PostgresConfiguration.NONE.with(backup, cloning)),
            new LocalServerSettings.Times(
                t.observation(),
                t.effect(),
                t.immediate(),
                busyTimeout,
                t.bootstrap(),
                Duration.ofMinutes(1))));
    long order = cluster.number();
    server.local.setGoal(new Goal.Rebuild(order, primary.address(), 0, true, options));
    return new Clone(primary.address(), order);
  }

  static List<String> fallbacks(TestServer server) {
    return server.details().getFindingsList().stream()
        .filter(
            found -> found.getKind() == ServerFindingKind.SERVER_FINDING_KIND_REBUILD_FALLS_BACK)
        .map(Findings::describe)
        .toList();
  }

  void follows(TestServer server, TestServer primary, String rows) throws SQLException {
    server.restartAgent();
    server.does(new StartDetached());
    TestCluster.await()
        .ignoreException(ClassCastException.class)
        .until(() -> server.standby().settled());
    assertThat(server.sql("show restore_command")).isEmpty();
    assertThat(DivergedServers.rows(server)).isEqualTo(rows);
    TestCluster.attach(server, primary, cluster.number());
  }
}
