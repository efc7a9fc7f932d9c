package dev.primacy.benchmarks.soak;

import dev.primacy.benchmarks.fixtures.MemoryUsage;
import java.io.File;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * What the processes and nodes use after each round. Each figure is that of the largest of its
 * kind.
 */
final class ResourceUse {
  private static final int FEWEST_SAMPLES = 6;

  /**
   * The samples of one figure.
   *
   * @param allowance by how much it may rise, for example while a JVM warms up
   */
  record Gauge(String name, long allowance, List<Long> samples) {
    /** Whether the whole last third lies above the whole first third. A single peak is no leak. */
    boolean hasGrown() {
      int third = samples.size() / 3;
      return Collections.min(samples.reversed().subList(0, third))
          > Collections.max(samples.subList(0, third)) + allowance;
    }
  }

  private final Map<String, Gauge> gauges = new LinkedHashMap<>();

  void sample(SoakCluster site) {
    sampleProcesses("manager", site.cluster.managerPids());
    sampleProcesses("agent", site.cluster.agentPids());
    sampleProcesses("adapter", List.of(site.pooler.adapterPid()));
    add(
        "manager: files",
        10,
        site.layout.managers(),
        manager -> countFiles(manager.dataDir().toFile()));
    add(
        "node: files",
        20,
        site.layout.nodes(),
        node ->
            countFiles(node.stateDir().toFile())
                + countFiles(node.directory().resolve("disk").toFile())
                + countFiles(node.directory().resolve("wal-disk").toFile()));
    add(
        "node: WAL in MiB",
        80,
        site.executeOnAll("select sum(size)::bigint >> 20 from pg_ls_waldir()"),
        Long::parseLong);
    add(
        "node: slots",
        0,
        site.executeOnAll("select count(*) from pg_replication_slots"),
        Long::parseLong);
  }

  private void sampleProcesses(String kind, List<Long> pids) {
    add(kind + ": memory in MiB", 48, pids, MemoryUsage::readResidentMib);
    add(kind + ": threads", 10, pids, pid -> list(new File("/proc/" + pid + "/task")).size());
    add(kind + ": descriptors", 10, pids, pid -> list(new File("/proc/" + pid + "/fd")).size());
  }

  private <T> void add(String name, long allowance, List<T> all, ToLongFunction<T> figure) {
    gauges
        .computeIfAbsent(name, _ -> new Gauge(name, allowance, new ArrayList<>()))
        .samples()
        .add(all.stream().mapToLong(figure).max().orElse(0));
  }

  /**
   * Leaves out numbered files: tables, WAL, a history file for each timeline, and a Raft segment
   * for each term.
   */
  private static long countFiles(File file) {
    return file.isDirectory()
        ? list(file).stream().mapToLong(ResourceUse::countFiles).sum()
        : file.getName().matches("(log_)?\\d.*") ? 0 : 1;
  }

  private static List<File> list(File directory) {
    File[] files = directory.listFiles();
    return files == null ? List.of() : List.of(files);
  }

  List<Gauge> listGauges() {
    return List.copyOf(gauges.values());
  }

  boolean hasEnoughSamples() {
    return listGauges().stream().anyMatch(gauge -> gauge.samples().size() >= FEWEST_SAMPLES);
  }

  void requireNoGrowth() {
    List<String> grown =
        listGauges().stream()
            .filter(Gauge::hasGrown)
            .map(gauge -> gauge.name() + " " + gauge.samples())
            .toList();
    Check.NO_GROWTH.require(grown.isEmpty(), String.join("; ", grown));
  }
}
