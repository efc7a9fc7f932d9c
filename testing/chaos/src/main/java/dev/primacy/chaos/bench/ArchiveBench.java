package dev.primacy.chaos.bench;

import dev.primacy.chaos.ChaosCluster;
import dev.primacy.chaos.ChaosWriter;
import dev.primacy.chaos.ClusterUnderTest;
import dev.primacy.chaos.ClusterUnderTest.Repair;
import dev.primacy.chaos.FaultScenario;
import dev.primacy.chaos.SetupCommand;
import dev.primacy.chaos.bench.UnreliableArchive.Condition;
import dev.primacy.chaos.bench.UnreliableArchive.Tool;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Checks that no change of primary leaves a hole in the WAL archive. */
@Command(
    name = "archive",
    mixinStandardHelpOptions = true,
    description = {
      "Takes a backup, and then changes the primary again and again under load. The archive is slow"
          + " or down at random, and some hosts never return. At the end, restores that backup.",
      "Exit code 1: the restore lacks an acknowledged row, the archive was offered a name with two"
          + " contents, or 'primacy check' fails at the end."
    })
final class ArchiveBench extends OneClusterBench {

  private static final Duration WRITE_INTERVAL = Duration.ofMillis(2);
  private static final int ROWS_BETWEEN = 100;
  private static final String WAITING =
      "select count(*) from pg_ls_archive_statusdir() where name like '%.ready'";

  private enum Change {
    /** The primary's host never returns. An empty one takes its name and address. */
    HOST_REPLACED,
    /** The previous primary, or the host that has replaced it, becomes primary. */
    SWITCHOVER_BACK,
    /** The other standby becomes primary. */
    SWITCHOVER,
    CRASH,
    CRASH_WITH_LEADER,
    HOST_RESTARTED,
    HOST_FROZEN
  }

  private record Step(Change change, Condition archive) {}

  /** Even a short run has the hardest case: a new host must archive WAL from before its time. */
  private static final List<Step> OPENING =
      List.of(
          new Step(Change.HOST_REPLACED, Condition.DOWN),
          new Step(Change.SWITCHOVER_BACK, Condition.DOWN),
          new Step(Change.CRASH, Condition.SLOW));

  @Option(names = "--changes", paramLabel = "N", description = "Changes of primary. Default: 30.")
  private int changes = 30;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Repeats the choices of an earlier run.")
  private long seed = new SplittableRandom().nextInt(1_000_000);

  @Option(
      names = "--tool",
      paramLabel = "NAME",
      description = "plain or pgbackrest. Default: plain.")
  private Tool tool = Tool.PLAIN;

  @Override
  void checkOptions() {
    requireAtMost("--changes", changes, 1000);
    if (tool == Tool.PGBACKREST && ProgramRunner.find("pgbackrest").isEmpty()) {
      throw new CommandFailure(
          Exit.CONFIGURATION, "pgBackRest is missing: apt-get install pgbackrest");
    }
  }

  @Override
  Map<String, String> prepare(LocalClusterLayout layout) throws IOException {
    Map<String, String> settings = new TreeMap<>(new UnreliableArchive(layout, tool).create());
    // Many small files, and each checkpoint removes those that no slot keeps.
    settings.put("initdb.wal_segsize", "1MB");
    settings.put("parameters.archive_timeout", "2s");
    settings.put("parameters.wal_keep_size", "0");
    return settings;
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException, SQLException {
    ChaosCluster cluster = testbed.cluster();
    UnreliableArchive archive = new UnreliableArchive(cluster.plan(), tool);
    ChaosWriter writer = ChaosWriter.start(cluster.connectionString(), WRITE_INTERVAL);
    try (writer) {
      archive.backUp(cluster.plan().node(cluster.findPrimary()));
      out.printf("took the first backup; --tool %s --seed %d%n", words(tool), seed);
      NodeId previous = cluster.findPrimary();
      for (Step step : steps()) {
        archive.set(step.archive());
        NodeId primary = cluster.findPrimary();
        take(step, testbed, writer, previous);
        previous = primary;
      }
    }
    archive.set(Condition.WORKING);
    NodePostgres primary = cluster.server(cluster.findPrimary());
    primary.executeSql("select pg_switch_wal()");
    boolean caughtUp =
        Deadline.after(TIMEOUT)
            .await(Duration.ofMillis(500), () -> primary.executeSql(WAITING).equals("0"));
    boolean checked = run(cluster, "check", "--wait", "90");
    AcknowledgedWriter.Comparison restored = archive.restoreAndCompare(writer);
    List<String> clashes = archive.namesWithTwoContents();
    out.printf(
        "changes of primary %d, acknowledged %d, missing in the restore %d, names with two contents %s, the archiver %s%n",
        changes,
        restored.acknowledged(),
        restored.lost().size(),
        clashes,
        caughtUp ? "caught up" : "is stuck");
    return caughtUp && checked && restored.lost().isEmpty() && clashes.isEmpty();
  }

  private List<Step> steps() {
    SplittableRandom random = new SplittableRandom(seed);
    Stream<Step> chosen =
        Stream.generate(
            () -> new Step(any(Change.values(), random), any(Condition.values(), random)));
    return Stream.concat(OPENING.stream(), chosen).limit(changes).toList();
  }

  private static <T> T any(T[] choices, SplittableRandom random) {
    return choices[random.nextInt(choices.length)];
  }

  private void take(Step step, ClusterUnderTest testbed, ChaosWriter writer, NodeId previous) {
    ChaosCluster cluster = testbed.cluster();
    NodeId old = cluster.findPrimary();
    writeAndRemoveWal(cluster, writer);
    long epoch = awaitHealthy(cluster);
    String waiting = cluster.server(old).executeSql(WAITING);
    int gaps = writer.gaps().size();
    Repair repair =
        switch (step.change()) {
          case HOST_REPLACED -> {
            cluster.killHost(old);
            yield () -> replace(cluster, cluster.plan().node(old));
          }
          case SWITCHOVER_BACK ->
              testbed.moveTo(
                  testbed.standby(node -> node.equals(previous) || old.equals(previous)));
          case SWITCHOVER -> testbed.moveTo(testbed.standby(node -> !node.equals(previous)));
          case CRASH -> FaultScenario.CRASH.inject(testbed);
          case CRASH_WITH_LEADER -> FaultScenario.PRIMARY_AND_LEADER.inject(testbed);
          case HOST_RESTARTED -> FaultScenario.PROCESSES_KILLED.inject(testbed);
          case HOST_FROZEN -> FaultScenario.FREEZE.inject(testbed);
        };
    cluster.await(
        "a new epoch",
        TIMEOUT,
        status -> status.getClustersList().stream().anyMatch(c -> c.getEpoch() > epoch));
    Duration gap = writer.awaitGap(gaps, TIMEOUT).orElseThrow(ArchiveBench::noWrites).length();
    awaitRows(writer);
    repair.apply();
    out.printf(
        "epoch %2d  %s -> %s  %-17s  archive %-7s  %3s files waited  write gap %d ms%n",
        awaitHealthy(cluster),
        old,
        cluster.findPrimary(),
        words(step.change()),
        words(step.archive()),
        waiting,
        gap.toMillis());
  }

  private static void writeAndRemoveWal(ChaosCluster cluster, ChaosWriter writer) {
    NodePostgres primary = cluster.server(cluster.findPrimary());
    primary.executeSql(
        "create table ballast as select generate_series(1, 50000); drop table ballast; checkpoint");
    awaitRows(writer);
    cluster.plan().nodes().forEach(node -> cluster.server(node.id()).executeSql("checkpoint"));
  }

  private static void awaitRows(ChaosWriter writer) {
    if (!writer.awaitMore(ROWS_BETWEEN, TIMEOUT)) {
      throw noWrites();
    }
  }

  private static CommandFailure noWrites() {
    return new CommandFailure(
        Exit.FAILED, "writes stopped for %d s".formatted(TIMEOUT.toSeconds()));
  }

  /** Deletes all that the host had written, except its logs, and starts its agent again. */
  private void replace(ChaosCluster cluster, PlannedNode node) {
    if (!run(cluster, "remove-node", node.id().name())) {
      throw new CommandFailure(Exit.FAILED, node.id() + " could not be removed");
    }
    SetupCommand.require(
        List.of(
            "sh",
            "-c",
            "rm -rf \"$1\" \"$1\".* && find \"$2\" -type f ! -name '*.log' -delete",
            "sh",
            node.dataDir().toString(),
            node.stateDir().toString()),
        "",
        TIMEOUT);
    cluster.startAgent(node.id());
  }

  private static String words(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
