package dev.primacy.chaos.soak;

import dev.primacy.chaos.ChaosCluster;
import dev.primacy.core.id.Address;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** A stock PgBouncer and its adapter, on the clients' host. */
final class PoolerProcesses implements AutoCloseable {
  static final Address ADDRESS = new Address("127.0.0.1", 6432); // the soak has its own network

  private final List<Process> processes = new CopyOnWriteArrayList<>();

  void start(ChaosCluster cluster) throws IOException {
    Path directory = cluster.plan().directory();
    Files.writeString(
        directory.resolve("users"),
        "\"app\" \"%s\"\n".formatted(cluster.connectionString().password()));
    Path databases = Files.writeString(directory.resolve("databases.ini"), "app = dbname=app\n");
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
            server_tls_sslmode = verify-ca
            server_tls_ca_file = %1$s/tls/roots.pem
            """
                .formatted(directory));
    launch(
        cluster,
        "pgbouncer.log",
        ProgramRunner.find("pgbouncer").orElseThrow().toString(),
        settings.toString());
    launch(
        cluster,
        "adapter.log",
        directory.resolve("program/primacy").toString(),
        "pooler",
        "pgbouncer",
        cluster.plan().cluster().name(),
        "--socket=" + directory.resolve(".s.PGSQL." + ADDRESS.port()),
        "--databases=" + databases);
  }

  private void launch(ChaosCluster cluster, String log, String... command) throws IOException {
    processes.add(
        new ProgramRunner(cluster.plan().user().wrapCommand(List.of(command)))
            .withOnlyEnvironment(cluster.buildOperatorEnvironment())
            .withEnvironment(
                Map.of(
                    "PATH",
                    "/usr/bin:/bin",
                    "PRIMACY_JAVA_HOME",
                    System.getProperty("java.home", "")))
            .inRootDirectory()
            .start(cluster.plan().directory().resolve(log)));
  }

  long adapterPid() {
    return processes.getLast().pid();
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
