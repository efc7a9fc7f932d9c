package dev.primacy.benchmarks;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The machine that the benchmark ran on. Its figures mean nothing without this.
 *
 * @param load average load of the last minute before the start; it shows whether other work
 *     interfered
 */
public record MachineInfo(
    String processor, int processors, long memoryMib, String system, double load) {

  private static final long KIB_PER_MIB = 1024;

  public static MachineInfo here() {
    return new MachineInfo(
        value(Path.of("/proc/cpuinfo"), "model name"),
        Runtime.getRuntime().availableProcessors(),
        number(value(Path.of("/proc/meminfo"), "MemTotal")) / KIB_PER_MIB,
        System.getProperty("os.name", "") + " " + System.getProperty("os.version", ""),
        ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
  }

  private static String value(Path file, String key) {
    try (Stream<String> lines = Files.lines(file)) {
      return lines
          .filter(line -> line.startsWith(key))
          .map(line -> line.substring(line.indexOf(':') + 1).strip())
          .findFirst()
          .orElse("unknown");
    } catch (IOException e) {
      return "unknown";
    }
  }

  private static long number(String text) {
    String digits = text.replaceAll("[^0-9]", "");
    return digits.isEmpty() ? 0 : Long.parseLong(digits);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%d x %s, %d MiB, %s, Java %s, load %.1f before the start",
        processors,
        processor,
        memoryMib,
        system,
        Runtime.version(),
        load);
  }
}
