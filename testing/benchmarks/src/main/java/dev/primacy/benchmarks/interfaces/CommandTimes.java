package dev.primacy.benchmarks.interfaces;

import dev.primacy.harness.ChaosCluster;
import dev.primacy.operatorclient.Waits;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Times commands as whole processes, with a start-up cache that begins empty. */
public final class CommandTimes {

  private static final Duration LONGEST = Duration.ofMinutes(10);
  private static final Duration INTERVAL = Duration.ofMillis(100);
  private static final List<String> READING =
      List.of(
          "version",
          "status",
          "status --output json",
          "check",
          "explain",
          "history",
          "topology",
          "dsn",
          "managers",
          "cert list",
          "config show",
          "switchover --dry-run");

  private final ChaosCluster cluster;
  private final Path caches;

  /**
   * @param caches an empty directory that only this user can write to
   */
  public CommandTimes(ChaosCluster cluster, Path caches) {
    this.cluster = cluster;
    this.caches = caches;
  }

  /** Times the commands that read, then those that change something, each to its end. */
  public void measure(Timings timings, int runs) throws IOException {
    timings.time("`status`, the first call", 1, () -> run("status"));
    timings.time("until the start-up cache exists", 1, this::awaitCache);
    READING.forEach(words -> timings.time("`" + words + "`", runs, () -> run(words)));
    timings.time("`config set`", 1, () -> run("config set parameters.work_mem=5MB --yes"));
    Path file =
        Files.writeString(caches.resolve("cluster.yaml"), run("config show").replace("5MB", "7MB"));
    String primary = cluster.findPrimary().name();
    String standby =
        cluster.plan().nodes().get((cluster.host(cluster.findPrimary()) + 1) % 3).id().name();
    for (String words :
        List.of(
            "check-config --config " + cluster.plan().managers().getFirst().configFile(),
            "config apply --yes --file " + file,
            "reload",
            "pause",
            "resume",
            "switchover --yes --to " + standby,
            "restart --yes --node " + primary,
            "reinit --yes " + primary)) {
      timings.time(
          "`" + words.replaceAll(" (--config|--file|--yes|/\\S+)", "") + "`", 1, () -> run(words));
      cluster.awaitSteady(LONGEST, _ -> {});
    }
  }

  /** Runs a command as an operator does, and returns its output. */
  String run(String words) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(cluster.plan().directory().resolve("program/primacy").toString());
    command.addAll(List.of(words.split(" ", -1)));
    ProgramRunner.Ended ended =
        new ProgramRunner(command)
            .withEnvironment(cluster.buildOperatorEnvironment())
            .withEnvironment(
                Map.of(
                    "PRIMACY_JAVA_HOME", System.getProperty("java.home", ""),
                    "XDG_CACHE_HOME", caches.toString()))
            .run(Deadline.after(LONGEST));
    if (!ended.succeeded()) {
      throw new IOException(ended.lastLine());
    }
    return ended.output();
  }

  private void awaitCache() throws IOException {
    Deadline deadline = Deadline.after(LONGEST);
    while (!hasCache()) {
      if (deadline.hasPassed()) {
        throw new IOException("there is none in " + caches);
      }
      Waits.sleep(INTERVAL);
    }
  }

  private boolean hasCache() throws IOException {
    try (Stream<Path> files = Files.list(caches.resolve("primacy"))) {
      return files.anyMatch(file -> file.toString().endsWith(".aot"));
    }
  }
}
