package dev.primacy.chaos.bench;

import dev.primacy.chaos.ChaosCluster;
import dev.primacy.chaos.ChaosWriter;
import dev.primacy.chaos.ClusterUnderTest;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Takes a cluster that is large in one respect through a switchover, a crash and a rewind. */
@Command(
    name = "sizes",
    mixinStandardHelpOptions = true,
    description = {
      "Takes nodes with very many files, sessions, databases or WAL files through a switchover, a crash and a rewind.",
      "Exit code 1: an agent ended, a node was cloned, a failover was not requested, a query wrote a temporary file, or an acknowledged row is missing."
    })
public final class SizesBench extends OneClusterBench {

  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);
  private static final Duration COST_PERIOD = Duration.ofSeconds(12);
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(15);
  private static final int LINKS_PER_FILE = 50_000; // ext4 allows 65,000
  private static final int PAGE_BYTES = 8192;
  private static final String TEMPORARY_BYTES = "select sum(temp_bytes) from pg_stat_database";

  enum Size {
    FILES(1_000_000),
    SESSIONS(5_000),
    DATABASES(300),
    WAL_FILES(50_000);

    private final int count;

    Size(int count) {
      this.count = count;
    }
  }

  @Parameters(paramLabel = "SIZE", description = "files, sessions, databases or wal_files.")
  private Size size = Size.FILES;

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "Default: 1000000 files, 5000 sessions, 300 databases or 50000 WAL files.")
  private int count;

  @Option(
      names = "--launcher",
      paramLabel = "FILE",
      description = "The script primacy of another built source tree, to measure that one.")
  private @Nullable Path launcher;

  private long temporaryBytes;

  @Override
  void checkOptions() {
    count = count == 0 ? size.count : count;
    requireAtMost("--count", count, 10 * size.count);
    if (launcher != null) {
      Path build = launcher.toAbsolutePath().resolveSibling("cli/target");
      if (Files.notExists(build.resolve("classpath"))) {
        throw new CommandFailure(
            Exit.USAGE, "the other tree is not built; run: %s version".formatted(launcher));
      }
      System.setProperty("primacy.program", build.toString());
    }
  }

  @Override
  void editHostFiles(ChaosCluster cluster) throws IOException {
    if (size == Size.SESSIONS) {
      for (PlannedNode node : cluster.plan().nodes()) {
        Files.writeString(
            node.configFile(),
            Files.readString(node.configFile())
                .replaceFirst("max_connections: \"\\d+", "max_connections: \"" + (count + 100))
                .replace(
                    "hba: [",
                    "ident: [\"bench %s %s\"]\n    hba: [\"local postgres all peer map=bench\", "
                        .formatted(
                            System.getProperty("user.name"), LocalClusterLayout.APPLICATION)));
      }
    }
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException, SQLException {
    ChaosCluster cluster = testbed.cluster();
    grow(cluster);
    long epoch = awaitHealthy(cluster);
    List<Long> agents = cluster.agentPids();
    List<Object> directories = SlowHostsBench.dataDirectories(cluster);
    out.printf("%d %s%n", count, size.name().toLowerCase(Locale.ROOT));
    try (ChaosWriter writer =
        ChaosWriter.start(cluster.connectionString(), WRITE_INTERVAL, TIMEOUT)) {
      NodeId node = testbed.standby(_ -> true);
      try (IdleSessions _ = openSessions(cluster, node)) {
        measureCost(cluster, "standby", node);
        timeChange(cluster, writer, "switchover to it", () -> cluster.startSwitchover(node));
        measureCost(cluster, "primary", node);
        timeChange(cluster, writer, "crash and rewind", () -> crashWithUnsentWal(cluster));
      }
      if (size == Size.SESSIONS) {
        try (IdleSessions _ = openSessions(cluster, cluster.findPrimary())) {
          timeChange(
              cluster,
              writer,
              "switchover that ends the sessions",
              () -> cluster.startSwitchover(node));
        }
      }
      long extraEpochs = awaitHealthy(cluster) - epoch - (size == Size.SESSIONS ? 3 : 2);
      long ended = agents.stream().filter(pid -> !cluster.agentPids().contains(pid)).count();
      long cloned =
          SlowHostsBench.dataDirectories(cluster).stream()
              .filter(d -> !directories.contains(d))
              .count();
      AcknowledgedWriter.Comparison rows = writer.compare();
      out.printf(
          "ended agents %d, cloned nodes %d, further failovers %d, acknowledged %d, lost %d%n",
          ended, cloned, extraEpochs, rows.acknowledged(), rows.lost().size());
      return ended + cloned + extraEpochs + temporaryBytes == 0
          && rows.acknowledged() > 0
          && rows.lost().isEmpty();
    }
  }

  private void grow(ChaosCluster cluster) throws IOException {
    NodePostgres primary = cluster.server(cluster.findPrimary());
    for (int i = 0; size == Size.DATABASES && i < count; i++) {
      primary.executeSql("create database d" + i);
    }
    for (PlannedNode node : cluster.plan().nodes()) {
      if (size == Size.FILES) {
        Path database = Files.createDirectory(node.dataDir().resolve("base/99999"));
        Files.setOwner(database, Files.getOwner(node.dataDir()));
        createLinks(database, i -> String.valueOf(100_000 + i), new byte[0]);
      } else if (size == Size.WAL_FILES) {
        addWalFiles(node.dataDir().resolve("pg_wal"));
      }
    }
  }

  /**
   * PostgreSQL neither uses nor removes these: they are far ahead on timeline 0, and wait for the
   * archive. Each has only a first page, because a rewind copies them all.
   */
  private void addWalFiles(Path wal) throws IOException {
    IntFunction<String> name = i -> "00000000%08X%08X".formatted(1000 + i / 256, i % 256);
    String real =
        Collections.min(DurableFiles.listNames(wal, file -> file.matches("[0-9A-F]{24}")));
    createLinks(wal.resolve("archive_status"), i -> name.apply(i) + ".ready", new byte[0]);
    try (InputStream segment = Files.newInputStream(wal.resolve(real))) {
      createLinks(wal, name, segment.readNBytes(PAGE_BYTES));
    }
  }

  private void createLinks(Path directory, IntFunction<String> name, byte[] content)
      throws IOException {
    for (int first = 0; first < count; first += LINKS_PER_FILE) {
      Path file = Files.write(directory.resolve(name.apply(first)), content);
      Files.setOwner(file, Files.getOwner(directory));
      for (int i = first + 1; i < Math.min(count, first + LINKS_PER_FILE); i++) {
        Files.createLink(directory.resolve(name.apply(i)), file);
      }
    }
  }

  private IdleSessions openSessions(ChaosCluster cluster, NodeId node) throws IOException {
    IdleSessions sessions = new IdleSessions();
    PlannedNode host = cluster.plan().node(node);
    sessions.open(
        host.socketDir().resolve(".s.PGSQL." + host.postgres().port()),
        LocalClusterLayout.APPLICATION,
        size == Size.SESSIONS ? count : 0);
    return sessions;
  }

  /** Counts only the backends that last for the whole period. */
  private void measureCost(ChaosCluster cluster, String role, NodeId node)
      throws IOException, SQLException {
    NodePostgres server = cluster.server(node);
    List<ProcessHandle> own =
        listProcesses(server, "pg_stat_activity where application_name ~ '^primacy($| )'");
    long bytesBefore = Long.parseLong(server.executeSql(TEMPORARY_BYTES));
    Map<ProcessHandle, Long> backends =
        own.stream().collect(Collectors.toMap(process -> process, SizesBench::readCpuMillis));
    ProcessHandle agent = cluster.agent(node).orElseThrow();
    long agentBefore = readCpuMillis(agent);
    boolean _ = Deadline.after(COST_PERIOD).await(COST_PERIOD, () -> false);
    long ofAgent = readCpuMillis(agent) - agentBefore;
    long ofBackends =
        backends.entrySet().stream()
            .mapToLong(before -> Math.max(0, readCpuMillis(before.getKey()) - before.getValue()))
            .sum();
    long bytes = Long.parseLong(server.executeSql(TEMPORARY_BYTES)) - bytesBefore;
    temporaryBytes += bytes;
    out.printf(
        Locale.ROOT,
        "%s: agent %.1f%% of a core, its backends %.1f%%, temporary files %d kB/s%n",
        role,
        100.0 * ofAgent / COST_PERIOD.toMillis(),
        100.0 * ofBackends / COST_PERIOD.toMillis(),
        bytes / COST_PERIOD.toMillis());
  }

  private static long readCpuMillis(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
  }

  private static List<ProcessHandle> listProcesses(NodePostgres server, String from) {
    return server
        .executeSql("set work_mem = '1GB'; select pid from " + from)
        .lines()
        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
        .toList();
  }

  /** The primary can return only by a rewind or a clone. */
  private static void crashWithUnsentWal(ChaosCluster cluster) {
    NodePostgres primary = cluster.server(cluster.findPrimary());
    List<ProcessHandle> walsenders = listProcesses(primary, "pg_stat_replication");
    try (FrozenProcesses _ = FrozenProcesses.of(walsenders)) {
      primary.executeSql("set synchronous_commit = local; create table unsent ()");
      var _ = primary.kill();
      walsenders.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private void timeChange(ChaosCluster cluster, ChaosWriter writer, String title, Runnable change) {
    List<String> unchanged = List.of("", cluster.findPrimary().name());
    int earlierGaps = writer.gaps().size();
    long began = System.nanoTime();
    change.run();
    var _ =
        cluster.await(
            "another primary",
            STEP_TIMEOUT,
            status ->
                status.getClustersList().stream()
                    .anyMatch(now -> !unchanged.contains(now.getPrimary())));
    cluster.awaitSteady(STEP_TIMEOUT, _ -> {});
    double seconds = (System.nanoTime() - began) / 1e9;
    if (!writer.awaitMore(1, TIMEOUT)) {
      throw new CommandFailure(Exit.FAILED, "the new primary acknowledges no write");
    }
    out.printf(
        Locale.ROOT,
        "%s: fully redundant after %.1f s, write gaps in ms %s%n",
        title,
        seconds,
        writer.gaps().stream().skip(earlierGaps).map(gap -> gap.length().toMillis()).toList());
  }
}
