package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator changes the configuration files of all hosts while a client writes. */
@Tag(RealCluster.SHARING_HOSTS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HostFileIT {

  private static final int SOME_ROWS = 200;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private ChaosCluster cluster;
  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriter();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Order(1) // the other test leaves a setting that overrides the file
  void changedFilesApplyByAReloadAndTheRestByARollingRestart() throws IOException {
    for (PlannedNode node : cluster.plan().nodes()) {
      String text = Files.readString(node.configFile());
      Files.writeString(
          node.configFile(),
          text.replace("max_connections: \"65\"", "max_connections: \"70\", work_mem: 7MB"));
    }
    assertThat(succeed("reload").out()).contains(cluster.findPrimary() + ": reloaded");
    awaitOnAll("work_mem", "7MB");
    awaitFindings(findings -> findings.stream().anyMatch(HostFileIT::isPending));
    Run run = Run.of(cluster, "restart", "--rolling", "--yes");
    assertThat(run.exit()).as(run.toString()).isZero();
    assertThat(run.out()).endsWith(cluster.findPrimary() + " is now the primary");
    awaitOnAll("max_connections", "70");
    awaitFindings(List::isEmpty);
  }

  @Test
  @Order(2)
  @Tag("nightly")
  void theNodesCheckAChangeAndARollingRestartLowersAndRaisesLimits() {
    NodeId primary = cluster.findPrimary();
    Run refused =
        Run.of(
            cluster,
            "config",
            "set",
            "parameters.max_wal_sender=8",
            "parameters.fsync=off",
            "failover.delay=soon");
    assertThat(refused.toString())
        .contains("nothing was changed", "3 mistakes", "did you mean max_wal_senders?");

    Run set =
        succeed(
            "config",
            "set",
            "parameters.max_wal_senders=8",
            "parameters.max_worker_processes=9",
            "parameters.temp_buffers=9MB");
    assertThat(set.toString())
        .contains("a restart is needed for max_wal_senders, max_worker_processes");
    assertThat(cluster.plan().nodes())
        .allMatch(n -> cluster.server(n.id()).executeSql("show temp_buffers").equals("9MB"));
    succeed("restart", "--rolling", "--yes");

    assertThat(cluster.findPrimary()).isEqualTo(primary);
    awaitOnAll("max_wal_senders", "8");
    awaitOnAll("max_worker_processes", "9");
    awaitFindings(List::isEmpty);
  }

  @Test
  void aRestartSparesAServerThatWouldNotStartAndTheLastWorkingStandby() throws IOException {
    NodeId broken = CLUSTER.testbed().standby(_ -> true);
    NodeId last = CLUSTER.testbed().standby(node -> !node.equals(broken));
    Path data = Path.of(cluster.server(broken).executeSql("show data_directory"));
    String started = cluster.server(last).executeSql("select pg_postmaster_start_time()");
    var permissions = Files.getPosixFilePermissions(data);
    try {
      Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwx---"));
      awaitCheck(1, "would not start again", "chmod");
      assertThat(Run.of(cluster, "restart", "--rolling", "--yes").toString())
          .contains("nothing was restarted");

      Libc.kill(
          Integer.parseInt(Files.readAllLines(data.resolve("postmaster.pid")).getFirst()),
          Libc.SIGINT);
      awaitCheck(1, "invalid permissions");
      assertThat(
              Run.of(cluster, "restart", "--node", last.name(), "--yes", "--wait", "3").toString())
          .contains(last + " was not restarted", "cannot count on " + broken);
      assertThat(cluster.server(last).executeSql("select pg_postmaster_start_time()"))
          .isEqualTo(started);
    } finally {
      Files.setPosixFilePermissions(data, permissions);
    }
    var _ = CLUSTER.awaitSteady();
  }

  @Test
  @Order(0)
  void checkFailsUntilTheRecordedCollationFits() {
    var primary = cluster.server(cluster.findPrimary());
    var _ =
        primary.executeSql(
            "create database sorted template template0 encoding 'UTF8' collation_version '1.0' "
                + (TestPostgres.hasIcu() ? "locale_provider icu icu_locale 'en'" : "locale 'C'"));
    try {
      String fix = "alter database sorted refresh collation version";
      awaitCheck(1, "instead of 1.0", fix);
      // The locale C has no version, so PostgreSQL refuses to refresh it.
      String withoutIcu = "update pg_database set datcollversion = null where datname = 'sorted'";
      var _ = primary.executeSql(TestPostgres.hasIcu() ? fix : withoutIcu);
      awaitCheck(0, "a failover would work now");
    } finally {
      var _ = primary.executeSql("drop database sorted with (force)");
    }
  }

  @Test
  @Order(0)
  void checkAndASwitchoverNameAnAlterSystemOnThePrimaryAlone() {
    var primary = cluster.server(cluster.findPrimary());
    String next = CLUSTER.testbed().standby(_ -> true).name();
    String remedy = "parameters.maintenance_work_mem=77MB";
    var _ = primary.executeSql("alter system set maintenance_work_mem = '77MB'");
    try {
      awaitCheck(0, remedy);
      assertThat(succeed("switchover", "--to", next, "--dry-run").toString()).contains(remedy);
    } finally {
      var _ = primary.executeSql("alter system reset maintenance_work_mem");
    }
  }

  @Test
  @Order(0)
  void reloadRefusesAValueWithWhichTheServerWouldNotStart() throws IOException {
    NodeId node = CLUSTER.testbed().standby(_ -> true);
    Path file = cluster.plan().node(node).configFile();
    String text = Files.readString(file);
    try {
      Files.writeString(
          file,
          text.replace(
              "max_connections:",
              "wal_buffers: 1MB, shared_preload_libraries: nosuch, max_connections:"));
      Run refused = Run.of(cluster, "reload", "--node", node.name());
      assertThat(refused.toString()).contains("not installed").doesNotContain("wal_buffers");
      assertThat(refused.exit()).isOne();
    } finally {
      Files.writeString(file, text);
      succeed("reload", "--node", node.name());
    }
  }

  private Run succeed(String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as(run.toString()).isZero();
    return run;
  }

  @Test
  @Order(0)
  void checkFollowsADelayAnUnloggedTableAndAReloadedTag() throws IOException {
    NodeId late = CLUSTER.testbed().standby(_ -> true);
    Path file =
        cluster.plan().nodes().stream()
            .filter(n -> n.id().equals(late))
            .findFirst()
            .orElseThrow()
            .configFile();
    String text = Files.readString(file);
    var _ =
        cluster
            .server(cluster.findPrimary())
            .executeSql("create unlogged table public.cart (i int)");
    try {
      reload(
          file,
          text.replace("max_connections:", "recovery_min_apply_delay: 40s, max_connections:"));
      awaitCheck(0, late + " suspends its recovery_min_apply_delay");
      reload(
          file,
          text.replace("agent:\n", "agent:\n  tags: {acknowledge: false, promotion: must_not}\n"));
      await()
          .atMost(RealCluster.SOON)
          .until(() ->
              !cluster
                  .server(cluster.findPrimary())
                  .executeSql("show synchronous_standby_names")
                  .contains(late.name()));
      awaitCheck(
          1,
          "too few standbys would be left to acknowledge",
          "synchronous.fallback=auto means never");
    } finally {
      reload(file, text);
    }
    awaitCheck(0, "a failover would work now", "public.cart (0 kB)");
    var _ = cluster.server(cluster.findPrimary()).executeSql("drop table public.cart");
  }

  @Test
  void aDelayedStandbyPassesItsWalOnAndThenAcknowledgesForTheNewPrimary() throws IOException {
    NodeId primary = cluster.findPrimary();
    NodeId late = CLUSTER.testbed().standby(_ -> true);
    NodeId next = CLUSTER.testbed().standby(node -> !node.equals(late));
    Path file = cluster.plan().node(late).configFile();
    String text = Files.readString(file);
    try {
      reload(
          file, text.replace("max_connections:", "recovery_min_apply_delay: 1h, max_connections:"));
      awaitDelay(late, "1h");
      String sender =
          cluster
              .server(primary)
              .executeSql(
                  "select pid from pg_stat_replication where application_name ~ '^%s_'"
                      .formatted(next));
      Libc.kill(Integer.parseInt(sender), Libc.SIGSTOP); // it continues with its host
      boolean onlyOnLate = writer.awaitMore(5, RealCluster.SOON);

      try (FrozenProcesses _ = cluster.freezeHost(primary)) {
        assertThat(onlyOnLate).isTrue();
        assertThat(writer.awaitMore(SOME_ROWS, RealCluster.RECOVERY_TIMEOUT)).isTrue();
        await().atMost(RealCluster.SOON).until(() -> cluster.findPrimary().equals(next));
        assertThat(CLUSTER.operation().toString()).contains("STANDING_WAL_SOURCE");
        awaitDelay(late, "1h");
      }
    } finally {
      reload(file, text);
    }
    awaitDelay(late, "0");
  }

  private void awaitDelay(NodeId node, String delay) {
    await()
        .atMost(RealCluster.SOON)
        .until(
            () -> cluster.server(node).executeSql("show recovery_min_apply_delay").equals(delay));
  }

  private void reload(Path file, String text) throws IOException {
    Files.writeString(file, text);
    cluster.agentPids().forEach(pid -> Libc.kill(Math.toIntExact(pid), Libc.SIGHUP));
  }

  private void awaitCheck(int exit, String... words) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> {
          Run run = Run.of(cluster, "check");
          assertThat(String.join("\n", run.out())).contains(words);
          assertThat(run.exit()).as(run.toString()).isEqualTo(exit);
        });
  }

  /** The standbys stop to replay then, until their agents restart them. */
  @Test
  @Tag("nightly")
  void aFailoverWorksAlthoughOnlyThePrimaryAllowsMoreConnections() {
    NodeId primary = cluster.findPrimary();
    var _ = cluster.server(primary).executeSql("alter system set max_connections = 90");
    moveTo(CLUSTER.testbed().standby(_ -> true));
    moveTo(primary);
    awaitFindings(
        findings -> findings.stream().anyMatch(f -> f.getName().equals("max_connections")));
    try (FrozenProcesses _ = cluster.freezeHost(primary)) {
      assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
    }
  }

  private void moveTo(NodeId node) {
    var _ = CLUSTER.awaitSteady();
    cluster.startSwitchover(node);
    await().atMost(RealCluster.SOON).until(() -> cluster.findPrimary().equals(node));
  }

  private void awaitOnAll(String name, String value) {
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(() ->
            cluster.plan().nodes().stream()
                .allMatch(n -> cluster.server(n.id()).executeSql("show " + name).equals(value)));
  }

  private void awaitFindings(Predicate<List<ServerFinding>> wanted) {
    await()
        .atMost(RealCluster.SOON)
        .until(() -> {
          ClusterStatus status = cluster.fetchStatus().orElseThrow().getClusters(0);
          return status.getNodesList().stream()
              .map(node -> node.getDetails().getFindingsList())
              .allMatch(wanted);
        });
  }

  private static boolean isPending(ServerFinding finding) {
    return finding.getKind() == ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING;
  }
}
