package dev.primacy.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Resident memory of the cluster's processes in MiB, as counted by the kernel.
 *
 * @param managers memory of the largest manager
 * @param agents memory of the largest agent
 */
public record MemoryUsage(long managers, long agents) {

  private static final long KIB_PER_MIB = 1024;

  public static final MemoryUsage NONE = new MemoryUsage(0, 0);

  /** Returns the larger value of each kind. */
  public MemoryUsage orMore(MemoryUsage other) {
    return new MemoryUsage(Math.max(managers, other.managers), Math.max(agents, other.agents));
  }

  /** Returns the most that the running processes have ever needed. */
  public static MemoryUsage peakOf(ChaosCluster cluster) {
    return new MemoryUsage(largestPeak(cluster.managerPids()), largestPeak(cluster.agentPids()));
  }

  private static long largestPeak(List<Long> pids) {
    return pids.stream().mapToLong(pid -> resident(pid, "VmHWM:")).max().orElse(0);
  }

  public static long readResidentMib(long pid) {
    return resident(pid, "VmRSS:");
  }

  private static long resident(long pid, String field) {
    try (Stream<String> lines = Files.lines(Path.of("/proc/" + pid + "/status"))) {
      return lines
              .filter(line -> line.startsWith(field))
              .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
              .findFirst()
              .orElse(0)
          / KIB_PER_MIB;
    } catch (IOException e) {
      return 0; // the process has ended
    }
  }
}
