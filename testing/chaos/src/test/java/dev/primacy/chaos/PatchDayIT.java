package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.harness.SlowReplay;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A real Prometheus watches routine work with the shipped rules. They are stricter here: what may
 * last two minutes in production may last only 10 s, so that the work need not take minutes.
 */
@Tag("nightly")
class PatchDayIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.of(3);

  private static final Duration BEYOND_ALERT_DELAY = Duration.ofSeconds(20);
  private static final String ADDRESS = "127.0.0.1:9091";
  private static final String CRITICAL = "ALERTS{severity='critical', alertstate='firing'}";

  private static OtherProgram prometheus;

  private final ChaosCluster cluster = CLUSTER.cluster();

  @BeforeAll
  static void startPrometheus() throws IOException {
    ChaosCluster cluster = CLUSTER.cluster();
    Path directory = cluster.plan().directory();
    Files.writeString(
        directory.resolve("alerts.yml"),
        Files.readString(Path.of("../../docs/examples/alerts.yml")).replace("for: 2m", "for: 10s"));
    Files.writeString(
        directory.resolve("prometheus.yml"),
        """
        global: {scrape_interval: 2s, evaluation_interval: 2s}
        rule_files: [alerts.yml]
        scrape_configs: [{job_name: primacy, static_configs: [{targets: %s}]}]
        """
            .formatted(cluster.plan().managers().stream().map(m -> "'" + m.http() + "'").toList()));
    prometheus =
        OtherProgram.start(
            cluster,
            "prometheus",
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=samples",
            "--web.listen-address=" + ADDRESS);
    prometheus.awaitOutput("ready to receive");
  }

  @AfterAll
  static void stopPrometheus() {
    prometheus.close();
  }

  @Test
  void routineWorkPagesNobody() throws Exception {
    awaitCalm();
    long began = System.nanoTime();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();

    try (SlowReplay slow = new SlowReplay(cluster, Duration.ofMillis(4))) {
      NodeId old = switchOverWhileBusy(slow);
      await().atMost(RealCluster.SOON).until(() -> run("status").contains(" left"));
      assertThat(run("status"))
          .containsPattern(old + " .* replaying .* rejoining")
          .doesNotContain("crashed", "unresponsive", "synchronous.fallback", "PostgreSQL log");
      assertThat(Run.of(cluster, "check").exit()).isEqualTo(Exit.STILL_RUNNING.code());
      awaitLongLackOfSpare();
    }
    awaitPassedCheck();

    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    succeed("pause", "demo", "--node", standby.name(), "--for", "10min");
    awaitLongLackOfSpare();
    succeed("resume", "demo", "--node", standby.name());
    awaitPassedCheck();

    succeed("config", "set", "--yes", "parameters.max_files_per_process=999");
    succeed("restart", "--rolling", "--yes");
    awaitPassedCheck();

    succeed("config", "set", "--yes", "clone.max_rate=4MB");
    var reinit =
        Run.inBackground(
            cluster, "reinit", "demo", CLUSTER.testbed().standby(_ -> true).name(), "--force");
    awaitLongLackOfSpare();
    assertThat(String.join("\n", reinit.join().err())).contains("it is being cloned");
    awaitPassedCheck();

    long seconds = Duration.ofNanos(System.nanoTime() - began).toSeconds();
    assertThat(query("count_over_time(%s[%ds])".formatted(CRITICAL, seconds)))
        .doesNotContain("alertname", "\"value\"");
    CLUSTER.requireAllRows(writer);
  }

  @Test
  void aReplayThatStallsPagesSomebody() throws Exception {
    awaitCalm();
    SlowReplay slow = new SlowReplay(cluster, Duration.ofMillis(4));
    NodeId old = switchOverWhileBusy(slow);
    await().atMost(RealCluster.SOON).until(() -> run("status").contains(" left"));

    try (slow;
        FrozenProcesses _ =
            FrozenProcesses.of(ServerProcesses.list(cluster.server(old), "startup"))) {
      awaitCriticalAlert("PrimacyNoFailoverPossible");
      Run check = Run.of(cluster, "check");
      assertThat(check.exit()).isEqualTo(Exit.FAILED.code());
      assertThat(check.out()).anyMatch(line -> line.contains("has made no progress"));
    }
  }

  @Test
  void theFailureOfAnotherStandbyDuringAPausePagesSomebody() throws Exception {
    awaitCalm();
    NodeId paused = CLUSTER.testbed().standby(_ -> true);
    NodeId other = CLUSTER.testbed().standby(node -> !node.equals(paused));
    succeed("pause", "demo", "--node", paused.name(), "--for", "10min");

    try (FrozenProcesses _ = cluster.freezeAgent(other)) {
      awaitCriticalAlert("PrimacyNoFailoverPossible");
    } finally {
      succeed("resume", "demo", "--node", paused.name());
    }
  }

  /** Returns the old primary, which has about 100 MB of WAL to replay. */
  private NodeId switchOverWhileBusy(SlowReplay slow) {
    NodeId old = CLUSTER.primary();
    var _ = cluster.server(old).executeSql("checkpoint");
    var _ =
        cluster
            .server(old)
            .executeSql(
                "set synchronous_commit = remote_apply; drop table if exists public.busy;"
                    + " create table public.busy as select repeat('x', 900) from generate_series(1, 100000)");
    await()
        .atMost(RealCluster.SOON)
        .until(
            () -> run("switchover", "--dry-run").contains("afterwards %s replays".formatted(old)));
    slow.begin();
    assertThat(succeed("switchover", "--yes", "--no-prewarm"))
        .contains(old + " now rejoins as a standby, and no failover is possible until then");
    return old;
  }

  /** Proves that the work has lasted long enough for the critical alert. */
  private static void awaitLongLackOfSpare() {
    await()
        .during(BEYOND_ALERT_DELAY)
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> query("primacy_diagnostic{code='failover_impossible'}").contains("\"value\""));
  }

  private void awaitCalm() {
    awaitPassedCheck();
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            query("primacy_cluster_failover_possible == 1").contains("\"value\"")
                && !query(CRITICAL).contains("alertname"));
  }

  private static void awaitCriticalAlert(String name) {
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> query(CRITICAL).contains(name));
  }

  private void awaitPassedCheck() {
    succeed("check", "--wait", "1min", "--while-advancing");
  }

  private static String query(String expression) throws IOException, InterruptedException {
    String body =
        WebAnswer.to(
                "GET", ADDRESS + "/api/v1/query?query=" + URLEncoder.encode(expression, UTF_8), "")
            .body();
    assertThat(body).contains("\"success\"");
    return body;
  }

  private String succeed(String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as("%s", run).isZero();
    return join(run.err(), run.out());
  }

  private String run(String... arguments) {
    Run run = Run.of(cluster, arguments);
    return join(run.err(), run.out());
  }

  private static String join(List<String> err, List<String> out) {
    return String.join("\n", err) + "\n" + String.join("\n", out);
  }
}
