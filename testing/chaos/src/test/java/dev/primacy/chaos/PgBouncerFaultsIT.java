package dev.primacy.chaos;

import static dev.primacy.chaos.PgBouncerRig.NEW;
import static dev.primacy.chaos.PgBouncerRig.OLD;
import static dev.primacy.chaos.PgBouncerRig.OTHER_CLUSTER;
import static dev.primacy.chaos.PgBouncerRig.SHOP;
import static dev.primacy.chaos.PgBouncerRig.await;
import static dev.primacy.chaos.PgBouncerRig.findServer;
import static dev.primacy.chaos.PgBouncerRig.query;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.PoolerReport;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.localcluster.OsUser;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** What each version of PgBouncer lets its clients see of a fault, with the adapter beside it. */
@ParameterizedClass
@MethodSource("listPrograms")
@SuppressWarnings("NullAway.Init") // each test calls start
final class PgBouncerFaultsIT {

  private static final String STANDBY = "127.0.0.4";
  private static final String OTHER =
      "other = host=" + OTHER_CLUSTER + " port=PORT dbname=postgres";

  @TempDir private static Path directory;
  private static PgBouncerRig.Server server;
  private static PlainServer standby;

  @Parameter private String program;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private PgBouncerRig rig;

  static List<String> listPrograms() throws IOException {
    assertThat(Path.of("/opt/pgbouncer-trixie")).as(".ci/install-pgbouncer trixie").exists();
    try (Stream<Path> homes = Files.list(Path.of("/opt"))) {
      Stream<String> others =
          homes
              .filter(home -> home.getFileName().toString().startsWith("pgbouncer-"))
              .map(home -> home + "/pgbouncer");
      return Stream.concat(Stream.of("pgbouncer"), others.sorted()).toList();
    }
  }

  @BeforeAll
  static void startServers() throws IOException {
    server = PgBouncerRig.Server.start(directory);
    standby =
        new PlainServer(
            TestPostgres.selected(), directory.resolve("standby"), OsUser.forTests().prefix());
    standby.copyFrom("host=%s port=%d user=app".formatted(OLD, server.port()));
    standby.pgCtl("start", "-o", "-F -k '' -p %d -h %s".formatted(server.port(), STANDBY));
  }

  @AfterAll
  static void stopServers() {
    standby.pgCtl("stop", "-m", "immediate");
    server.close();
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started.reversed()) {
      each.close();
    }
  }

  @Test
  void aCrashCutsOnlyOpenTransactions() throws Exception {
    start(SHOP, "");
    List<Connection> idle = openIdleClients();
    Connection busy = beginTransaction("shop");
    kept(PacketFilter.refuse(OLD, server.port()));
    askServer(
        "select count(pg_terminate_backend(pid, 10000)) from pg_stat_activity"
            + " where backend_type = 'client backend' and pid <> pg_backend_pid()");
    await().until(() -> rig.ask("SHOW SERVERS").isBlank());
    Future<String> refused = inBackground(() -> findServer(idle.getFirst()));
    rig.bouncer().awaitOutput("connect failed");

    rig.beginFailover(OLD);
    Future<String> held = inBackground(() -> findServer(idle.getLast()));
    awaitWaitingClients(2);
    rig.follow(NEW);

    assertThat(rig.ask("SHOW SERVERS")).as("the pool refuses clients until a login").isNotBlank();
    assertThat(List.of(refused.get(), held.get())).containsOnly(NEW);
    assertThatThrownBy(() -> findServer(busy)).isInstanceOf(SQLException.class);
    for (Connection client : idle) {
      assertThat(findServer(client)).isEqualTo(NEW);
    }
  }

  @Test
  void aLostHostCutsOpenTransactionsAndSparesIdleClientsWherePgBouncerCan() throws Exception {
    start(SHOP, "");
    List<Connection> idle = openIdleClients();
    Connection busy = beginTransaction("shop");
    Connection other = beginTransaction("other");
    kept(PacketFilter.silence(OLD, server.port()));
    Future<String> hanging = inBackground(() -> findServer(busy));

    rig.beginFailover(OLD);
    rig.follow(NEW);

    assertThatThrownBy(hanging::get).hasMessageContaining("FATAL");
    assertThat(List.of(rig.findServer("shop"), findServer(other)))
        .containsExactly(NEW, OTHER_CLUSTER);
    String warning = rig.follow(NEW).getVersionWarning();
    if (isAtLeast(24)) {
      assertThat(warning).isEmpty();
      for (Connection client : idle) {
        assertThat(findServer(client)).isEqualTo(NEW);
      }
    } else {
      assertThat(warning).contains("PgBouncer 1.24 or newer");
    }
  }

  /** PgBouncer tests a server connection that was unused, and a client waits for that test. */
  @Test
  void noClientWaitsForTheTestOfAConnectionToALostHost() throws Exception {
    start(SHOP, "server_check_query = select 1\nserver_check_delay = 0");
    Connection client = openIdleClients().getFirst();
    kept(PacketFilter.silence(OLD, server.port()));
    Future<String> waiting = inBackground(() -> findServer(client));
    await().until(() -> rig.ask("SHOW SERVERS").contains("|tested|"));

    rig.beginFailover(OLD);
    rig.follow(NEW);

    assertThat(waiting.get()).isEqualTo(NEW);
  }

  @Test
  void aClientThatIsLoggingInDuringAFailoverDoesNotCrashPgBouncer() throws Exception {
    start(SHOP, "");
    var _ = beginTransaction("shop");
    Socket slow = beginLogin();

    rig.beginFailover(OLD);
    rig.follow(NEW);
    slow.getOutputStream().write("p\0\0\0\13secret\0".getBytes(UTF_8));

    assertThat(slow.getInputStream().read()).as("success or an error").isIn((int) 'R', (int) 'E');
    assertThat(rig.findServer("shop")).isEqualTo(NEW);
    assertThat(rig.follow(NEW).getProblem()).isEmpty();
    assertThat(rig.ask("SHOW CONFIG")).contains("client_login_timeout|60|");
  }

  @Test
  void theNextAdapterFinishesACutThatWasInterrupted() throws Exception {
    start(SHOP, "");
    var _ = beginTransaction("shop");
    rig.beginFailover(OLD);
    var _ = beginLogin();
    var cut = new FutureTask<>(() -> rig.follow(NEW));
    Thread adapter = Thread.ofPlatform().daemon().start(cut);
    await().until(() -> cut.isDone() || rig.bouncer().output().contains("KILL 'shop'"));

    // Each further command of this thread fails, as if its process had been killed.
    adapter.interrupt();
    adapter.join();
    rig.restartAdapter(RealCluster.SOON);

    assertThat(rig.follow(NEW).getProblem()).isEmpty();
    assertThat(rig.findServer("shop")).isEqualTo(NEW);
    assertThat(rig.ask("SHOW CONFIG")).contains("client_login_timeout|60|");
  }

  @Test
  void noLoginGoesOnWaitingForItsAuthQueryOnALostHost() throws Exception {
    start(SHOP + " auth_user=app", "");
    assertThat(rig.findServer("shop")).isEqualTo(OLD);
    kept(PacketFilter.silence(OLD, server.port()));
    String url = "jdbc:postgresql://127.0.0.1:%d/shop?socketTimeout=30".formatted(rig.port());
    Future<String> login =
        inBackground(() -> findServer(kept(DriverManager.getConnection(url, "unlisted", "x"))));
    await().until(() -> rig.ask("SHOW SERVERS").contains("|active|"));

    rig.beginFailover(OLD);
    rig.follow(NEW);

    assertThat(rig.ask("SHOW SOCKETS")).doesNotContain("cl_login");
    assertThatThrownBy(login::get).hasCauseInstanceOf(SQLException.class);
  }

  @Test
  void connectionsThatAFirewallForgotAreCutAndASlowQueryIsNot() throws Exception {
    start(SHOP, "");
    List<Connection> idle = openIdleClients();
    Connection sending = beginTransaction("shop");
    Connection awaiting = beginTransaction("shop");
    assertThat(findServer(idle.getFirst())).isEqualTo(OLD);
    Connection slow = beginTransaction("other");
    String slowPort = query(slow, "select inet_client_port() from pg_advisory_xact_lock(1)");
    Future<String> answer = inBackground(() -> query(awaiting, "select pg_advisory_xact_lock(1)"));
    await().until(() -> askServer("select count(*) from pg_locks where not granted").equals("1"));
    String ports =
        askServer(
            "select client_port from pg_stat_activity where backend_type = 'client backend'"
                + " and pid <> pg_backend_pid() and client_port <> "
                + slowPort);
    kept(PacketFilter.forget(server.port(), ports.lines().toList()));
    Future<String> request = inBackground(() -> findServer(sending));

    PoolerReport report =
        await()
            .pollInterval(Duration.ofMillis(500))
            .atMost(Duration.ofSeconds(25))
            .until(() -> rig.follow(OLD), _ -> request.isDone() && answer.isDone());

    assertThatThrownBy(request::get).hasMessageContaining("FATAL");
    assertThatThrownBy(answer::get).hasMessageContaining("FATAL");
    assertThat(rig.follow(OLD).getLastCut().getWaitedMillis()).isGreaterThanOrEqualTo(10_000);
    assertThat(report.getProblem()).isEmpty();
    assertThat(List.of(rig.findServer("shop"), findServer(slow)))
        .containsExactly(OLD, OTHER_CLUSTER);
    if (isAtLeast(24)) {
      assertThat(findServer(idle.getLast())).isEqualTo(OLD);
    }
  }

  @Test
  void noClientReachesAStandbyWhenTheHoldEnds() throws Exception {
    start(SHOP + " connect_query='set work_mem = ''77MB'''", "");
    Connection client = kept(rig.connect("shop"));
    // The former primary has come back as a standby, and no new one is confirmed yet.
    rig.follow(STANDBY);
    rig.restartAdapter(Duration.ZERO);
    rig.beginFailover(STANDBY);

    Future<String> waiting = inBackground(() -> findServer(client));
    await().until(() -> waiting.isDone() || rig.bouncer().output().contains("during recovery"));
    rig.follow(NEW);

    assertThat(waiting.get()).isEqualTo(NEW);
    assertThat(query(client, "show work_mem")).as("the operator's query").isEqualTo("77MB");
    assertThatThrownBy(() -> query(client, "select 1 / 0")).hasMessageStartingWith("ERROR");
  }

  /** Clients with a string for both sites must hear quickly that this one takes no writes. */
  @Test
  void aSiteThatFollowsAnotherCutsItsClientsAndAnswersAsAStandby() throws Exception {
    start(SHOP, "");
    Connection client = kept(rig.connect("shop"));
    rig.follow(STANDBY);

    rig.followOtherSite();

    assertThatThrownBy(() -> findServer(client)).isInstanceOf(SQLException.class);
    assertThat(rig.findServer("shop")).isEqualTo(STANDBY);
  }

  @Test
  void noSessionCancelsASwitchoverOrCostsOtherClientsTheirConnections() throws Exception {
    start(SHOP + "\nsessions = dbname=postgres pool_mode=session", "");
    Connection client = openIdleClients().getFirst();
    Connection session = kept(rig.connect("sessions"));
    assertThat(findServer(session)).isEqualTo(OLD);
    if (isAtLeast(23)) {
      String options = "&replication=database&assumeMinServerVersion=15&preferQueryMode=simple";
      assertThat(query(kept(rig.connect("shop", options)), "IDENTIFY_SYSTEM")).isNotEmpty();
    }

    PoolerReport paused = rig.pauseForSwitchover(7);

    assertThat(paused.getPausedFor()).isEqualTo(7);
    assertThat(paused.getWarningsList()).hasSize(isAtLeast(23) ? 2 : 1);
    assertThat(findServer(session)).as("the switchover may be cancelled").isEqualTo(OLD);
    Future<String> held = inBackground(() -> findServer(client));
    awaitWaitingClients(1);
    rig.beginFailover(OLD);
    rig.follow(NEW);
    assertThat(held.get()).isEqualTo(NEW);
    assertThatThrownBy(() -> findServer(session)).isInstanceOf(SQLException.class);
  }

  /** From 1.25 on, RELOAD then gives an error, although it has loaded the databases. */
  @Test
  void aBrokenCertificateFileHoldsNoClient() throws Exception {
    start("* = dbname=postgres", "");
    Path main = directory.resolve("pgbouncer.ini");
    Files.writeString(
        main,
        Files.readString(main) + "client_tls_sslmode = allow\nclient_tls_cert_file = " + main);
    assertThat(rig.findServer("shop")).isEqualTo(OLD);

    rig.beginFailover(OLD);
    rig.follow(NEW);

    assertThat(rig.findServer("shop")).isEqualTo(NEW);
  }

  private void start(String ownLines, String settings) throws IOException {
    rig = kept(new PgBouncerRig(program, server, ownLines, OTHER, settings));
  }

  private Socket beginLogin() throws IOException {
    Socket slow = kept(new Socket(InetAddress.getLoopbackAddress(), rig.port()));
    byte[] login = "user\0app\0database\0shop\0\0".getBytes(UTF_8);
    int length = 8 + login.length;
    slow.getOutputStream()
        .write(ByteBuffer.allocate(length).putInt(length).putInt(3 << 16).put(login).array());
    assertThat(slow.getInputStream().readNBytes(9)).as("asks for the password").startsWith('R');
    return slow;
  }

  private boolean isAtLeast(int minorVersion) {
    return Integer.parseInt(rig.ask("SHOW VERSION").split("\\.", -1)[1]) >= minorVersion;
  }

  private List<Connection> openIdleClients() throws SQLException {
    List<Connection> clients = new ArrayList<>();
    while (clients.size() < 20) {
      clients.add(kept(rig.connect("shop")));
      assertThat(findServer(clients.getLast())).isEqualTo(OLD);
    }
    return clients;
  }

  private Connection beginTransaction(String database) throws SQLException {
    Connection client = kept(rig.connect(database));
    client.setAutoCommit(false);
    var _ = findServer(client);
    return client;
  }

  private void awaitWaitingClients(int count) {
    await()
        .until(() ->
            rig.ask("SHOW CLIENTS").lines().filter(row -> row.contains("|waiting|")).count()
                == count);
  }

  private static String askServer(String sql) {
    String login = "user=app dbname=postgres host=%s port=%d".formatted(NEW, server.port());
    return server.programs().execute("psql", List.of("-XAtc", sql, login)).strip();
  }

  private static Future<String> inBackground(Callable<String> work) {
    var task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  private <T extends AutoCloseable> T kept(T resource) {
    started.add(resource);
    return resource;
  }
}
