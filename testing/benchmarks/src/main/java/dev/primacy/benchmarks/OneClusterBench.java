package dev.primacy.benchmarks;

import static java.util.stream.Collectors.joining;

import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A measurement that runs on one new cluster. */
abstract class OneClusterBench implements Callable<Integer> {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final Duration LONGEST_COMMAND = Duration.ofMinutes(15);

  @Mixin private final ClusterOptions options = new ClusterOptions();

  final PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);

  /** Refuses wrong options, before anything is started. */
  abstract void checkOptions();

  int countNodes() {
    return 3;
  }

  boolean needsTls() {
    return false;
  }

  /** Whether each host needs a network namespace. */
  boolean needsNetworks() {
    return false;
  }

  /** Changes the files of the cluster before it starts. */
  void editFiles(ChaosCluster cluster) throws IOException {}

  /** Returns further keys of the cluster's configuration. */
  Map<String, String> buildSettings(ChaosCluster cluster) {
    return Map.of();
  }

  /** Prints the figures, and returns whether the cluster did all that it must. */
  abstract boolean measure(ClusterUnderTest testbed) throws IOException, SQLException;

  @Override
  public Integer call() throws IOException, SQLException {
    checkOptions();
    LocalClusterLayout.Spec spec = options.buildSpec(countNodes(), needsTls());
    ClusterUnderTest testbed = ClusterUnderTest.prepare(spec, needsNetworks());
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(testbed::close));
    out.println(MachineInfo.here());
    ChaosCluster cluster = testbed.cluster();
    editFiles(cluster);
    cluster.start(
        buildSettings(cluster),
        () -> cluster.awaitSteady(Duration.ofMinutes(countNodes()), out::println),
        out::println);
    boolean isGood = measure(testbed);
    testbed.close();
    if (isGood) {
      cluster.removeFiles(); // otherwise the logs are needed
    }
    return isGood ? Exit.DONE.code() : Exit.FAILED.code();
  }

  static void requireAtMost(String option, int value, int most) {
    if (value < 1 || value > most) {
      throw new CommandFailure(Exit.USAGE, option + " takes a number from 1 to " + most);
    }
  }

  /** Waits until all managers and nodes are healthy, and returns the epoch. */
  static long awaitHealthy(ChaosCluster cluster) {
    cluster.awaitManagers(TIMEOUT);
    return cluster.awaitSteady(TIMEOUT, _ -> {}).getEpoch();
  }

  /** Returns the value that so many percent do not exceed. */
  static long percentile(List<Long> values, int percent) {
    return values.stream().sorted().toList().get(Math.ceilDiv(values.size() * percent, 100) - 1);
  }

  /** Runs one command as an operator does, once. Returns whether it succeeded. */
  final boolean run(ChaosCluster cluster, String... words) {
    List<String> command = new ArrayList<>(List.of(System.getProperty("primacy.launcher")));
    command.addAll(List.of(words));
    command.add("--managers");
    command.add(
        cluster.plan().managerAddresses().stream().map(Address::toString).collect(joining(",")));
    long began = System.nanoTime();
    ProgramRunner.Ended ended = ProgramRunner.run(command, "", LONGEST_COMMAND);
    out.printf(
        Locale.ROOT,
        "%5.1f s  primacy %s: %s%n",
        (System.nanoTime() - began) / 1e9,
        String.join(" ", words),
        ended.succeeded()
            ? ended.lastLine()
            : "FAILED\n" + ended.output().indent(9).stripTrailing());
    return ended.succeeded();
  }
}
