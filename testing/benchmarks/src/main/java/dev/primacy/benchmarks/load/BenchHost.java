package dev.primacy.benchmarks.load;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** What an administrator can do on one host of a {@link PooledCluster}. */
record BenchHost(PooledCluster cluster, Path binDir, int number) {

  NodeId node() {
    return new NodeId("n" + (number + 1));
  }

  private ConnectionString login() {
    return cluster.failoverCluster().connectionString();
  }

  private Address address() {
    return login().addresses().get(number);
  }

  Connection connect() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s/%s?sslmode=disable&connectTimeout=60&socketTimeout=600&preferQueryMode=simple"
            .formatted(address(), login().database()),
        PooledCluster.ADMINISTRATOR,
        login().password());
  }

  /** Returns the first value of the result, or an empty string. */
  String execute(String sql) {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      return statement.execute(sql) && statement.getResultSet().next()
          ? statement.getResultSet().getString(1)
          : "";
    } catch (SQLException e) {
      throw new CommandFailure(
          Exit.FAILED, "'%s' failed on %s: %s".formatted(sql, node(), e.getMessage()));
    }
  }

  /** Freezes the walsenders, and flushes WAL. Otherwise chance decides whether a rewind follows. */
  void writeUnsentWal() {
    SetupCommand.require(
        List.of(
            "sh",
            "-c",
            execute(
                "select 'kill -STOP ' || string_agg(pid::text, ' ') from pg_stat_replication where replay_lsn is not null")),
        "");
    execute("set synchronous_commit = local; select pg_logical_emit_message(true, 'unsent', '')");
  }

  /**
   * Freezes every process of the host. Its kernel still takes packets, as a hypervisor queues them.
   * Dropping them would add TCP's backoff to the stall.
   */
  Repair stall() {
    return FrozenProcesses.of(cluster.networks().listProcesses(number))::close;
  }

  Repair slowDown() {
    return cluster.disks().slowTo(node(), LoadScenario.SLOW_IOPS);
  }

  /**
   * Runs a shell command again and again in the data directory, until the repair. PostgreSQL's
   * programs find this host's server.
   *
   * @param copies how many run at the same time
   * @param onFailure gets the last line of a command that has failed, which is then not repeated
   */
  Repair repeat(int copies, String command, Consumer<String> onFailure) {
    AtomicBoolean isStopped = new AtomicBoolean();
    Runnable loop =
        () -> {
          ProgramRunner.Ended ended =
              buildLoop(command)
                  .runWithInput("", Deadline.after(Duration.ofDays(1), isStopped::get));
          if (!isStopped.get()) {
            onFailure.accept(ended.lastLine());
          }
        };
    List<CompletableFuture<Void>> loops =
        Stream.generate(() -> CompletableFuture.runAsync(loop, Thread.ofPlatform().daemon()::start))
            .limit(copies)
            .toList();
    return () -> {
      isStopped.set(true);
      loops.forEach(CompletableFuture::join);
    };
  }

  private ProgramRunner buildLoop(String command) {
    // The loop ends with this process, and a statement with its client.
    return new ProgramRunner(
            List.of("sh", "-ec", "cd \"$PGDATA\"; while kill -0 $PPID; do " + command + "; done"))
        .withOnlyEnvironment(
            Map.of(
                "PATH", binDir + ":/usr/bin:/bin",
                "PGDATA", cluster.disks().dataDirectory(node()).toString(),
                "PGHOST", address().host(),
                "PGPORT", Integer.toString(address().port()),
                "PGDATABASE", login().database(),
                "PGUSER", PooledCluster.ADMINISTRATOR,
                "PGPASSWORD", login().password(),
                "PGOPTIONS", "-c client_connection_check_interval=500"));
  }
}
