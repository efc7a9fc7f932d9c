package dev.primacy.chaos;

import static dev.primacy.chaos.PgBouncerRig.OLD;
import static dev.primacy.chaos.PgBouncerRig.SHOP;
import static dev.primacy.chaos.PgBouncerRig.await;
import static dev.primacy.chaos.PgBouncerRig.findServer;
import static dev.primacy.chaos.PgBouncerRig.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Topology;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.localcluster.OsUser;
import dev.primacy.pooler.pgbouncer.ReaderSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** What the readers of each version of PgBouncer see, and what the writers see of them. */
@ParameterizedClass
@MethodSource("dev.primacy.chaos.PgBouncerFaultsIT#listPrograms")
@SuppressWarnings("NullAway.Init") // each test calls start
final class PgBouncerReadersIT {

  // One server plays both standbys.
  private static final String FIRST = "127.0.0.4";
  private static final String SECOND = "127.0.0.5";
  private static final String READERS = "shop_ro";
  private static final String WRITE = "select amname from pg_am limit 1 for update";
  private static final Duration NEVER = Duration.ofHours(1);

  @TempDir private static Path directory;
  private static PgBouncerRig.Server server;
  private static PlainServer standby;

  @Parameter private String program;
  private PgBouncerRig rig;

  @BeforeAll
  static void startServers() throws IOException {
    server = PgBouncerRig.Server.start(directory);
    standby = startStandby("standby", FIRST + "," + SECOND);
  }

  private static PlainServer startStandby(String name, String addresses) {
    var copy =
        new PlainServer(
            TestPostgres.selected(), directory.resolve(name), OsUser.forTests().prefix());
    copy.copyFrom("host=%s port=%d user=app".formatted(OLD, server.port()));
    copy.pgCtl("start", "-o", "-F -k '' -p %d -h %s".formatted(server.port(), addresses));
    return copy;
  }

  @AfterAll
  static void stopServers() {
    standby.pgCtl("stop", "-m", "immediate");
    server.close();
  }

  @AfterEach
  void stopPgBouncer() {
    rig.close();
  }

  @Test
  void readersLeaveALostStandbyAndWritersKeepTheirTransactions() throws Exception {
    start(SHOP, false, Duration.ZERO);
    follow(FIRST);
    try (Connection writer = beginTransaction("shop");
        Connection reader = beginTransaction(READERS);
        PacketFilter _ = PacketFilter.silence(FIRST, server.port())) {
      Future<String> hanging = inBackground(() -> findServer(reader));

      assertThat(follow(SECOND).getReaderWarning()).isEmpty();

      assertThatThrownBy(hanging::get).hasMessageNotContaining("timed out");
      assertThat(rig.findServer(READERS)).isEqualTo(SECOND);
      assertThat(query(writer, WRITE)).isNotEmpty();
      writer.commit();
    }
    rig.restartAdapter(buildSettings(false, Duration.ZERO));
    follow(FIRST, SECOND);
    assertThat(rig.findServer(READERS)).as("the choice is stable").isEqualTo(SECOND);
  }

  @Test
  void aMoveOfTheReadersAbortsNoLoginOfTheWriters() throws Exception {
    start(SHOP + " connect_query='select pg_advisory_xact_lock(1)'", false, Duration.ZERO);
    follow(FIRST);
    try (Connection blocker = beginTransaction("direct")) {
      var _ = query(blocker, "select pg_advisory_xact_lock(1)");
      Future<String> writer = inBackground(() -> rig.findServer("shop"));
      String waits = "select count(*) from pg_locks where not granted";
      await().until(() -> query(blocker, waits).equals("1"));

      assertThat(follow(SECOND).getProblem()).isEmpty();

      assertThat(rig.ask("SHOW SERVERS")).containsPattern("shop.*new");
      assertThat(rig.bouncer().output()).doesNotContain("connect string changed");
      blocker.commit();
      assertThat(writer.get()).isEqualTo(OLD);
    }
    follow(SECOND);
    assertThat(List.of(rig.findServer("shop"), rig.findServer(READERS)))
        .containsExactly(OLD, SECOND);
  }

  @Test
  void noSwitchoverWaitsForAReaderAndNoReloadHitsPausedWriters() throws Exception {
    start(SHOP, false, Duration.ZERO);
    follow(FIRST);
    try (Connection reader = beginTransaction(READERS)) {
      var pause = buildInstruction(FIRST).setPauseFor(7);
      pause.getTopologyBuilder().setPhase(Phase.PHASE_PREPARING_SWITCHOVER);
      assertThat(rig.apply(pause).getPausedFor()).isEqualTo(7);
      assertThat(findServer(reader)).isEqualTo(FIRST);
    }
    follow(FIRST);
    rig.ask("PAUSE shop"); // as a major upgrade does
    rig.ask("SET query_wait_timeout = 777");

    follow(SECOND);

    assertThat(rig.ask("SHOW CONFIG")).contains("query_wait_timeout|777");
    rig.ask("RESUME shop");
    follow(SECOND);
    assertThat(rig.findServer(READERS)).isEqualTo(SECOND);
  }

  @Test
  void withoutAStandbyReadersAreRefusedUnlessTheyMayFallBack() throws Exception {
    start(SHOP, false, Duration.ZERO);
    follow(FIRST);
    try (Connection reader = beginTransaction(READERS)) {
      PoolerReport report = follow();
      assertThat(report.getProblem()).isEmpty();
      assertThat(report.getReaderWarning()).contains("refuses readers");
      assertThatThrownBy(() -> findServer(reader)).isInstanceOf(SQLException.class);
    }
    assertThatThrownBy(() -> rig.findServer(READERS)).hasMessageContaining("is disabled");
    assertThat(rig.findServer("shop")).isEqualTo(OLD);

    rig.restartAdapter(buildSettings(true, Duration.ZERO));
    follow();

    try (Connection reader = rig.connect(READERS)) {
      assertThat(findServer(reader)).isEqualTo(OLD);
      assertThatThrownBy(() -> query(reader, WRITE)).hasMessageContaining("read-only transaction");
      follow(FIRST);
      assertThat(findServer(reader)).isEqualTo(FIRST);
    }
  }

  @Test
  void aPromotedStandbyTakesNoWriteAndNoNewConnectionOfAReader() throws Exception {
    String third = "127.0.0.6";
    start(SHOP, false, NEVER);
    PlainServer promoted = startStandby("promoted-" + rig.port(), third);
    var instruction = buildInstruction(third);
    var _ = rig.apply(instruction);
    try (Connection reader = rig.connect(READERS)) {
      assertThat(findServer(reader)).isEqualTo(third);
      promoted.pgCtl("promote");
      assertThatThrownBy(() -> query(reader, WRITE)).hasMessageContaining("read-only transaction");
      rig.ask("RECONNECT " + READERS);
      Future<String> waiting = inBackground(() -> findServer(reader));
      rig.bouncer().awaitOutput("recovery is not in progress");

      instruction.getTopologyBuilder().getNodesBuilder(1).setRole(Role.ROLE_PRIMARY);
      var _ = rig.apply(instruction);
      follow(SECOND);

      assertThat(waiting.get()).isEqualTo(SECOND);
    } finally {
      promoted.pgCtl("stop", "-m", "immediate");
    }
  }

  @Test
  void aBrokenFileOfTheReadersIsReportedButStopsNoSwitchover() throws Exception {
    start(SHOP, false, Duration.ZERO);
    Files.writeString(directory.resolve("readers.ini"), "nonsense\n");

    PoolerReport report = rig.pauseForSwitchover(7);

    assertThat(report.getPausedFor()).isEqualTo(7);
    assertThat(report.getProblem()).isEmpty();
    assertThat(report.getReaderWarning()).contains("readers may not follow", "readers.ini:1");

    rig.restartAdapter(buildSettings(false, Duration.ZERO));
    assertThat(rig.follow(PgBouncerRig.NEW).getReaderWarning()).contains("readers.ini:1");
    assertThat(rig.findServer("shop")).isEqualTo(PgBouncerRig.NEW);
  }

  private void start(String writers, boolean fallsBack, Duration gracePeriod) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("readers.ini"), READERS + " = host=/no-standby dbname=postgres\n");
    String others =
        "%%include %s\ndirect = host=%s port=PORT dbname=postgres"
            .formatted(file, PgBouncerRig.OTHER_CLUSTER);
    // With TLS, an old PgBouncer replaces all server connections at a reload.
    rig = new PgBouncerRig(program, server, writers, others, "server_tls_sslmode = prefer");
    rig.restartAdapter(buildSettings(fallsBack, gracePeriod));
  }

  private static ReaderSettings buildSettings(boolean fallsBack, Duration gracePeriod) {
    return new ReaderSettings(
        directory.resolve("readers.ini"), Long.MAX_VALUE, fallsBack, gracePeriod);
  }

  private PoolerReport follow(String... standbys) throws IOException {
    return rig.apply(buildInstruction(standbys));
  }

  private PoolerInstruction.Builder buildInstruction(String... standbys) {
    PoolerInstruction.Builder instruction = rig.buildInstruction(OLD);
    Topology.Builder topology = instruction.getTopologyBuilder().removeNodes(1);
    topology.getNodesBuilder(0).setRole(Role.ROLE_PRIMARY).setMayServeReads(true);
    for (String host : standbys) {
      topology
          .addNodesBuilder()
          .setName(host)
          .setRole(Role.ROLE_STANDBY)
          .setAddress(host + ":" + server.port())
          .setMayServeReads(true);
    }
    return instruction;
  }

  private Connection beginTransaction(String database) throws SQLException {
    Connection client = rig.connect(database);
    client.setAutoCommit(false);
    var _ = findServer(client);
    return client;
  }

  private static <T> Future<T> inBackground(Callable<T> work) {
    var task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(task);
    return task;
  }
}
