package dev.primacy.benchmarks.applications;

import dev.primacy.benchmarks.fixtures.PoolerProcesses;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.CodeBlocks;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.OsUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * PgBouncer and HAProxy with their adapters, on the host of a node. Their files are those of the
 * guide, with other paths and addresses.
 */
final class PoolerHost implements AutoCloseable {
  private final ChaosCluster cluster;
  private final PlannedNode node;
  private final ApplicationSetup setup;
  private final Path directory;
  private final OsUser user;
  private volatile PoolerProcesses processes = new PoolerProcesses();

  PoolerHost(ChaosCluster cluster, PlannedNode node, ApplicationSetup setup) {
    this.cluster = cluster;
    this.node = node;
    this.setup = setup;
    this.directory = cluster.plan().directory().resolve("poolers-" + node.id());
    this.user = cluster.plan().user();
  }

  PlannedNode node() {
    return node;
  }

  void writeFiles() throws IOException {
    Files.createDirectory(directory);
    CodeBlocks guide = setup.openGuide();
    write(
        "databases.ini",
        "%1$s = dbname=%1$s pool_size=20\n".formatted(LocalClusterLayout.APPLICATION));
    write("users", readAuthFile());
    write("pgbouncer.ini", adaptPgBouncer(guide.readBlocks("ini").getFirst()));
    write("haproxy.cfg", adaptHaProxy(guide.readBlocks("haproxy").getFirst()));
    write("primacy.lua", Files.readString(setup.docs().resolve("examples/haproxy.lua")));
    SetupCommand.require(List.of("chown", "-R", user.name(), directory.toString()), "");
  }

  private void write(String name, String content) throws IOException {
    Files.writeString(directory.resolve(name), content);
  }

  private String readAuthFile() {
    return cluster
            .server(cluster.findPrimary())
            .executeSql(
                "select format('\"%s\" \"%s\"', rolname, rolpassword) from pg_authid where rolname = '"
                    + LocalClusterLayout.APPLICATION
                    + "'")
        + "\n";
  }

  /** Adds what the guide expects to be in the file already. */
  private String adaptPgBouncer(String example) {
    return example.replace("/etc/pgbouncer/primacy/orders.ini", directory + "/databases.ini")
        + """
        listen_addr = %1$s
        unix_socket_dir = %2$s
        auth_type = scram-sha-256
        auth_file = %2$s/users
        """
            .formatted(node.postgres().host(), directory);
  }

  private String adaptHaProxy(String example) {
    String adapted =
        example
            .replace("/run/haproxy", directory.toString())
            .replace("/etc/haproxy", directory.toString())
            .replace("user postgres", "user " + user.name())
            .replace("bind *:", "bind " + node.postgres().host() + ":")
            .replace("port 8008", "port " + node.http().port());
    for (PlannedNode each : cluster.plan().nodes()) {
      String name = "pg" + (cluster.host(each.id()) + 1);
      adapted =
          adapted
              .replace(name + ":5432", each.postgres().toString())
              .replaceAll("\\b" + name + "\\b", each.id().name());
    }
    return adapted;
  }

  /** Ends the processes that are left, and starts all. */
  void start() throws IOException {
    close();
    processes = new PoolerProcesses(node.prefix());
    processes.startPgBouncerAdapter(cluster, directory);
    launch("pgbouncer.log", setup.pgBouncer().toString(), directory + "/pgbouncer.ini");
    launch("haproxy.log", setup.haProxy().toString(), "-db", "-f", directory + "/haproxy.cfg");
    processes.startAdapter(
        cluster,
        directory.resolve("haproxy-adapter.log"),
        "haproxy",
        "--socket=" + directory.resolve("primacy.sock"),
        "--backend=primary");
  }

  private void launch(String log, String... command) throws IOException {
    processes.launch(user, Map.of(), directory.resolve(log), command);
  }

  boolean areAllRunning() {
    return processes.areAllRunning();
  }

  @Override
  public void close() {
    processes.close();
  }
}
