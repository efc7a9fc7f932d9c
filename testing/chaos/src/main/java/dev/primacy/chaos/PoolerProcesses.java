package dev.primacy.chaos;

import dev.primacy.core.id.Address;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.OsUser;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** A stock PgBouncer and its adapter, on the clients' host. */
public final class PoolerProcesses implements AutoCloseable {
  public static final Address ADDRESS =
      new Address("127.0.0.1", 6432); // the caller has its own network

  private final List<Process> processes = new CopyOnWriteArrayList<>();

  /** Starts PgBouncer and Primacy's adapter. */
  public void start(ChaosCluster cluster) throws IOException {
    LocalClusterLayout plan = cluster.plan();
    Path directory = plan.directory();
    startPgBouncer(directory, plan.user(), cluster.connectionString().password(), plan.hasTls());
    launch(
        plan.user(),
        cluster.buildOperatorEnvironment(),
        directory.resolve("adapter.log"),
        directory.resolve("program/primacy").toString(),
        "pooler",
        "pgbouncer",
        plan.cluster().name(),
        "--socket=" + directory.resolve(".s.PGSQL." + ADDRESS.port()),
        "--databases=" + directory.resolve("databases.ini"));
  }

  /** Starts PgBouncer alone. It takes its server from {@code databases.ini}, if that exists. */
  public void startPgBouncer(Path directory, OsUser user, String password, boolean hasTls)
      throws IOException {
    Files.writeString(directory.resolve("users"), "\"app\" \"%s\"\n".formatted(password));
    if (Files.notExists(directory.resolve("databases.ini"))) {
      Files.writeString(directory.resolve("databases.ini"), "app = dbname=app\n");
    }
    String tls =
        "server_tls_sslmode = verify-ca\nserver_tls_ca_file = %s/tls/roots.pem"
            .formatted(directory);
    Path settings =
        Files.writeString(
            directory.resolve("pgbouncer.ini"),
            """
            [databases]
            %%include %1$s/databases.ini
            [pgbouncer]
            pool_mode = transaction
            server_login_retry = 1
            listen_addr = 127.0.0.1
            unix_socket_dir = %1$s
            auth_type = plain
            auth_file = %1$s/users
            ignore_startup_parameters = extra_float_digits
            %2$s
            """
                .formatted(directory, hasTls ? tls : ""));
    launch(
        user,
        Map.of(),
        directory.resolve("pgbouncer.log"),
        ProgramRunner.find("pgbouncer").orElseThrow().toString(),
        settings.toString());
  }

  private void launch(OsUser user, Map<String, String> environment, Path log, String... command)
      throws IOException {
    processes.add(
        new ProgramRunner(user.wrapCommand(List.of(command)))
            .withOnlyEnvironment(environment)
            .withEnvironment(
                Map.of(
                    "PATH",
                    "/usr/bin:/bin",
                    "PRIMACY_JAVA_HOME",
                    System.getProperty("java.home", "")))
            .inRootDirectory()
            .start(log));
  }

  public long adapterPid() {
    return processes.getLast().pid();
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
