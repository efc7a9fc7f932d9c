package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.client.PrimacyDataSource;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.Address;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.OsUser;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.ConnectionString.Driver;
import dev.primacy.os.ProgramRunner;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real drivers read each form of {@code primacy dsn}, with each kind of address. They must pass a
 * closed port and a standby, and reach the primary. The servers have a network of their own.
 */
class DriversIT {

  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final int PRIMARY = 6001;
  private static final int STANDBY = 6002;
  private static final int CLOSED = 6003;
  private static final List<String> CERTIFIED =
      List.of(
          "127.0.0.1",
          "::1",
          "FD00:0::0A",
          "::ffff:127.0.0.1",
          "1st",
          "Pg-1.Example",
          "pg_1.my_site");
  // A certificate cannot name these.
  private static final List<String> UNCERTIFIED =
      List.of("fe80::1%lo", "fe80::1%1", "pg2.example.");
  private static final String ODD = "Zoë's a+b/c?d&e=f#g%41@h:i,j\\k";
  private static final String QUERY =
      "select concat_ws(' ', inet_server_port(), current_user, current_database())";
  private static final String NIGHTLY_DRIVERS = "/opt/drivers";
  private static final List<PlainServer> RUNNING = new ArrayList<>();

  @TempDir private static Path directory;

  /** What a driver gets, and a regular expression for what it must answer. */
  private record Case(ConnectionString dsn, String caFile, String answer) {}

  @BeforeAll
  static void startServers() throws IOException {
    assertThat(OwnNetwork.enter()).as("a network namespace, which needs root").isTrue();
    Path certificate =
        PrivateCa.create(directory)
            .issue(new CertificateHolder(CertificateRole.AGENT, "demo/n1"), CERTIFIED, 1);
    Files.copy(directory.resolve(TlsFiles.ROOTS), Path.of(caFile()));
    Files.writeString(
        directory.resolve("hosts"),
        "127.0.0.1 localhost 1st pg-1.example pg_1.my_site pg2.example.\n");
    OsUser user = OsUser.forTests();
    SetupCommand.require(
        List.of("sh", "-e"),
        """
        echo 0 >/proc/sys/net/ipv6/conf/lo/disable_ipv6
        ip address add fd00::a/128 dev lo nodad
        ip address add fe80::1/64 dev lo nodad
        chown -R %s '%s'
        """
            .formatted(user.name(), directory));

    PlainServer primary =
        new PlainServer(TestPostgres.selected(), directory.resolve("primary"), user.prefix());
    primary.initdb("--encoding=UTF8", "--no-locale");
    Files.writeString(
        primary.dataDir().resolve("postgresql.auto.conf"),
        """
        listen_addresses = '*'
        unix_socket_directories = '%1$s'
        fsync = off
        ssl = on
        ssl_cert_file = '%2$s'
        ssl_key_file = '%2$s'
        """
            .formatted(directory, certificate));
    Files.writeString(
        primary.dataDir().resolve("pg_hba.conf"),
        """
        local all,replication all trust
        host all app all trust
        host all all all scram-sha-256
        """);
    start(primary, PRIMARY);
    String local =
        "host=%s port=%d dbname=postgres client_encoding=UTF8".formatted(directory, PRIMARY);
    SetupCommand.require(
        user.wrapCommand(List.of(psql(), "-X", "-vON_ERROR_STOP=1", local)),
        """
        create user app;
        create user "%1$s" password $$%1$s$$;
        alter database template1 rename to app;
        create database "db %1$s" template app;
        """
            .formatted(ODD),
        LIMIT);

    PlainServer standby =
        new PlainServer(primary.binDir(), directory.resolve("standby"), user.prefix());
    standby.copyFrom(local);
    start(standby, STANDBY);
  }

  private static void start(PlainServer server, int port) {
    server.pgCtl("start", "-o", "-p " + port);
    RUNNING.add(server);
  }

  @AfterAll
  static void stopServers() {
    RUNNING.forEach(server -> server.pgCtl("stop", "-m", "immediate"));
  }

  @Test
  void libpqReadsKeywords() {
    assertReads(Driver.LIBPQ, "sh", script("psql.sh"), psql());
  }

  @Test
  void libpqReadsTheUri() {
    assertReads(Driver.URI, "sh", script("psql.sh"), psql());
  }

  @Test
  void pgjdbcReadsItsForm() {
    assertReads(
        Driver.JDBC,
        System.getProperty("java.home") + "/bin/java",
        "-XX:TieredStopAtLevel=1",
        "-Djava.util.logging.config.file=/dev/null",
        "-cp",
        System.getProperty("java.class.path"),
        JdbcClient.class.getName());
  }

  @Test
  void theDataSourceVerifiesAServerAtAnIpv6Address() throws IOException, SQLException {
    WatchTopologyResponse.Builder event = WatchTopologyResponse.newBuilder();
    event
        .getTopologyBuilder()
        .setCluster("demo")
        .setEpoch(1)
        .setBegunEpoch(1)
        .setRevision(1)
        .setPhase(Phase.PHASE_STEADY)
        .getPrimaryBuilder()
        .setNode("n1")
        .setAddress("[fd00::a]:" + PRIMARY)
        .setCertain(true);
    var topology =
        new TopologyServiceGrpc.TopologyServiceImplBase() {
          @Override
          public void watch(
              WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> subscriber) {
            subscriber.onNext(event.build());
          }
        };
    Server manager =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(topology)
            .build()
            .start();
    try (PrimacyDataSource source = new PrimacyDataSource()) {
      source.setManagers("127.0.0.1:" + manager.getPort());
      source.setCluster("demo");
      source.setDatabaseName("db " + ODD);
      source.setSslMode("verify-full");
      source.setSslRootCert(caFile());
      try (Connection client = source.getConnection(ODD, ODD)) {
        assertThat(client.getCatalog()).isEqualTo("db " + ODD);
      }
    } finally {
      manager.shutdownNow();
    }
  }

  @Test
  void debiansSqlAlchemyReadsItsForm() {
    assertReads(Driver.SQLALCHEMY, "/usr/bin/python3", script("alchemy.py"));
  }

  @Test
  @Tag("nightly")
  void sqlAlchemy2ReadsItsForm() {
    assertReads(Driver.SQLALCHEMY, NIGHTLY_DRIVERS + "/bin/python", script("alchemy.py"));
  }

  @Test
  @Tag("nightly")
  void pgNativeReadsItsForm() {
    assertReads(
        Driver.NODE,
        "NODE_PATH=" + NIGHTLY_DRIVERS + "/node_modules",
        NIGHTLY_DRIVERS + "/bin/node",
        script("node.js"));
  }

  @Test
  @Tag("nightly")
  void pgxReadsItsForm() {
    assertReads(
        Driver.GO,
        "GO111MODULE=off",
        "GOPATH=/usr/share/gocode",
        "/usr/bin/go",
        "run",
        script("pgx.go"));
  }

  private static List<Case> listCases() {
    List<Case> cases = new ArrayList<>();
    CERTIFIED.forEach(host -> cases.addAll(listCases(host, caFile())));
    UNCERTIFIED.forEach(host -> cases.addAll(listCases(host, "")));
    cases.add(
        new Case(
            buildDsn(new Address("localhost", PRIMARY)),
            caFile(),
            ".*(does not match|could not be verified|certificate is valid for).*"));
    cases.add(
        new Case(
            buildDsn(new Address("127.0.0.1", STANDBY)),
            "",
            ".*(standby mode|find a server with).*"));
    cases.add(
        new Case(
            buildDsn(new Address("::1", STANDBY), new Address("127.0.0.1", PRIMARY))
                .withLogin(ODD, "db " + ODD, ODD),
            "",
            Pattern.quote(PRIMARY + " " + ODD + " db " + ODD)));
    return cases;
  }

  /** The host is the only node, or one among other kinds of addresses. */
  private static List<Case> listCases(String host, String caFile) {
    Address primary = Address.parse(new Address(host, PRIMARY).toString()).orElseThrow();
    return Stream.of(
            buildDsn(primary),
            buildDsn(new Address("::1", CLOSED), new Address("127.0.0.1", STANDBY), primary))
        .map(dsn -> new Case(dsn, caFile, PRIMARY + " app app"))
        .toList();
  }

  private static ConnectionString buildDsn(Address... addresses) {
    return new ConnectionString(List.of(addresses), "app", "", "");
  }

  /** The client gets an /etc/hosts of its own. */
  private static void assertReads(Driver driver, String... client) {
    List<Case> cases = listCases();
    List<String> strings =
        cases.stream()
            .map(each -> each.dsn().format(driver, each.caFile()))
            .map(text ->
                text.replaceAll("(connect_t|T)imeout=\\d+", "$1imeout=60")) // for a busy machine
            .toList();
    List<String> command = new ArrayList<>(List.of("unshare", "--mount", "sh", "-c"));
    command.add("mount --bind \"$0\" /etc/hosts && exec env LC_ALL=C.UTF-8 \"$@\"");
    command.add(directory + "/hosts");
    command.addAll(List.of(client));
    command.add(QUERY);

    ProgramRunner.Ended ended =
        ProgramRunner.run(command, String.join("\n", strings) + "\n", LIMIT);

    assertThat(ended.failure()).as("the nightly drivers come from .ci/install-drivers").isEmpty();
    List<String> answers = ended.output().lines().toList();
    assertThat(answers).hasSameSizeAs(cases);
    assertThat(
            IntStream.range(0, cases.size())
                .filter(i -> !answers.get(i).matches(cases.get(i).answer()))
                .mapToObj(i -> "\n" + strings.get(i) + "\n  " + answers.get(i))
                .collect(Collectors.joining()))
        .isEmpty();
  }

  private static String caFile() {
    return directory + "/Ann's roots & more+%41.pem";
  }

  private static String psql() {
    return TestPostgres.selected().resolve("psql").toString();
  }

  private static String script(String name) {
    return Path.of("src/test/resources/drivers", name).toAbsolutePath().toString();
  }

  /** Runs the query for each connection string of the input, and prints one line for each. */
  static final class JdbcClient {
    public static void main(String[] arguments) throws IOException {
      for (String url : new String(System.in.readAllBytes(), UTF_8).lines().toList()) {
        try (Connection client = DriverManager.getConnection(url);
            Statement statement = client.createStatement();
            ResultSet row = statement.executeQuery(arguments[0])) {
          row.next();
          System.out.println(row.getString(1));
        } catch (SQLException e) {
          System.out.println(e.toString().replace('\n', ' '));
        }
      }
    }
  }
}
