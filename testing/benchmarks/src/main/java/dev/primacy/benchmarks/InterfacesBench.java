package dev.primacy.benchmarks;

import dev.primacy.benchmarks.fixtures.CpuQuota;
import dev.primacy.benchmarks.interfaces.CommandTimes;
import dev.primacy.benchmarks.interfaces.PageTimes;
import dev.primacy.benchmarks.interfaces.SubscriberTimes;
import dev.primacy.benchmarks.interfaces.Timings;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.Policy;
import dev.primacy.core.units.Units;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.os.DurableFiles;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Times commands, pages and topology streams on one cluster with TLS. */
@Command(
    name = "interfaces",
    mixinStandardHelpOptions = true,
    description = {
      "Times commands, HTTP pages and topology streams on one cluster with TLS.",
      "Exit code 1: a call failed, a subscriber was not served, or one lost its stream without need."
    })
final class InterfacesBench extends OneClusterBench {

  /** A group of interfaces. */
  enum Part {
    COMMANDS,
    PAGES,
    STREAMS
  }

  private static final int USUAL_NODES = 3;
  // All nodes share this machine, and each probes all others.
  private static final int MAX_NODES = 9;
  private static final int USUAL_DATABASES = 3;
  private static final int USUAL_ROLES = 200;
  private static final int USUAL_REQUESTS = 20;
  // More would take minutes with nine nodes.
  private static final int SWITCHOVERS = 2;

  @Option(
      names = "--size",
      paramLabel = "N",
      description =
          "Multiplies the 3 nodes (up to 9), 3 databases, 200 roles and 20 past requests. Default: 1.")
  private int size = 1;

  @Option(
      names = "--part",
      split = ",",
      paramLabel = "NAME",
      description = "What to time: ${COMPLETION-CANDIDATES}. Default: all.")
  private List<Part> parts = List.of(Part.values());

  @Option(
      names = "--runs",
      paramLabel = "N",
      description = "The calls of each command or page that only reads. Default: 5.")
  private int runs = 5;

  @Option(names = "--subscribers", paramLabel = "N", description = "Default: 1000.")
  private int subscribers = 1000;

  @Option(
      names = "--percent",
      paramLabel = "N",
      description =
          "Limit each manager to this part of one core while the subscribers start. Needs root.")
  private @Nullable Integer percent;

  @Override
  void checkOptions() {
    requireAtMost("--size", size, 10);
    requireAtMost("--runs", runs, 100);
    requireAtMost("--subscribers", subscribers, 10_000);
    if (percent != null) {
      requireAtMost("--percent", percent, 100);
      CpuQuota.create("trial", percent).close();
    }
  }

  @Override
  int countNodes() {
    return Math.min(MAX_NODES, USUAL_NODES * size);
  }

  @Override
  boolean needsTls() {
    return true;
  }

  @Override
  Map<String, String> buildSettings(ChaosCluster cluster) {
    return Map.of(
        ConfigurationKeys.FAILOVER_DELAY.name(),
        Units.formatTime(Policy.Times.DEFAULT.failoverDelay()));
  }

  @Override
  boolean measure(ClusterUnderTest testbed) throws IOException, SQLException {
    ChaosCluster cluster = testbed.cluster();
    fill(testbed);
    Path caches = Files.createTempDirectory("primacy-bench-caches-");
    try {
      CommandTimes commands = new CommandTimes(cluster, caches);
      Timings timings = new Timings(out);
      if (parts.contains(Part.COMMANDS)) {
        commands.measure(timings, runs);
      }
      if (parts.contains(Part.PAGES)) {
        PageTimes.measure(testbed, timings, runs);
      }
      if (parts.contains(Part.STREAMS)) {
        measureStreams(testbed, commands, timings);
      }
      return timings.hasPassed();
    } finally {
      DurableFiles.deleteTree(caches);
    }
  }

  private void fill(ClusterUnderTest testbed) {
    ChaosCluster cluster = testbed.cluster();
    var primary = cluster.server(cluster.findPrimary());
    primary.executeSql(
        IntStream.range(0, USUAL_ROLES * size)
            .mapToObj("create role user%d login"::formatted)
            .collect(Collectors.joining("; ", "begin; ", "; commit")));
    for (int i = 0; i < USUAL_DATABASES * size; i++) {
      primary.executeSql("create database shop%d strategy file_copy".formatted(i));
    }
    for (int i = 0; i < USUAL_REQUESTS * size; i++) {
      var _ = cluster.resumeFailovers(); // the history lists each request
    }
    for (int i = 0; i < SWITCHOVERS; i++) {
      long epoch = awaitHealthy(cluster);
      cluster.startSwitchover(testbed.standby(_ -> true));
      cluster.await("a switchover", TIMEOUT, status -> status.getClusters(0).getEpoch() > epoch);
    }
    awaitHealthy(cluster);
  }

  private void measureStreams(ClusterUnderTest testbed, CommandTimes commands, Timings timings)
      throws IOException, SQLException {
    ChaosCluster cluster = testbed.cluster();
    PrivateCa.open(cluster.plan().tlsDirectory())
        .issue(new CertificateHolder(CertificateRole.CLIENT, "crowd"), List.of(), 1);
    try (SubscriberTimes crowd = new SubscriberTimes(testbed, timings)) {
      List<CpuQuota> quotas = percent == null ? List.of() : limitManagers(cluster, percent);
      try {
        if (!crowd.measureStart(subscribers, commands)) {
          return;
        }
      } finally {
        quotas.forEach(CpuQuota::close);
      }
      crowd.measureCrash();
      crowd.measureLostManager();
    }
  }

  private static List<CpuQuota> limitManagers(ChaosCluster cluster, int percent) {
    return cluster.managerPids().stream()
        .map(pid -> {
          CpuQuota quota = CpuQuota.create(pid.toString(), percent);
          Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(quota::close));
          quota.add(pid);
          return quota;
        })
        .toList();
  }
}
