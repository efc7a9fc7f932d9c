package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPorts;
import dev.primacy.core.TestPostgres;
import dev.primacy.localcluster.OsUser;
import dev.primacy.pooler.pgbouncer.PgBouncer;
import dev.primacy.pooler.pgbouncer.ReaderSettings;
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
import java.util.Optional;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * A real PgBouncer that was not set up for Primacy, and its adapter. The test plays the managers.
 */
final class PgBouncerRig implements AutoCloseable {

  static final String OLD = "127.0.0.1";
  static final String NEW = "127.0.0.2";
  static final String OTHER_CLUSTER = "127.0.0.3";
  static final String SHOP = "shop = dbname=postgres";

  /** One server that plays two nodes and another cluster, each at its own address. */
  record Server(Path directory, PlainServer programs, int port) implements AutoCloseable {

    static Server start(Path directory) throws IOException {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
      int port = TestPorts.reserve();
      var programs =
          new PlainServer(
              TestPostgres.selected(), directory.resolve("data"), OsUser.forTests().prefix());
      programs.initdb("-U", "app", "-A", "trust");
      programs.pgCtl(
          "start", "-o", "-F -k '' -p %d -h %s,%s,%s".formatted(port, OLD, NEW, OTHER_CLUSTER));
      return new Server(directory, programs, port);
    }

    @Override
    public void close() {
      programs.pgCtl("stop", "-m", "immediate");
    }
  }

  private final Server server;
  private final Path directory;
  private final int port = TestPorts.reserve();
  private final OtherProgram bouncer;
  private PgBouncer adapter;

  /**
   * Starts both, and lets them follow {@link #OLD}.
   *
   * @param ownLines the adapter's file
   * @param otherLines other databases, with PORT for the server's port
   * @param settings more lines for the section [pgbouncer]
   */
  PgBouncerRig(String program, Server server, String ownLines, String otherLines, String settings)
      throws IOException {
    this.server = server;
    directory = server.directory();
    Files.writeString(directory.resolve("orders.ini"), ownLines + "\n");
    Files.writeString(directory.resolve("users"), "\"app\" \"secret\"\n\"pgbouncer\" \"\"\n");
    // The adapter runs as another user here.
    Files.writeString(
        directory.resolve("hba"), "local all all trust\nhost all all 127.0.0.0/8 password\n");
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
            auth_type = hba
            auth_hba_file = hba
            auth_file = users
            admin_users = pgbouncer
            ignore_startup_parameters = extra_float_digits
            """
                .formatted(
                    directory, otherLines.replace("PORT", "" + server.port()), settings, port));
    bouncer = OtherProgram.start(OsUser.forTests(), directory, Map.of(), program, main.toString());
    bouncer.awaitOutput("process up");
    adapter = createAdapter(RealCluster.SOON);
    follow(OLD);
  }

  int port() {
    return port;
  }

  OtherProgram bouncer() {
    return bouncer;
  }

  void restartAdapter(Duration hold) throws IOException {
    adapter = createAdapter(hold);
  }

  void restartAdapter(ReaderSettings readers) throws IOException {
    adapter = createAdapter(RealCluster.SOON, Optional.of(readers));
  }

  private PgBouncer createAdapter(Duration hold) throws IOException {
    return createAdapter(hold, Optional.empty());
  }

  private PgBouncer createAdapter(Duration hold, Optional<ReaderSettings> readers)
      throws IOException {
    return new PgBouncer(
        directory.resolve(".s.PGSQL." + port),
        directory.resolve("orders.ini"),
        new PgBouncer.Limits(Duration.ofSeconds(3), hold),
        readers);
  }

  PoolerReport follow(String primary) throws IOException {
    return apply(buildInstruction(primary));
  }

  PoolerReport pauseForSwitchover(long number) throws IOException {
    var pause = buildInstruction(OLD).setPauseFor(number);
    pause.getTopologyBuilder().setPhase(Phase.PHASE_PREPARING_SWITCHOVER);
    return apply(pause);
  }

  void beginFailover(String oldPrimary) throws IOException {
    var instruction = buildInstruction(oldPrimary);
    instruction.getTopologyBuilder().setBegunEpoch(2).getPrimaryBuilder().setCertain(false);
    var _ = apply(instruction);
  }

  void followOtherSite() throws IOException {
    var instruction = buildInstruction(OLD);
    instruction.getTopologyBuilder().clearPrimary().setPhase(Phase.PHASE_FOLLOWING);
    var _ = apply(instruction);
  }

  PoolerReport apply(PoolerInstruction.Builder instruction) throws IOException {
    return adapter.applyInstruction(instruction.build());
  }

  PoolerInstruction.Builder buildInstruction(String primary) {
    String suffix = ":" + server.port();
    return PoolerInstruction.newBuilder()
        .setTopology(
            Topology.newBuilder()
                .setPhase(Phase.PHASE_STEADY)
                .setPrimary(
                    TopologyPrimary.newBuilder().setAddress(primary + suffix).setCertain(true))
                .addNodes(TopologyNode.newBuilder().setName("n1").setAddress(OLD + suffix))
                .addNodes(TopologyNode.newBuilder().setName("n2").setAddress(NEW + suffix)));
  }

  PoolerReport awaitProblem(String text) {
    return await().until(() -> follow(OLD), report -> report.getProblem().contains(text));
  }

  static ConditionFactory await() {
    return Awaitility.await().pollInSameThread().atMost(RealCluster.SOON);
  }

  /** Runs a command on PgBouncer's console. */
  String ask(String command) {
    String login = "user=pgbouncer host=%s port=%d".formatted(directory, port);
    return server.programs().execute("psql", List.of("-XAtc", command, login));
  }

  Connection connect(String database) throws SQLException {
    return connect(database, "");
  }

  Connection connect(String database, String options) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/%s?socketTimeout=30&prepareThreshold=0%s"
            .formatted(port, database, options),
        "app",
        "secret");
  }

  /** Returns the address of the server that a new client reaches. */
  String findServer(String database) throws SQLException {
    try (Connection client = connect(database)) {
      return findServer(client);
    }
  }

  static String findServer(Connection client) throws SQLException {
    return query(client, "select host(inet_server_addr())");
  }

  static String query(Connection client, String sql) throws SQLException {
    try (Statement statement = client.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      assertThat(row.next()).isTrue();
      return row.getString(1);
    }
  }

  @Override
  public void close() {
    bouncer.close();
  }
}
