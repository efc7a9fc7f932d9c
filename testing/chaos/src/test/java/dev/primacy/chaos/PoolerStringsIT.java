package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.HostNetworkNamespaces.Cut;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.OsUser;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.ConnectionString.Target;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real drivers use the strings of {@code primacy dsn --through}. Each of two hosts runs PgBouncer
 * and HAProxy, and the servers run beside the test.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PoolerStringsIT {

  /** Without the strings' limits, a client waits for 15 minutes. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static final String SERVERS = "10.77.0.1";
  private static final int LOST = 0;
  private static final int SURVIVOR = 1;

  // Both return the host of the pooler, and only on the right server.
  private static final String WRITE =
      "select host(inet_client_addr()) from pg_logical_emit_message(true, 'test', '')";
  private static final String READ = "select host(inet_client_addr()) where pg_is_in_recovery()";

  private static final List<PlainServer> RUNNING = new ArrayList<>();
  private static final List<OtherProgram> POOLERS = new ArrayList<>();
  private static final OsUser USER = OsUser.forTests();

  @TempDir private static Path directory;
  private static HostNetworkNamespaces hosts;

  @BeforeAll
  static void startServersAndPoolers() throws IOException, SQLException {
    assertThat(OwnNetwork.enter()).as("a network namespace, which needs root").isTrue();
    hosts = HostNetworkNamespaces.make(2);
    SetupCommand.require(List.of("chown", USER.name(), directory.toString()), "");
    startServers();
    writePoolerFiles();
    for (int host : List.of(LOST, SURVIVOR)) {
      startOn(host, "pgbouncer", "pgbouncer.ini");
      startOn(host, "haproxy", "-f", "haproxy.cfg");
      for (Target target : Target.values()) {
        connectThrough(host, target).close();
      }
    }
  }

  private static void startServers() throws IOException {
    PlainServer primary =
        new PlainServer(TestPostgres.selected(), directory.resolve("primary"), USER.prefix());
    primary.initdb("--no-locale", "--username=app");
    Files.writeString(
        primary.dataDir().resolve("postgresql.auto.conf"),
        "listen_addresses = '%s'\nunix_socket_directories = ''\nfsync = off\n".formatted(SERVERS));
    Files.writeString(
        primary.dataDir().resolve("pg_hba.conf"), "host all,replication all all trust\n");
    start(primary, 6001);
    PlainServer standby =
        new PlainServer(primary.binDir(), directory.resolve("standby"), USER.prefix());
    standby.copyFrom("host=%s port=6001 user=app".formatted(SERVERS));
    start(standby, 6002);
  }

  private static void start(PlainServer server, int port) {
    server.pgCtl("start", "-o", "-p " + port);
    RUNNING.add(server);
  }

  private static void writePoolerFiles() throws IOException {
    Files.writeString(directory.resolve("users"), "\"app\" \"\"\n");
    Files.writeString(
        directory.resolve("pgbouncer.ini"),
        """
        [databases]
        postgres = host=%1$s port=6001
        other_site = host=%1$s port=6002 dbname=postgres
        [pgbouncer]
        listen_addr = *
        unix_socket_dir =
        pool_mode = transaction
        auth_type = trust
        auth_file = users
        admin_users = app
        """
            .formatted(SERVERS));
    Files.writeString(
        directory.resolve("haproxy.cfg"),
        """
        global
          maxconn 100
        listen primary
          bind *:5000
          server primary %1$s:6001
        listen standbys
          bind *:5001
          server standby %1$s:6002
        """
            .formatted(SERVERS));
  }

  private static void startOn(int host, String program, String... arguments) throws IOException {
    List<String> prefix = new ArrayList<>(hosts.commandPrefix(host));
    prefix.addAll(USER.prefix());
    POOLERS.add(
        OtherProgram.start(
            new OsUser(USER.name(), prefix), directory, Map.of(), program, arguments));
  }

  @AfterAll
  static void stopAll() {
    POOLERS.forEach(OtherProgram::close);
    RUNNING.forEach(server -> server.pgCtl("stop", "-m", "immediate"));
    hosts.close();
  }

  /** All clients wait side by side, because each needs 10 s to notice the loss. */
  @Test
  @Order(1)
  void eachStringSurvivesTheLossOfItsFirstOrLastHost()
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    List<OtherProgram> programs = new ArrayList<>();
    Map<String, Callable<?>> clients = new LinkedHashMap<>();
    try {
      for (Target target : Target.values()) {
        for (List<Integer> order : List.of(List.of(LOST, SURVIVOR), List.of(SURVIVOR, LOST))) {
          OtherProgram psql = startPsql(buildDsn(target, order));
          programs.add(psql);
          psql.awaitOutput(ip(order.getFirst()));
          clients.put("libpq to %s on hosts %s".formatted(target, order), () -> awaitAnswer(psql));
        }
        Connection open = connectThrough(LOST, target);
        clients.put("pgjdbc to " + target, () -> repeatOnNewConnection(open, target));
      }
      try (Cut _ = hosts.cutLink(LOST)) {
        runSideBySide(clients);
      }
    } finally {
      programs.forEach(OtherProgram::close);
    }
  }

  @Test
  @Order(2)
  void aPausedPgBouncerLetsClientsLogIn() throws SQLException {
    ConnectionString dsn = buildDsn(Target.PGBOUNCER, List.of(SURVIVOR));
    ConnectionString console = dsn.withLogin("app", "pgbouncer", "");
    runPsql(console, "PAUSE postgres");
    try {
      assertThat(runPsql(dsn, "\\echo in")).isEqualTo("in\n");
      DriverManager.getConnection(withoutHaste(dsn.toJdbcUrl())).close();
    } finally {
      runPsql(console, "RESUME postgres");
    }
  }

  /** By default, pgjdbc names a statement at its fifth use, and each client takes the same name. */
  @Test
  @Order(3)
  void jdbcClientsShareAServerOfPgBouncer() throws SQLException {
    for (int client = 0; client < 2; client++) {
      try (Connection connection = connectThrough(SURVIVOR, Target.PGBOUNCER)) {
        for (int use = 0; use < 6; use++) {
          assertThat(query(connection, WRITE)).isEqualTo(ip(SURVIVOR));
        }
      }
    }
  }

  @Test
  @Order(4)
  void aPgBouncerThatHasSeenAStandbyTakesWritersAfterThePromotion() {
    ConnectionString dsn =
        buildDsn(Target.PGBOUNCER, List.of(SURVIVOR)).withLogin("app", "other_site", "");
    assertThat(runPsql(dsn.withTarget(Target.STANDBY), READ)).contains(ip(SURVIVOR));

    RUNNING.getLast().pgCtl("promote");

    assertThat(runPsql(dsn, WRITE)).contains(ip(SURVIVOR));
  }

  private static void runSideBySide(Map<String, Callable<?>> clients)
      throws InterruptedException, ExecutionException, TimeoutException {
    long begun = System.nanoTime();
    Map<String, FutureTask<Duration>> tasks = new LinkedHashMap<>();
    clients.forEach((name, client) -> {
      FutureTask<Duration> task =
          new FutureTask<>(() -> {
            var _ = client.call();
            return Duration.ofNanos(System.nanoTime() - begun);
          });
      tasks.put(name, task);
      // Only a platform thread inherits the network namespace.
      Thread.ofPlatform().daemon().start(task);
    });
    for (var task : tasks.entrySet()) {
      Duration gap = task.getValue().get(2 * LIMIT.toSeconds(), TimeUnit.SECONDS);
      System.out.printf("%s: answered after %d ms%n", task.getKey(), gap.toMillis());
    }
  }

  /** It repeats its query, and connects again after an error, as an application does. */
  private static OtherProgram startPsql(ConnectionString dsn) throws IOException {
    String script = "while :; do printf '%s\\n' \"$2\" '\\watch 0.1' | \"$0\" -XAt \"$1\"; done";
    return OtherProgram.start(
        USER, directory, Map.of(), "sh", "-c", script, psql(), dsn.toString(), sql(dsn.target()));
  }

  private static String awaitAnswer(OtherProgram psql) throws IOException {
    int known = psql.output().length();
    return await()
        .atMost(LIMIT)
        .until(
            () -> psql.output().substring(known),
            added -> added.lines().anyMatch(ip(SURVIVOR)::equals));
  }

  private static String repeatOnNewConnection(Connection open, Target target) throws SQLException {
    try (open) {
      throw new AssertionError("the lost host has answered: " + query(open, sql(target)));
    } catch (SQLException _) {
      try (Connection next = connectThrough(SURVIVOR, target)) {
        return query(next, sql(target));
      }
    }
  }

  /** The driver chooses a host at random. The guide asks for this {@code socketTimeout}. */
  private static Connection connectThrough(int host, Target target) {
    String url = buildDsn(target, List.of(LOST, SURVIVOR)).toJdbcUrl() + "&socketTimeout=10";
    return await()
        .atMost(LIMIT)
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(SQLException.class)
        .until(
            () -> {
              Connection connection = DriverManager.getConnection(url);
              if (query(connection, sql(target)).equals(ip(host))) {
                return Optional.of(connection);
              }
              connection.close();
              return Optional.<Connection>empty();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  private static String query(Connection connection, String sql) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql);
        ResultSet row = statement.executeQuery()) {
      assertThat(row.next()).as(sql).isTrue();
      return row.getString(1);
    }
  }

  private static String runPsql(ConnectionString dsn, String command) {
    ProgramRunner.Ended ended =
        ProgramRunner.run(
            List.of(psql(), "-XAt", withoutHaste(dsn.toString()), "-c", command), "", LIMIT);
    assertThat(ended.failure()).isEmpty();
    return ended.output();
  }

  /** For a busy machine. */
  private static String withoutHaste(String dsn) {
    return dsn.replaceAll("(connect_t|T)imeout=\\d+", "$1imeout=30");
  }

  private static ConnectionString buildDsn(Target target, List<Integer> order) {
    int port =
        switch (target) {
          case PGBOUNCER -> 6432;
          case PRIMARY -> 5000;
          case STANDBY -> 5001;
        };
    return new ConnectionString(
        order.stream().map(host -> hosts.address(host, port)).toList(),
        target,
        "app",
        "postgres",
        "");
  }

  private static String sql(Target target) {
    return target == Target.STANDBY ? READ : WRITE;
  }

  private static String ip(int host) {
    return hosts.address(host, 0).host();
  }

  private static String psql() {
    return TestPostgres.selected().resolve("psql").toString();
  }
}
