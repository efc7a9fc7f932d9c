package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.KeptConfiguration;
import dev.primacy.api.v1.Phase;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs docs/guides/barman.md with real Barman. Only addresses, paths, the password and SSH are
 * replaced.
 */
@Tag("nightly")
class BarmanIT {

  @RegisterExtension
  static final RealCluster CLUSTER =
      RealCluster.onHosts(RealCluster.StorageSetup.NONE, 3).using(TestPostgres.forDebianTools());

  private static final Guide GUIDE = new Guide("barman");
  private static final String ROWS = "select count(*), sum(id) from acknowledged_writes";
  private static final String SWITCH_WAL =
      "select pg_logical_emit_message(false, '', ''); select pg_switch_wal();";

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path root = cluster.plan().directory();
  private final Path home = cluster.plan().nodes().getFirst().stateDir().resolveSibling("barman");

  @Test
  void theFirstBackupRestoresEveryRowAfterASwitchoverAndFailovers() throws Exception {
    Iterator<String> commands = GUIDE.readBlocks("sh").iterator();
    try (ChaosWriter writer = CLUSTER.startWriter()) {
      install();
      run(commands.next()); // the slot
      awaitStreaming();
      run(commands.next()); // the backup

      primacy("switchover", "--yes");
      awaitStreaming();

      NodeId old = awaitCopiesOfSlot();
      ClusterUnderTest.Repair repair = CLUSTER.testbed().cutPower(old);
      try {
        awaitSuccessor(old);
        awaitStreaming();
      } finally {
        repair.apply();
      }

      failOverWhileBarmanIsAhead();
      runCronUntil(
          () -> Files.readString(home.resolve("log")).contains("is not in this server's history"));
      run(commands.next()); // the repair
      awaitStreaming();
      assertThat(writer.awaitMore(20, RealCluster.SOON)).isTrue();
      CLUSTER.requireAllRows(writer);
    }
    String rows = onPrimary("\\c app\n" + ROWS);
    awaitStreaming();
    run("barman check main");
    assertThat(Run.of(cluster, "check").out())
        .noneMatch(line -> line.matches("(problem|warning).*barman.*"));

    installRestore(commands.next());
    assertThat(commands).isExhausted();
    var _ = onPrimary(RestoreCopyGuide.CREATE_TABLE);
    String time = onPrimary("select now()");
    var _ = onPrimary("\\c app\ndrop table invoices");
    run("barman backup --immediate-checkpoint main"); // it is too new for the copy
    var copy = new RestoreCopyGuide(cluster, CLUSTER.primary());
    copy.requireRefusal("yesterday 12:00", "a backup from before that time");
    assertThat(copy.bringTableBack(time, ROWS)).isEqualTo(rows);
  }

  /** All hosts share their files, so a script that runs the command here stands in for SSH. */
  private void installRestore(String settings) throws IOException {
    Path bin = Files.createDirectory(root.resolve("bin"));
    Map<String, String> scripts =
        Map.of(
            "ssh",
            "#!/bin/sh\nwhile [ \"${1#-}\" != \"$1\" ]; do shift; done\nshift\nHOME=%s exec sh -c \"$*\"\n"
                .formatted(root),
            "barman-wal-restore",
            "#!/bin/sh\nexec /usr/bin/python3 -m barman.clients.walrestore \"$@\"\n",
            "restore-main",
            GUIDE.readBlocks("python").getFirst().replace("ssh postgres", bin + "/ssh postgres"));
    for (var script : scripts.entrySet()) {
      DurableFiles.write(
          bin.resolve(script.getKey()),
          script.getValue(),
          PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    String words =
        run(
            "primacy() { printf '%s\\n' \"$@\"; }\n"
                + settings
                    .replace(" orders", "")
                    .replace("/usr/local/bin", bin.toString())
                    .replace("='", "='PATH=" + bin + ":$PATH "));
    primacy(words.lines().toArray(String[]::new));
    Path saved =
        AgentFile.CLUSTER_CONFIGURATION.pathIn(cluster.plan().node(CLUSTER.primary()).stateDir());
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            KeptConfiguration.parseFrom(Files.readAllBytes(saved))
                .getUsable()
                .toString()
                .contains("restore-main"));
  }

  private void install() throws IOException {
    ConnectionString dsn = cluster.connectionString();
    onPrimary(GUIDE.readBlocks("sql").getFirst().replace("secret", dsn.password()));
    List<String> hba = GUIDE.readBlocks("text").getFirst().lines().toList();
    primacy("config", "set", "--yes", "hba=" + hba.getFirst(), "hba=" + hba.getLast());
    String conninfo = dsn.withLogin("barman", "postgres", "").toString();
    String section =
        GUIDE
            .readBlocks("ini")
            .getFirst()
            .replaceFirst("host=.*(?=dbname)", conninfo.replaceFirst("dbname.*", ""))
            .replaceFirst("/usr/lib/.*", cluster.plan().binDir().toString());
    assertThat(section).contains(conninfo + "\n");
    Files.writeString(
        root.resolve(".barman.conf"),
        "[barman]\nbarman_user = %s\nbarman_home = %s\nlog_file = %s/log\n%s"
            .formatted(cluster.plan().user().name(), home, home, section));
    run("mkdir " + home);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> run("psql '" + conninfo + " replication=true' -c IDENTIFY_SYSTEM"));
  }

  /** The primary sends Barman two more files after it has lost all other hosts. */
  private void failOverWhileBarmanIsAhead() {
    NodeId old = awaitCopiesOfSlot();
    NodePostgres server = cluster.server(old);
    // Its agent would stop an isolated primary.
    cluster.killAgent(old);
    ClusterUnderTest.Repair repair =
        CLUSTER.testbed().partition(old, HostNetworkNamespaces.Direction.OTHER_HOSTS);
    try {
      var _ =
          server.executeSql(
              SWITCH_WAL.repeat(2) + "set synchronous_commit = local; create table taken_back ()");
      await().atMost(RealCluster.SOON).until(hasStreamedAll(server));
      var _ = server.kill();
      awaitSuccessor(old);
    } finally {
      repair.apply();
      cluster.startAgent(old);
    }
  }

  /** Returns the primary. */
  private NodeId awaitCopiesOfSlot() {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
    String position = "select restart_lsn from pg_replication_slots where slot_name = 'barman'";
    for (var node : cluster.plan().nodes()) {
      await()
          .atMost(RealCluster.SOON)
          .until(() -> !cluster.server(node.id()).executeSql(position).isEmpty());
    }
    return CLUSTER.primary();
  }

  private void awaitSuccessor(NodeId old) {
    var _ =
        cluster.await(
            "a new primary",
            RealCluster.SOON,
            status ->
                status.getClustersList().stream()
                    .anyMatch(c ->
                        !c.getPrimary().equals(old.name()) && c.getPhase() == Phase.PHASE_STEADY));
  }

  private void awaitStreaming() {
    runCronUntil(hasStreamedAll(cluster.server(CLUSTER.primary())));
  }

  private static Callable<Boolean> hasStreamedAll(NodePostgres server) {
    String query =
        "select sent_lsn >= '%s' from pg_stat_replication where application_name = 'barman_receive_wal'"
            .formatted(server.executeSql("select pg_current_wal_flush_lsn()"));
    return () -> server.executeSql(query).equals("t");
  }

  /** Does what Debian's cron job does, but more often. */
  private void runCronUntil(Callable<Boolean> condition) {
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> {
          if (condition.call()) {
            return true;
          }
          run("barman cron");
          return false;
        });
  }

  private String run(String commands) throws IOException {
    String script =
        "PATH=%s:$PATH\n%s"
            .formatted(
                cluster.plan().binDir(), commands.replace("/var/lib/barman", home.toString()));
    try (OtherProgram shell = OtherProgram.start(cluster, "sh", "-ec", script)) {
      return shell.awaitSuccess();
    }
  }

  private String onPrimary(String sql) {
    return cluster.server(CLUSTER.primary()).executeSql(sql);
  }

  private void primacy(String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as("%s", run).isZero();
  }
}
