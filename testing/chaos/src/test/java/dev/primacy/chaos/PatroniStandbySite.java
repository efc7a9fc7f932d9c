package dev.primacy.chaos;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.agent.adoption.othertools.LocalPatroni;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPorts;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A standby cluster of Patroni in the directories of a local cluster, and two plain servers as its
 * source.
 */
final class PatroniStandbySite implements AutoCloseable {

  private static final String PASSWORD = "of-the-source";
  private static final List<String> CLIENT_RULES =
      List.of("local all all peer", "hostssl replication replicator 127.0.0.1/32 scram-sha-256");

  private final ChaosCluster cluster;
  private final List<Integer> sourcePorts = List.of(TestPorts.reserve(), TestPorts.reserve());
  private final String etcd = "127.0.0.1:" + TestPorts.reserve();
  private final List<Process> daemons = new ArrayList<>();
  private int sourcePrimary;

  PatroniStandbySite(ChaosCluster cluster) throws IOException {
    this.cluster = cluster;
  }

  void startSource() throws IOException {
    source(0).initdb();
    run("mkdir", archive().toString());
    Files.write(source(0).dataDir().resolve("pg_hba.conf"), CLIENT_RULES);
    createCertificate();
    startSourceServer(0);
    executeAtSource(
        "create role replicator replication login password '%s'; create table t (n serial)"
            .formatted(PASSWORD));
    executeAtSource("select pg_create_physical_replication_slot('west')");
    source(1)
        .copyFrom(
            "host=127.0.0.1 user=replicator sslcert=/none password=%s port=%d"
                .formatted(PASSWORD, sourcePorts.getFirst()));
    startSourceServer(1);
  }

  /** All servers share it, because they copy the first one's settings. */
  private void createCertificate() throws IOException {
    String command =
        "openssl req -x509 -days 365 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1,DNS:localhost -keyout %1$s.key -out %1$s.crt"
            .formatted(file(0, "server"));
    run(command.split(" "));
    Files.writeString(
        source(0).dataDir().resolve("postgresql.conf"),
        "ssl = on\nssl_key_file = '%1$s.key'\nssl_cert_file = '%1$s.crt'\nssl_ca_file = '%1$s.crt'\n"
            .formatted(file(0, "server")),
        APPEND);
  }

  private void startSourceServer(int index) throws IOException {
    Files.writeString(
        source(index).dataDir().resolve("postgresql.conf"),
        "port = %d\nunix_socket_directories = '%s'\nshared_buffers = 16MB\nwal_keep_size = 64MB\n"
            .formatted(sourcePorts.get(index), file(0, "")),
        APPEND);
    source(index)
        .pgCtl(
            "start",
            "-o",
            "-c archive_mode=on -c archive_command='cp %%p %1$s/new && mv %1$s/new %1$s/%%f'"
                .formatted(archive()));
  }

  String formatSourceHosts() {
    return "127.0.0.1:%d,127.0.0.1:%d".formatted(sourcePorts.get(0), sourcePorts.get(1));
  }

  void failSourceOver() {
    stopSource();
    sourcePrimary = 1;
    source(1).pgCtl("promote");
  }

  Path archive() {
    return file(0, "archive");
  }

  void stopSource() {
    source(sourcePrimary).pgCtl("stop");
  }

  String executeAtSource(String sql) {
    return source(0)
        .execute(
            "psql",
            List.of(
                "-XqAt",
                "-h",
                file(0, "").toString(),
                "-p",
                sourcePorts.get(sourcePrimary).toString(),
                "-d",
                "postgres",
                "-c",
                sql))
        .strip();
  }

  private PlainServer source(int index) {
    return new HandMadeCluster(cluster).server(file(index, "source"));
  }

  void startPatroni() throws IOException {
    start(
        0,
        "etcd",
        "--data-dir=" + file(0, "etcd"),
        "--listen-client-urls=http://" + etcd,
        "--advertise-client-urls=http://" + etcd,
        "--listen-peer-urls=http://127.0.0.1:" + TestPorts.reserve());
    for (int i = 0; i < cluster.plan().nodes().size(); i++) {
      start(
          i, "patroni", Files.writeString(file(i, "patroni.yml"), formatPatroniFile(i)).toString());
    }
  }

  private String formatPatroniFile(int index) throws IOException {
    var node = cluster.plan().nodes().get(index);
    return """
    scope: demo
    name: %1$s
    restapi: {listen: "127.0.0.1:%2$d", connect_address: "%1$s.invalid:%2$d"}
    etcd3: {hosts: "%3$s"}
    watchdog: {mode: "off"}
    bootstrap:
      dcs:
        loop_wait: 1
        synchronous_mode: true
        standby_cluster: {host: 127.0.0.1, port: %4$d, primary_slot_name: west}
    postgresql:
      bin_dir: %6$s
      data_dir: %7$s
      pgpass: %7$s.pgpass
      listen: %8$s
      use_unix_socket: true
      basebackup: {checkpoint: fast}
      parameters: {unix_socket_directories: %9$s}
      authentication:
        superuser: {username: %10$s}
        replication: {username: replicator, password: %5$s}
    """
        .formatted(
            node.id(),
            TestPorts.reserve(),
            etcd,
            sourcePorts.get(0),
            PASSWORD,
            cluster.plan().binDir(),
            node.dataDir(),
            node.postgres(),
            node.socketDir(),
            cluster.plan().user().name());
  }

  /**
   * Gives a node the imported section {@code agent.postgres}, and returns the cluster's file. The
   * local cluster keeps its own ports and managers.
   */
  Path importNode(int index) throws IOException {
    Path imported = file(index, "imported");
    Path dynamic = file(index, "data/patroni.dynamic.json");
    Run run =
        Run.of(
            cluster,
            "import",
            "patroni",
            file(index, "patroni.yml").toString(),
            dynamic.toString(),
            "--to",
            imported.toString());
    assertThat(run.exit()).as("%s", run.err()).isZero();
    Path password = file(index, "password");
    run("install", "-m", "600", "/dev/null", password.toString());
    Files.writeString(password, PASSWORD);
    String own = Files.readString(file(index, "primacy.yaml"));
    String section =
        Files.readString(imported.resolve("primacy.yaml"))
            .replaceFirst("(?s).*?\n(  postgres:\n(    [^\n]*\n)+).*", "$1")
            .replace("/etc/primacy/replication.password", password.toString());
    Files.writeString(
        file(index, "primacy.yaml"), own.substring(0, own.indexOf("  postgres:")) + section);
    return imported.resolve("cluster.yaml");
  }

  /** Patroni leaves PostgreSQL running only if it is paused. */
  void stopPatroni() {
    run(
        "patronictl",
        "-c",
        file(0, "patroni.yml").toString(),
        "edit-config",
        "--force",
        "-s",
        "pause=true");
    cluster
        .plan()
        .nodes()
        .forEach(node ->
            await().atMost(RealCluster.SOON).until(new LocalPatroni(node.dataDir())::isPaused));
    for (Process daemon : daemons.reversed()) {
      daemon.destroy();
      daemon.onExit().join();
    }
  }

  private void start(int index, String... words) throws IOException {
    daemons.add(
        new ProgramRunner(cluster.plan().user().wrapCommand(List.of(words)))
            .withOnlyEnvironment(Map.of("PATH", "/usr/bin:/bin", "LC_ALL", "C.UTF-8"))
            .inRootDirectory()
            .start(file(index, words[0] + ".log")));
  }

  private void run(String... words) {
    assertThat(
            ProgramRunner.run(
                    cluster.plan().user().wrapCommand(List.of(words)), "", RealCluster.SOON)
                .failure())
        .isEmpty();
  }

  private Path file(int index, String name) {
    return cluster.plan().nodes().get(index).directory().resolve(name);
  }

  @Override
  public void close() {
    daemons.forEach(Process::destroyForcibly);
    for (int i = 0; i < sourcePorts.size(); i++) {
      NodePostgres.stop(cluster.plan().binDir(), cluster.plan().user(), source(i).dataDir());
    }
  }
}
