package dev.primacy.chaos;

import static dev.primacy.chaos.PgBouncerRig.NEW;
import static dev.primacy.chaos.PgBouncerRig.OLD;
import static dev.primacy.chaos.PgBouncerRig.SHOP;
import static dev.primacy.chaos.PgBouncerRig.await;
import static dev.primacy.chaos.PgBouncerRig.findServer;
import static dev.primacy.chaos.PgBouncerRig.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.PoolerReport;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPorts;
import dev.primacy.core.TestPostgres;
import dev.primacy.localcluster.OsUser;
import dev.primacy.os.ProgramRunner;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes passwords behind a real PgBouncer, which verifies the server's certificate. */
@SuppressWarnings("NullAway.Init") // each test calls start
final class PgBouncerPasswordsIT {

  private static final String HBA =
      "local all all trust\nhostssl all +admitted all scram-sha-256\n";

  @TempDir private static Path directory;
  private static PlainServer server;
  private static int serverPort;

  private PgBouncerRig rig;

  @BeforeAll
  static void startServer() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    serverPort = TestPorts.reserve();
    server =
        new PlainServer(
            TestPostgres.selected(), directory.resolve("data"), OsUser.forTests().prefix());
    server.initdb("-U", "postgres");
    Files.writeString(server.dataDir().resolve("pg_hba.conf"), HBA);
    PrivateCa ca = PrivateCa.create(Files.createDirectory(directory.resolve("ca")));
    var holder = new CertificateHolder(CertificateRole.CLIENT, "server");
    Path issued = ca.issue(holder, CertificateLimits.NONE, List.of(OLD, NEW), 365, true);
    Path key = Files.copy(issued, server.dataDir().resolve("server.key"));
    Files.setOwner(key, Files.getOwner(server.dataDir()));
    Files.copy(directory.resolve("ca/roots.pem"), directory.resolve("roots.pem"));
    server.pgCtl(
        "start",
        "-o",
        "-F -l -c ssl_cert_file=server.key -k %s -p %d -h %s,%s"
            .formatted(directory, serverPort, OLD, NEW));
  }

  @BeforeEach
  void createRoles() {
    runOnServer(
        """
        drop role if exists app, app2, admitted, lookup;
        create role admitted;
        create role app login password 'Hidden-1' in role admitted;
        create role lookup login superuser password 'Hidden-0' in role admitted
        """);
  }

  @AfterAll
  static void stopServer() {
    server.pgCtl("stop", "-m", "immediate");
  }

  @AfterEach
  void stopPgBouncer() {
    rig.close();
  }

  @Test
  void aSwitchoverIsRefusedUntilPgBouncerCanUseTheNewPassword() throws Exception {
    start("", listSecrets("app"), "");
    int logged = Files.readString(server.log()).length();
    try (Connection client = connect("app", "Hidden-1")) {
      Instant loggedIn = Instant.now();
      runOnServer("alter role app password 'Hidden-2'");

      PoolerReport stale = awaitProblem("the password of the role app in " + directory);
      assertThat(stale.getCannotPause()).isTrue();
      assertThat(stale.getWarningsList()).containsExactly(stale.getPasswordProblem());
      assertThat(stale.getProblem()).isEmpty();
      assertThat(stale.toString()).doesNotContain("SCRAM-SHA-256$");

      awaitNextSecond(loggedIn);
      writeAuthFile(listSecrets("app"));
      rig.ask("RELOAD");
      assertThat(awaitProblem("until a client logs in").getCannotPause()).isTrue();

      try (Connection _ = connect("app", "Hidden-2")) {
        assertThat(awaitReport(String::isEmpty).getCannotPause()).isFalse();
      }
      switchOver();
      assertThat(findServer(client)).isEqualTo(NEW);
    }
    assertThat(Files.readString(server.log()).substring(logged)).isEmpty();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a plain password | ''                            | alter role app password 'Hidden-2'    | role app in DIRECTORY/users
          a forced user    | user=lookup password=Hidden-0 | alter role lookup password 'Hidden-2' | role lookup in DIRECTORY/orders.ini
          pg_hba.conf      | ''                            | revoke admitted from app              | no pg_hba.conf entry
          """)
  void findsOtherReasonsForALockout(String what, String line, String change, String problem)
      throws Exception {
    start(line, "\"app\" \"Hidden-1\"", "");
    try (Connection client = connect("app", "Hidden-1")) {
      runOnServer(change);

      PoolerReport report = awaitProblem(problem.replace("DIRECTORY", directory.toString()));

      assertThat(report.toString()).as(what).doesNotContain("Hidden");
      assertThat(findServer(client)).as("the old server connection hides it").isEqualTo(OLD);
    }
  }

  @Test
  void withAuthQueryANewPasswordNeedsALoginToo() throws Exception {
    // PgBouncer looks up no role that has ever been in its auth_file.
    runOnServer("create role app2 login password 'Hidden-1' in role admitted");
    start("", "\"lookup\" \"Hidden-0\"", "auth_user = lookup");
    try (Connection client = connect("app2", "Hidden-1")) {
      awaitNextSecond(Instant.now());
      // This finding shows that the adapter has asked the server about both roles.
      writeAuthFile("\"lookup\" \"wrong\"");
      awaitProblem("role lookup");
      writeAuthFile("\"lookup\" \"Hidden-0\"");
      awaitReport(String::isEmpty);

      runOnServer("alter role app2 password 'Hidden-2'");

      awaitProblem("the role app2 has a new password");
      try (Connection _ = connect("app2", "Hidden-2")) {
        awaitReport(String::isEmpty);
      }
      switchOver();
      assertThat(findServer(client)).isEqualTo(NEW);
    }
  }

  @Test
  void theGuidesTwoRolesLetEachClientOutlastASwitchover() throws Exception {
    start("", listSecrets("app"), "");
    runOnServer(new Guide("passwords").readBlocks("sql").getFirst());
    try (Connection before = connect("app", "Hidden-1")) {
      setPassword("app2", "Hidden-2");
      switchOver();
      assertThat(findServer(before)).isEqualTo(NEW);
    }
    try (Connection after = connect("app2", "Hidden-2")) {
      setPassword("app", "Hidden-3");
      rig.follow(OLD);
      assertThat(query(after, "select host(inet_server_addr()) || current_user"))
          .isEqualTo(OLD + "app");
    }
    assertThatThrownBy(() -> connect("app", "Hidden-1")).hasMessageContaining("authentication");
  }

  private void setPassword(String role, String password) throws IOException {
    runOnServer("alter role %s password '%s'".formatted(role, password));
    writeAuthFile(listSecrets("app|app2"));
    rig.ask("RELOAD");
  }

  private void start(String line, String users, String setting) throws IOException {
    // The adapter must understand PgBouncer's times in any zone.
    Path program =
        Files.writeString(
            directory.resolve("in-india"),
            "#!/bin/sh\nTZ=IST-5:30 exec %s \"$@\"\n"
                .formatted(ProgramRunner.find("pgbouncer").orElseThrow()));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    String tls =
        "\nserver_tls_sslmode = verify-full\nserver_tls_ca_file = %s/roots.pem"
            .formatted(directory);
    var nodes = new PgBouncerRig.Server(directory, server, serverPort);
    rig = new PgBouncerRig(program.toString(), nodes, SHOP + " " + line, "", setting + tls);
    Files.writeString(
        directory.resolve("pgbouncer.ini"),
        "auth_file = %s/users\n".formatted(directory),
        StandardOpenOption.APPEND);
    Files.writeString(
        directory.resolve("hba"), "local all all trust\nhost all all 127.0.0.0/8 scram-sha-256\n");
    writeAuthFile(users);
    rig.ask("RELOAD");
  }

  /** PgBouncer ignores a new file of the same size and second, unless it is another inode. */
  private static void writeAuthFile(String users) throws IOException {
    Path next = Files.writeString(directory.resolve("next"), users + "\n\"pgbouncer\" \"\"\n");
    Files.move(next, directory.resolve("users"), StandardCopyOption.ATOMIC_MOVE);
  }

  private static String listSecrets(String roles) {
    return runOnServer(
        "select format('\"%%s\" \"%%s\"', rolname, rolpassword) from pg_authid where rolname ~ '^(%s)$'"
            .formatted(roles));
  }

  private void switchOver() throws IOException {
    assertThat(rig.pauseForSwitchover(1).getPausedFor()).isOne();
    rig.follow(NEW);
  }

  private PoolerReport awaitProblem(String text) {
    return awaitReport(problem -> problem.contains(text));
  }

  private PoolerReport awaitReport(Predicate<String> problem) {
    return await()
        .until(() -> rig.follow(OLD), report -> problem.test(report.getPasswordProblem()));
  }

  /** PgBouncer shows the time of a login in whole seconds, and a file's time may lag a little. */
  private static void awaitNextSecond(Instant time) {
    await().until(() -> Instant.now().isAfter(time.plusMillis(1100)));
  }

  private static String runOnServer(String sql) {
    String login = "user=postgres host=%s port=%d".formatted(directory, serverPort);
    return server.execute("psql", List.of("-XAtc", sql, login));
  }

  private Connection connect(String role, String password) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/shop?socketTimeout=30&prepareThreshold=0"
            .formatted(rig.port()),
        role,
        password);
  }
}
