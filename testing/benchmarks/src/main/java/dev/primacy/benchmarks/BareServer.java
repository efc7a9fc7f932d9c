package dev.primacy.benchmarks;

import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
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
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * A PostgreSQL server without a failover manager, used by {@link PlainPostgresFailover}. It runs on
 * loopback, with those of Primacy's settings that affect the speed of a failover.
 */
final class BareServer implements AutoCloseable {

  static final String SUPERUSER = "bench";

  private static final String LOOPBACK = "127.0.0.1";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final LocalClusterLayout.Spec spec;
  private final Path secrets;
  private final String name;
  private final Address address;
  private Optional<Connection> session = Optional.empty();
  private Lsn detachedAt = Lsn.ZERO;

  /**
   * Describes a server without creating it.
   *
   * @param secrets a directory with the files {@code password} and {@code passfile}
   */
  BareServer(LocalClusterLayout.Spec spec, Path secrets, String name) {
    this.spec = spec;
    this.secrets = secrets;
    this.name = name;
    this.address = new Address(LOOPBACK, freePort());
  }

  static int freePort() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.ofLiteral(LOOPBACK))) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "no port is free: " + e.getMessage());
    }
  }

  String name() {
    return name;
  }

  Address address() {
    return address;
  }

  Lsn detachedAt() {
    return detachedAt;
  }

  boolean isAlive() {
    return NodePostgres.findPostmaster(data()).isPresent();
  }

  private Path data() {
    return secrets.resolve(name);
  }

  /** Creates the first server, with a new database cluster. */
  void found() {
    program(
        "initdb",
        "--pgdata=" + data(),
        "--username=" + SUPERUSER,
        "--pwfile=" + secrets.resolve("password"),
        "--auth=scram-sha-256",
        "--no-instructions");
    start();
  }

  /** Creates this server again, as a standby of {@code source}. */
  void copyFrom(BareServer source) {
    closeSession();
    SetupCommand.require(List.of("rm", "-rf", data().toString()), "");
    program(
        "pg_basebackup",
        "--pgdata=" + data(),
        "--dbname=" + conninfo(source),
        "--checkpoint=fast",
        "--write-recovery-conf");
    start();
  }

  private String conninfo(BareServer source) {
    return "host=%s port=%d user=%s passfile=%s application_name=%s"
        .formatted(LOOPBACK, source.address.port(), SUPERUSER, secrets.resolve("passfile"), name);
  }

  private void start() {
    String options =
        "-c listen_addresses=%s -c port=%d -c unix_socket_directories='' -c max_connections=50"
                .formatted(LOOPBACK, address.port())
            + " -c shared_buffers=32MB -c restart_after_crash=off -c wal_keep_size=1GB"
            + " -c wal_retrieve_retry_interval=100ms";
    program(
        "pg_ctl",
        "start",
        "--wait",
        "--pgdata=" + data(),
        "--log=" + secrets.resolve(name + ".log"),
        "--options=" + options);
  }

  private void program(String program, String... arguments) {
    List<String> command = new ArrayList<>(List.of(spec.binDir().resolve(program).toString()));
    command.addAll(List.of(arguments));
    ProgramRunner.Ended ended = ProgramRunner.run(spec.user().wrapCommand(command), "", LIMIT);
    if (!ended.succeeded()) {
      throw new CommandFailure(Exit.FAILED, program + " failed: " + ended.lastLine());
    }
  }

  /** Makes commits wait for one of the other servers from now on. */
  void waitForAnyOf(List<BareServer> others) throws SQLException {
    String names = String.join(",", others.stream().map(BareServer::name).toList());
    execute("alter system set synchronous_standby_names = 'ANY 1 (%s)'".formatted(names));
    execute("select pg_reload_conf()");
  }

  void kill() {
    NodePostgres.findPostmaster(data()).ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Detaches this standby from its primary for good, and reads how far its WAL goes. */
  void detach() throws SQLException {
    execute("alter system set primary_conninfo = ''");
    execute("select pg_reload_conf()");
    String receiver = "select pid from pg_stat_wal_receiver";
    long deadline = System.nanoTime() + LIMIT.toNanos();
    for (String pid = ask(receiver); !pid.isEmpty(); pid = ask(receiver)) {
      ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroy);
      if (deadline - System.nanoTime() < 0) {
        throw new CommandFailure(
            Exit.FAILED, "the WAL receiver of %s does not end".formatted(name));
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    detachedAt =
        Lsn.parse(ask("select greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())"));
  }

  void follow(BareServer other) throws SQLException {
    execute("alter system set primary_conninfo = '%s'".formatted(conninfo(other)));
    execute("select pg_reload_conf()");
  }

  void promote() throws SQLException {
    if (!ask("select pg_promote(true)").equals("t")) {
      throw new CommandFailure(Exit.FAILED, name + " was not promoted");
    }
  }

  /** Waits until {@code standbys} standbys stream. Returns false if they do not in time. */
  boolean awaitStreaming(int standbys, Duration limit) throws SQLException {
    long deadline = System.nanoTime() + limit.toNanos();
    String streaming = "select count(*) from pg_stat_replication where state = 'streaming'";
    while (Integer.parseInt(ask(streaming)) < standbys) {
      if (deadline - System.nanoTime() < 0) {
        return false;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    return true;
  }

  /** Opens the session that the next steps will use. */
  void warmUp() throws SQLException {
    var _ = ask("select 1");
  }

  private void execute(String statement) throws SQLException {
    try (Statement executed = session().createStatement()) {
      executed.execute(statement);
    }
  }

  /** Returns the only value of the only row, or an empty string if there is no row. */
  private String ask(String query) throws SQLException {
    try (Statement asked = session().createStatement();
        ResultSet rows = asked.executeQuery(query)) {
      return rows.next() ? String.valueOf(rows.getString(1)) : "";
    }
  }

  private Connection session() throws SQLException {
    if (session.isEmpty() || session.get().isClosed()) {
      session =
          Optional.of(
              DriverManager.getConnection(
                  "jdbc:postgresql://%s/postgres".formatted(address), SUPERUSER, password()));
    }
    return session.get();
  }

  private String password() {
    try {
      return Files.readString(secrets.resolve("password"));
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot read a password that was just written: " + e);
    }
  }

  private void closeSession() {
    session.ifPresent(open -> {
      try {
        open.close();
      } catch (SQLException e) {
        // The server is gone, and its session with it.
      }
    });
    session = Optional.empty();
  }

  @Override
  public void close() {
    closeSession();
    NodePostgres.stop(spec.binDir(), spec.user(), data());
  }
}
