package dev.primacy.chaos;

import static dev.primacy.chaos.RealCluster.RECOVERY_TIMEOUT;
import static dev.primacy.chaos.RealCluster.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.v1.AgentState;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.manager.config.BuildVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Upgrades a cluster under load to a {@link NextBuild}, as docs/guides/upgrade.md describes it. */
final class UpgradeIT {

  @RegisterExtension static final RealCluster REAL = RealCluster.of(3);

  private final ChaosCluster cluster = REAL.cluster();
  private final NextBuild next;

  UpgradeIT() throws IOException {
    next = new NextBuild(cluster);
  }

  @Test
  void upgradesGoesBackFailsOverAndFinishes() throws Exception {
    NodeId primary = REAL.primary();
    List<NodeId> hosts =
        cluster.plan().nodes().stream()
            .map(PlannedNode::id)
            .sorted(Comparator.comparing(primary::equals))
            .toList();
    try (ChaosWriter writer =
        ChaosWriter.start(
            cluster.connectionString(), Duration.ofMillis(20), Duration.ofSeconds(10))) {
      assertThat(writer.awaitMore(10, SOON)).isTrue();
      upgradeAndGoBack(hosts, writer);
      failOverWhileMixed(hosts, writer);
      int gaps = writer.gaps().size();
      finish(primary);
      checkThatTheOldManagerRefusesItsLog(primary);
      checkThatTheOldAgentIsKeptOut(primary);
      assertThat(writer.awaitMore(10, SOON)).isTrue();
      assertThat(writer.gaps()).hasSize(gaps);
      assertThat(writer.compare().lost()).isEmpty();
    }
  }

  private void upgradeAndGoBack(List<NodeId> hosts, ChaosWriter writer) throws Exception {
    long epoch = REAL.epoch();
    List<Long> servers = hosts.stream().map(this::findPostmaster).toList();
    for (NodeId host : hosts) {
      install(host, true);
    }
    // None of these may end the way back.
    assertRun(1, "primacy managers finish-upgrade", "resume");
    assertRun(0, "can rise", "managers", "finish-upgrade", "--dry-run");
    assertRun(0, "", "config", "set", "failover.isolation_limit=40s");
    for (NodeId host : hosts) {
      install(host, false);
    }
    assertRun(0, "nothing to do", "managers", "finish-upgrade");

    assertThat(writer.awaitMore(10, SOON)).isTrue();
    assertThat(writer.gaps()).as("errors of the client").isEmpty();
    assertThat(REAL.epoch()).isEqualTo(epoch);
    assertThat(hosts.stream().map(this::findPostmaster)).isEqualTo(servers);
    System.out.println("longest time between two commits: " + writer.longestPause());
  }

  /** The old manager votes and applies the failover, and the old agent rejoins. */
  private void failOverWhileMixed(List<NodeId> hosts, ChaosWriter writer) throws Exception {
    NodeId old = hosts.getLast();
    install(hosts.get(0), true);
    install(hosts.get(1), true);
    assertRun(1, "Upgrade all hosts first", "managers", "finish-upgrade", "--yes");
    try (var _ = cluster.freezeManager(managerOf(old).id())) { // so that a new one leads
      var _ =
          cluster.await(
              "a new leader",
              SOON,
              status ->
                  LocalCluster.findLeader(status)
                      .filter(id -> !id.equals(managerOf(old).id()))
                      .isPresent());
      assertRun(
          1,
          "primacy managers finish-upgrade",
          "resume",
          "--managers",
          managerOf(hosts.get(0)).api().toString());
    }
    cluster.awaitManagers(RECOVERY_TIMEOUT);
    assertThat(writer.gaps()).isEmpty();

    cluster.killHost(old);
    assertThat(writer.awaitGap(0, RECOVERY_TIMEOUT)).isPresent();
    next.setInstalled(false);
    cluster.startAgent(old);
    var _ =
        cluster.await(
            "another primary",
            SOON,
            status ->
                status.getClustersList().stream()
                    .anyMatch(now -> !now.getPrimary().equals(old.name())));
    var _ = REAL.awaitSteady();
    assertThat(writer.compare().lost()).isEmpty();
  }

  private void finish(NodeId last) throws Exception {
    next.setInstalled(true);
    stopManager(last);
    cluster.startManager(managerOf(last).id());
    awaitManager(last, NextBuild.VERSION);
    assertRun(1, "an older version still runs as agent", "managers", "finish-upgrade", "--yes");
    stopAgent(last);
    cluster.startAgent(last);
    assertRun(0, "the upgrade is finished", "managers", "finish-upgrade", "--yes");

    assertThat(cluster.fetchHistory().toString()).contains("cluster create");
    assertRun(0, "", "resume");
    await().atMost(SOON).until(() -> !cluster.fetchHistory().toString().contains("cluster create"));
    // Only then is the new entry on every disk.
    var _ =
        cluster.await(
            "all managers to apply it",
            SOON,
            status ->
                status.getManagersList().stream().map(m -> m.getApplied()).distinct().count() == 1);
  }

  private void checkThatTheOldManagerRefusesItsLog(NodeId host) throws Exception {
    stopManager(host);
    next.setInstalled(false);
    assertRefusesToStart("manager", managerOf(host).configFile(), managerOf(host).dataDir());
  }

  private void checkThatTheOldAgentIsKeptOut(NodeId host) throws Exception {
    long server = findPostmaster(host);
    stopAgent(host);
    cluster.startAgent(host);
    await().atMost(SOON).until(() -> readAgentLog(host).contains("this agent is too old"));
    stopAgent(host);

    addUnknownField(nodeOf(host).stateDir().resolve("promise.1"));
    addUnknownField(nodeOf(host).stateDir().resolve("promise.2"));
    assertRefusesToStart("agent", nodeOf(host).configFile(), nodeOf(host).stateDir());
    assertThat(findPostmaster(host)).isEqualTo(server);
  }

  private void assertRefusesToStart(String role, Path config, Path directory) {
    SortedMap<String, String> before = DirectoryTree.of(directory);
    Run run = Run.ofProcess(cluster, role, "--config", config.toString());
    SortedMap<String, String> after = DirectoryTree.of(directory);
    List.of(before, after).forEach(files -> files.remove("postgresql.log"));

    System.out.println(run.err());
    assertThat(run.exit()).as("%s", run).isEqualTo(78);
    assertThat(run.sentence())
        .hasLineCount(1)
        .contains("a newer version of Primacy wrote", "Nothing was changed");
    assertThat(after).isEqualTo(before);
  }

  private static void addUnknownField(Path promise) throws IOException {
    List<String> lines = Files.readAllLines(promise);
    AgentState state =
        AgentState.parseFrom(Base64.getDecoder().decode(lines.get(3))).toBuilder()
            .setUnknownFields(UnknownFieldSet.newBuilder().mergeVarintField(999, 1).build())
            .build();
    String body =
        String.join(
            "\n",
            lines.get(0),
            lines.get(1),
            lines.get(2),
            Base64.getEncoder().encodeToString(state.toByteArray()),
            "");
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    Files.writeString(promise, body + "crc32c=%08x\n".formatted(crc.getValue()));
  }

  private void install(NodeId host, boolean isNext) throws Exception {
    String version = isNext ? NextBuild.VERSION : BuildVersion.TEXT;
    next.setInstalled(isNext);
    stopAgent(host);
    stopManager(host);
    int logged = readAgentLog(host).length();
    cluster.startManager(managerOf(host).id());
    cluster.startAgent(host);
    await()
        .atMost(SOON)
        .until(() -> readAgentLog(host).substring(logged).contains("(version " + version + ")"));
    awaitManager(host, version);
    var _ = REAL.awaitSteady();
  }

  private void awaitManager(NodeId host, String version) {
    var _ =
        cluster.await(
            "version " + version,
            RECOVERY_TIMEOUT,
            status ->
                status.getManagersList().stream()
                    .anyMatch(m ->
                        m.getId().equals(managerOf(host).id().name())
                            && m.getVersion().equals(version)));
    cluster.awaitManagers(RECOVERY_TIMEOUT);
  }

  private void stopAgent(NodeId host) throws Exception {
    terminate(cluster.agent(host).orElseThrow());
    cluster.killAgent(host); // only records that its end was wanted
  }

  private void stopManager(NodeId host) throws Exception {
    terminate(ProcessHandle.of(cluster.managerPids().get(cluster.host(host))).orElseThrow());
    cluster.killManager(managerOf(host).id());
  }

  private static void terminate(ProcessHandle process) throws Exception {
    process.destroy();
    process.onExit().get(SOON.toSeconds(), TimeUnit.SECONDS);
  }

  private void assertRun(int exit, String text, String... arguments) {
    Run run =
        Run.of(
            cluster,
            Stream.concat(Stream.of(arguments), Stream.of("--timeout", "60s"))
                .toArray(String[]::new));
    System.out.println(run);
    assertThat(run.exit()).as("%s", run).isEqualTo(exit);
    assertThat(run.toString()).contains(text);
  }

  private String readAgentLog(NodeId host) throws IOException {
    return Files.readString(nodeOf(host).directory().resolve("log"));
  }

  private long findPostmaster(NodeId host) {
    return cluster.server(host).findPostmaster().orElseThrow().pid();
  }

  private PlannedManager managerOf(NodeId host) {
    return cluster.plan().managers().get(cluster.host(host));
  }

  private PlannedNode nodeOf(NodeId host) {
    return cluster.plan().nodes().get(cluster.host(host));
  }
}
