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

  public static MemoryUsage of(ChaosCluster cluster) {
    return of(cluster, "VmRSS:");
  }

  /** Returns the most that the running processes have ever needed. */
  public static MemoryUsage peakOf(ChaosCluster cluster) {
    return of(cluster, "VmHWM:");
  }

  private static MemoryUsage of(ChaosCluster cluster, String field) {
    return new MemoryUsage(
        largest(cluster.managerPids(), field), largest(cluster.agentPids(), field));
  }

  private static long largest(List<Long> pids, String field) {
    return pids.stream().mapToLong(pid -> resident(pid, field)).max().orElse(0);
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
