package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPorts;
import dev.primacy.core.TestPostgres;
import dev.primacy.localcluster.OsUser;
import dev.primacy.pooler.PgBouncer;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the adapter with a real PgBouncer that was not set up for Primacy. One server plays two
 * nodes and another cluster, each at its own address.
 */
@SuppressWarnings("NullAway.Init") // each test calls start
final class PgBouncerSettingsIT {

  private static final String OLD = "127.0.0.1";
  private static final String NEW = "127.0.0.2";
  private static final String OTHER_CLUSTER = "127.0.0.3";
  private static final String SHOP = "shop = dbname=postgres";

  @TempDir private static Path directory;
  private static PlainServer server;
  private static int serverPort;

  private int port;
  private OtherProgram bouncer;
  private PgBouncer adapter;

  @BeforeAll
  static void startServer() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    serverPort = TestPorts.reserve();
    server =
        new PlainServer(
            TestPostgres.selected(), directory.resolve("data"), OsUser.forTests().prefix());
    server.initdb("-U", "app", "-A", "trust");
    server.pgCtl(
        "start", "-o", "-F -k '' -p %d -h %s,%s,%s".formatted(serverPort, OLD, NEW, OTHER_CLUSTER));
  }

  @AfterAll
  static void stopServer() {
    server.pgCtl("stop", "-m", "immediate");
  }

  @AfterEach
  void stopPgBouncer() {
    bouncer.close();
  }

  @Test
  void aClientThatCameDuringAFailoverDoesNotWaitForTheLoginRetry() throws Exception {
    start(SHOP, "", "server_login_retry = 600");
    beginFailover();
    var client = new FutureTask<>(() -> findServer("shop"));
    Thread.ofPlatform().daemon().start(client);
    bouncer.awaitOutput("pause mode");

    follow(NEW);

    assertThat(client.get()).isEqualTo(NEW);
  }

  @Test
  void aSwitchoverHoldsTheDatabasesBehindTheWildcardAndNoOthers() throws Exception {
    start("* =", "other = host=" + OTHER_CLUSTER + " port=PORT dbname=postgres", "");
    try (Connection client = connect("postgres");
        Connection other = connect("other")) {
      other.setAutoCommit(false);
      assertThat(List.of(findServer(client), findServer(other)))
          .containsExactly(OLD, OTHER_CLUSTER);
      var pause = buildInstruction(OLD).setPauseFor(7);
      pause.getTopologyBuilder().setPhase(Phase.PHASE_PREPARING_SWITCHOVER);
      PoolerReport paused = adapter.applyInstruction(pause.build());
      assertThat(paused.getPausedFor()).isEqualTo(7);
      assertThat(paused.getProblem()).isEmpty();
      assertThat(ask("SHOW SERVERS")).doesNotContain("|postgres|");
      beginFailover();

      assertThat(follow(NEW).getProblem()).isEmpty();

      assertThat(List.of(findServer(client), findServer("template1"), findServer(other)))
          .containsExactly(NEW, NEW, OTHER_CLUSTER);
    }
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void resumesDatabasesThatPgBouncerNoLongerShows(boolean adapterRestarts) throws Exception {
    start("* =", "", "");
    try (Connection client = connect("postgres")) {
      assertThat(findServer("template1")).isEqualTo(OLD);
      beginFailover();
      assertThatThrownBy(() -> findServer(client)).isInstanceOf(SQLException.class);
    }
    await().until(() -> !ask("SHOW DATABASES").contains(OLD));
    if (adapterRestarts) {
      startAdapter();
    }

    follow(NEW);

    assertThat(List.of(findServer("postgres"), findServer("template1"))).containsOnly(NEW);
  }

  @Test
  void noNameThatAClientChoosesStopsAFailover() throws Exception {
    start("* = dbname=postgres", "", "");
    List<String> names = List.of("a%22b", "a%0Ab", "a%20b;", "x".repeat(63), "%C3%A4".repeat(31));
    for (String name : names) {
      assertThat(findServer(name)).isEqualTo(OLD);
    }
    beginFailover();

    follow(NEW);

    for (String name : names) {
      assertThat(findServer(name)).isEqualTo(NEW);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "* = host=127.0.0.1 port=PORT password=secret",
    "* = port=PORT",
    "blog = host=localhost port=PORT",
    "blog = host='127.0.0.2' port=PORT"
  })
  void namesALineThatStaysOnOneNode(String line) throws IOException {
    start(SHOP, line, "");

    PoolerReport report = awaitProblem("pgbouncer.ini:3");

    assertThat(report.getProblem()).contains("orders.ini").doesNotContain("secret");
    assertThat(report.getWarningsList())
        .anyMatch(warning -> warning.contains("pgbouncer.ini:3"))
        .as("the managers would refuse a switchover")
        .noneMatch(warning -> warning.contains(report.getProblem()));
  }

  @Test
  void acceptsLinesForReadersAndForOtherClusters() throws IOException {
    String lines =
        """
        reports = host=127.0.0.2 port=PORT connect_query='set default_transaction_read_only = on'
        neighbour = host=127.0.0.1 port=1
        * = host=127.0.0.3 port=PORT
        wrong = host=127.0.0.2 port=PORT\
        """;
    start(SHOP, lines, "");

    assertThat(awaitProblem("ini:6").getProblem()).doesNotContain("ini:3", "ini:4", "ini:5");
  }

  @Test
  void warnsOfATimeoutThatCutsHeldClients() throws IOException {
    start(SHOP, "", "query_wait_timeout = 2");

    assertThat(follow(OLD).getWarningsList())
        .singleElement()
        .asString()
        .contains("query_wait_timeout", "pgbouncer.ini:5");
  }

  @ParameterizedTest
  @CsvSource({"PAUSE shop, RESUME \"shop\"", "DISABLE shop, ENABLE \"shop\""})
  void reportsADatabaseThatWasLeftClosed(String command, String fix) throws IOException {
    start(SHOP, "", "");
    ask(command);
    assertThat(follow(OLD).getProblem()).contains(fix);

    ask(fix);

    assertThat(follow(OLD).getProblem()).isEmpty();
  }

  @Test
  void reportsTheCertificateThatItShowsOrWouldLoad(@TempDir Path authority) throws IOException {
    PrivateCa ca = PrivateCa.create(authority);
    installCertificate(ca, "pooler.example", 365, false);
    String tls =
        """
        client_tls_sslmode = allow
        client_tls_cert_file = %1$s
        client_tls_key_file = %1$s
        """
            .formatted(directory.resolve("pooler.pem"));
    start(SHOP, "", tls);
    awaitCertificateProblem("pooler.pem that is not valid for a server");

    installCertificate(ca, "other.example", 365, true);
    awaitCertificateProblem("would lose a host name");

    // A short-lived certificate is no problem while it is fresh. SecondYearIT lets one expire.
    installCertificate(ca, "pooler.example", 9, true);
    awaitCertificateProblem("still shows a certificate that is not valid for a server");

    ask("RELOAD");
    await().until(() -> follow(OLD).getCertificateProblem(), String::isEmpty);
  }

  private void awaitCertificateProblem(String text) {
    await().until(() -> follow(OLD).getCertificateProblem(), problem -> problem.contains(text));
  }

  private static void installCertificate(PrivateCa ca, String host, int days, boolean isForServer)
      throws IOException {
    var holder = new CertificateHolder(CertificateRole.CLIENT, "pooler");
    Path issued = ca.issue(holder, CertificateLimits.NONE, List.of(host), days, isForServer);
    Files.writeString(directory.resolve("pooler.pem"), Files.readString(issued));
  }

  private void start(String ownLines, String otherLines, String setting) throws IOException {
    port = TestPorts.reserve();
    Files.writeString(directory.resolve("orders.ini"), ownLines + "\n");
    Files.writeString(directory.resolve("users"), "\"app\" \"\"\n\"pgbouncer\" \"\"\n");
    Path main =
        Files.writeString(
            directory.resolve("pgbouncer.ini"),
            """
            [databases]
            %%include %1$s/orders.ini
            %2$s
            [pgbouncer]
            %3$s
            listen_addr = 127.0.0.1
            listen_port = %4$d
            unix_socket_dir = %1$s
            pool_mode = transaction
            auth_type = trust
            auth_file = users
            admin_users = pgbouncer
            ignore_startup_parameters = extra_float_digits
            """
                .formatted(directory, otherLines.replace("PORT", "" + serverPort), setting, port));
    bouncer =
        OtherProgram.start(OsUser.forTests(), directory, Map.of(), "pgbouncer", main.toString());
    bouncer.awaitOutput("process up");
    startAdapter();
    follow(OLD);
  }

  private void startAdapter() throws IOException {
    adapter =
        new PgBouncer(
            directory.resolve(".s.PGSQL." + port),
            directory.resolve("orders.ini"),
            new PgBouncer.Limits(Duration.ofSeconds(3), Duration.ofSeconds(30)));
  }

  private PoolerReport awaitProblem(String text) {
    return await().until(() -> follow(OLD), report -> report.getProblem().contains(text));
  }

  private static ConditionFactory await() {
    return Awaitility.await().pollInSameThread().atMost(RealCluster.SOON);
  }

  private PoolerReport follow(String primary) throws IOException {
    return adapter.applyInstruction(buildInstruction(primary).build());
  }

  private void beginFailover() throws IOException {
    var instruction = buildInstruction(OLD);
    instruction.getTopologyBuilder().setBegunEpoch(2).getPrimaryBuilder().setCertain(false);
    var _ = adapter.applyInstruction(instruction.build());
  }

  private static PoolerInstruction.Builder buildInstruction(String primary) {
    String port = ":" + serverPort;
    return PoolerInstruction.newBuilder()
        .setTopology(
            Topology.newBuilder()
                .setPhase(Phase.PHASE_STEADY)
                .setPrimary(
                    TopologyPrimary.newBuilder().setAddress(primary + port).setCertain(true))
                .addNodes(TopologyNode.newBuilder().setName("n1").setAddress(OLD + port))
                .addNodes(TopologyNode.newBuilder().setName("n2").setAddress(NEW + port)));
  }

  private String ask(String command) {
    return server.execute(
        "psql",
        List.of("-XAtc", command, "user=pgbouncer host=%s port=%d".formatted(directory, port)));
  }

  private Connection connect(String database) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/%s?user=app&socketTimeout=15&prepareThreshold=0"
            .formatted(port, database));
  }

  private String findServer(String database) throws SQLException {
    try (Connection client = connect(database)) {
      return findServer(client);
    }
  }

  private static String findServer(Connection client) throws SQLException {
    try (Statement statement = client.createStatement();
        ResultSet row = statement.executeQuery("select host(inet_server_addr())")) {
      assertThat(row.next()).isTrue();
      return row.getString(1);
    }
  }
}
