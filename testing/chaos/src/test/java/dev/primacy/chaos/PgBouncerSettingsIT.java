package dev.primacy.chaos;

import static dev.primacy.chaos.PgBouncerRig.NEW;
import static dev.primacy.chaos.PgBouncerRig.OLD;
import static dev.primacy.chaos.PgBouncerRig.OTHER_CLUSTER;
import static dev.primacy.chaos.PgBouncerRig.SHOP;
import static dev.primacy.chaos.PgBouncerRig.await;
import static dev.primacy.chaos.PgBouncerRig.findServer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.PoolerReport;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the adapter with a real PgBouncer that was not set up for Primacy. */
@SuppressWarnings("NullAway.Init") // each test calls start
final class PgBouncerSettingsIT {

  @TempDir private static Path directory;
  private static PgBouncerRig.Server server;

  private PgBouncerRig rig;

  @BeforeAll
  static void startServer() throws IOException {
    server = PgBouncerRig.Server.start(directory);
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @AfterEach
  void stopPgBouncer() {
    rig.close();
  }

  @Test
  void aClientThatCameDuringAFailoverDoesNotWaitForTheLoginRetry() throws Exception {
    start(SHOP, "", "server_login_retry = 600");
    rig.beginFailover(OLD);
    var client = new FutureTask<>(() -> rig.findServer("shop"));
    Thread.ofPlatform().daemon().start(client);
    rig.bouncer().awaitOutput("pause mode");

    rig.follow(NEW);

    assertThat(client.get()).isEqualTo(NEW);
  }

  @Test
  void aSwitchoverThatBeginsDuringALoginRefusesNoLaterRequest() throws Exception {
    start(SHOP + " connect_query='select pg_sleep(0.4)'", "", "");
    try (Connection early = rig.connect("shop");
        Connection late = rig.connect("shop")) {
      rig.ask("RECONNECT shop");
      await().until(() -> rig.ask("SHOW SERVERS").isBlank());
      var request = new FutureTask<>(() -> findServer(early));
      Thread.ofPlatform().daemon().start(request);
      await().pollDelay(Duration.ZERO).until(() -> !rig.ask("SHOW SERVERS").isBlank());
      assertThat(rig.pauseForSwitchover(7).getPausedFor()).isEqualTo(7);

      rig.follow(NEW);

      assertThat(findServer(late)).isEqualTo(NEW);
      assertThat(request.get()).isIn(OLD, NEW);
    }
  }

  @Test
  void aSwitchoverHoldsTheDatabasesBehindTheWildcardAndNoOthers() throws Exception {
    start("* =", "other = host=" + OTHER_CLUSTER + " port=PORT dbname=postgres", "");
    try (Connection client = rig.connect("postgres");
        Connection other = rig.connect("other")) {
      other.setAutoCommit(false);
      assertThat(List.of(findServer(client), findServer(other)))
          .containsExactly(OLD, OTHER_CLUSTER);
      PoolerReport paused = rig.pauseForSwitchover(7);
      assertThat(paused.getPausedFor()).isEqualTo(7);
      assertThat(paused.getProblem()).isEmpty();
      assertThat(rig.ask("SHOW SERVERS")).doesNotContain("|postgres|");
      rig.beginFailover(OLD);

      assertThat(rig.follow(NEW).getProblem()).isEmpty();

      assertThat(List.of(findServer(client), rig.findServer("template1"), findServer(other)))
          .containsExactly(NEW, NEW, OTHER_CLUSTER);
    }
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void resumesDatabasesThatPgBouncerNoLongerShows(boolean adapterRestarts) throws Exception {
    start("* =", "", "");
    try (Connection client = rig.connect("postgres")) {
      assertThat(rig.findServer("template1")).isEqualTo(OLD);
      assertThat(findServer(client)).isEqualTo(OLD);
      rig.beginFailover(OLD);
    }
    await().until(() -> !rig.ask("SHOW DATABASES").contains(OLD));
    if (adapterRestarts) {
      rig.restartAdapter(RealCluster.SOON);
    }

    rig.follow(NEW);

    assertThat(List.of(rig.findServer("postgres"), rig.findServer("template1"))).containsOnly(NEW);
  }

  @Test
  void noNameThatAClientChoosesStopsAFailover() throws Exception {
    start("* = dbname=postgres", "", "");
    List<String> names = List.of("a%22b", "a%0Ab", "a%20b;", "x".repeat(63), "%C3%A4".repeat(31));
    for (String name : names) {
      assertThat(rig.findServer(name)).isEqualTo(OLD);
    }
    rig.beginFailover(OLD);

    rig.follow(NEW);

    for (String name : names) {
      assertThat(rig.findServer(name)).isEqualTo(NEW);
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

    PoolerReport report = rig.awaitProblem("pgbouncer.ini:3");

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

    assertThat(rig.awaitProblem("ini:6").getProblem()).doesNotContain("ini:3", "ini:4", "ini:5");
  }

  @Test
  void warnsOfATimeoutThatCutsHeldClients() throws IOException {
    start(SHOP, "", "query_wait_timeout = 2");

    assertThat(rig.follow(OLD).getWarningsList())
        .singleElement()
        .asString()
        .contains("query_wait_timeout", "pgbouncer.ini:5");
  }

  /** Only the files show these, and only PgBouncer 1.26 would load them. */
  @Test
  void warnsOfSuchATimeoutOfADatabaseOrAUser() throws IOException {
    start(SHOP, "", "");
    Path own = directory.resolve("orders.ini");
    Path main = directory.resolve("pgbouncer.ini");
    Files.writeString(own, Files.readString(own).strip() + " query_wait_timeout=2");
    Files.writeString(main, "[users]\napp = query_wait_timeout=3\n" + Files.readString(main));

    assertThat(rig.follow(OLD).getWarningsList())
        .satisfiesExactly(
            warning -> assertThat(warning).contains("orders.ini:1", "wait 2 s"),
            warning -> assertThat(warning).contains("pgbouncer.ini:2", "wait 3 s"));
  }

  @ParameterizedTest
  @CsvSource({"PAUSE shop, RESUME \"shop\"", "DISABLE shop, ENABLE \"shop\""})
  void reportsADatabaseThatWasLeftClosed(String command, String fix) throws IOException {
    start(SHOP, "", "");
    rig.ask(command);
    assertThat(rig.follow(OLD).getProblem()).contains(fix);

    rig.ask(fix);

    assertThat(rig.follow(OLD).getProblem()).isEmpty();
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

    rig.ask("RELOAD");
    await().until(() -> rig.follow(OLD).getCertificateProblem(), String::isEmpty);
  }

  private void awaitCertificateProblem(String text) {
    await().until(() -> rig.follow(OLD).getCertificateProblem(), problem -> problem.contains(text));
  }

  private static void installCertificate(PrivateCa ca, String host, int days, boolean isForServer)
      throws IOException {
    var holder = new CertificateHolder(CertificateRole.CLIENT, "pooler");
    Path issued = ca.issue(holder, CertificateLimits.NONE, List.of(host), days, isForServer);
    Files.writeString(directory.resolve("pooler.pem"), Files.readString(issued));
  }

  private void start(String ownLines, String otherLines, String setting) throws IOException {
    rig = new PgBouncerRig("pgbouncer", server, ownLines, otherLines, setting);
  }
}
