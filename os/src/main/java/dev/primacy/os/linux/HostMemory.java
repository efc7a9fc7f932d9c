package dev.primacy.os.linux;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Reads how much memory the host has. All sizes are in bytes. */
public final class HostMemory {

  /** A shell script that runs its arguments as the first victim of the OOM killer. */
  public static final String RUN_AS_OOM_VICTIM =
      "unset PG_OOM_ADJUST_FILE; echo 1000 2>/dev/null >/proc/self/oom_score_adj; exec \"$@\"";

  private HostMemory() {}

  public static long readTotal() throws IOException {
    return find("MemTotal").orElse(0L);
  }

  /** Returns the memory that is free or only a cache, up to the limit of this process's cgroup. */
  public static long readAvailable() throws IOException {
    // Only the JDK's total knows the limit of a cgroup. Its free memory would leave out the cache.
    long total =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
    return Math.min(total, find("MemAvailable").orElse(total));
  }

  /** Returns the size of all huge pages, including those that the kernel may add on demand. */
  public static long readHugePages() throws IOException {
    return find("Hugetlb").orElse(0L)
        + Sysctl.HOST.readOvercommitHugePages() * find("Hugepagesize").orElse(0L);
  }

  private static Optional<Long> find(String name) throws IOException {
    return Files.readAllLines(Path.of("/proc/meminfo")).stream()
        .filter(line -> line.startsWith(name + ":"))
        .map(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
        .findFirst();
  }
}
