package dev.primacy.benchmarks;

import dev.primacy.benchmarks.soak.PlantedDefect;
import dev.primacy.benchmarks.soak.Round;
import dev.primacy.benchmarks.soak.Soak;
import dev.primacy.benchmarks.soak.SoakPlan;
import dev.primacy.benchmarks.soak.UnreliableArchive;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command line of the {@link Soak}. */
@Command(
    name = "soak",
    mixinStandardHelpOptions = true,
    description = {
      "Does an operator's chores on a cluster with TLS, PgBouncer, an archive and a consumer of changes, and causes faults in the middle of them. In some rounds an application misbehaves, or the replay is slow. Needs root.",
      "Exit code 1: a check has failed. The logs then stay."
    })
final class SoakBench implements Callable<Integer> {
  @Mixin private final ClusterOptions options = new ClusterOptions();

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Chooses the layout, the policy and the rounds. Default: 1.")
  private long seed = 1;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "For how long new rounds begin. Default: 30.")
  private int minutes = 30;

  @Option(
      names = "--rounds",
      paramLabel = "ROUND",
      split = ",",
      description =
          "Runs only these rounds, such as switchover:crash:primary:300ms:8s or pause:stall:leader:0ms:5s:retries.")
  private List<String> rounds = List.of();

  @Option(
      names = "--plant",
      paramLabel = "DEFECT",
      split = ",",
      description = "Shows that the soak can fail: local_commits, archive_hole or needless_clone.")
  private List<PlantedDefect> defects = List.of();

  @Option(
      names = "--tool",
      paramLabel = "NAME",
      description = "The archive: plain or pgbackrest. Default: plain.")
  private UnreliableArchive.Tool tool = UnreliableArchive.Tool.PLAIN;

  @Option(
      names = "--batch-rows",
      paramLabel = "N",
      description = "Also runs a batch job that updates so many rows a second.")
  private int batchRows;

  @Option(names = "--page", paramLabel = "FILE", description = "The report. Default: soak.html.")
  private Path page = Path.of("soak.html");

  @Override
  public Integer call() throws IOException {
    OneClusterBench.requireAtMost("--minutes", minutes, 24 * 60);
    if (batchRows != 0) {
      OneClusterBench.requireAtMost("--batch-rows", batchRows, 100_000);
    }
    SoakPlan plan =
        new SoakPlan(
            seed,
            Duration.ofMinutes(minutes),
            rounds.stream().map(Round::parse).toList(),
            defects,
            tool,
            batchRows);
    if (!OwnNetwork.enter()) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          OwnNetwork.obstacle().orElse("this process may not create network namespaces"));
    }
    if (!Files.isDirectory(DurableFiles.parentOf(page.toAbsolutePath()))) {
      throw new CommandFailure(Exit.USAGE, "--page: the directory of " + page + " does not exist");
    }
    requireProgram("pgbouncer");
    requireProgram("dnsmasq", "dnsmasq-base");
    if (plan.maySlowDownReplay()) {
      requireProgram("strace");
    }
    if (tool == UnreliableArchive.Tool.PGBACKREST) {
      requireProgram("pgbackrest");
    }
    String machine = MachineInfo.here().toString();
    LocalClusterLayout.Spec spec = options.buildSpec(plan.countNodes(), true);
    return (new Soak(plan, spec, System.out).run(page, machine) ? Exit.DONE : Exit.FAILED).code();
  }

  private static void requireProgram(String name) {
    requireProgram(name, name);
  }

  private static void requireProgram(String name, String debianPackage) {
    if (ProgramRunner.find(name).isEmpty()) {
      throw new CommandFailure(
          Exit.CONFIGURATION, name + " is missing: apt-get install " + debianPackage);
    }
  }
}
