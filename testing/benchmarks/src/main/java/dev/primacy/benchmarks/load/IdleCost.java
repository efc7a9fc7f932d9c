package dev.primacy.benchmarks.load;

import dev.primacy.benchmarks.fixtures.MemoryUsage;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** The memory and CPU time that a failover tool takes from a host while no client works. */
public final class IdleCost {

  /** Lets processes that have just started finish their start. */
  private static final Duration SETTLING = Duration.ofSeconds(8);

  /** A kind of process. A host runs at most one of each. */
  enum Kind {
    MANAGER("manager", ".*\\.cli\\.Main manager .*"),
    AGENT("agent", ".*\\.cli\\.Main agent .*"),
    ADAPTER("PgBouncer's adapter", ".*\\.cli\\.Main pooler .*"),
    PATRONI("Patroni", "\\S*python.*/patroni\\.yaml"),
    TRACKER("Python's resource tracker", ".*multiprocessing\\.resource_tracker.*"),
    ETCD("etcd", ".*/etcd\\.yaml");

    private final String title;
    private final String commandLine;

    Kind(String title, String commandLine) {
      this.title = title;
      this.commandLine = commandLine;
    }

    static Optional<Kind> find(String commandLine) {
      return Arrays.stream(values())
          .filter(kind -> commandLine.strip().matches(kind.commandLine))
          .findFirst();
    }
  }

  /** What one process has taken. */
  record Use(Kind kind, long residentMib, Duration cpuTime) {}

  private record Watched(Kind kind, ProcessHandle process, Duration timeBefore) {

    /** Returns nothing if the process has ended. */
    Optional<Use> readUse() {
      return process
          .info()
          .totalCpuDuration()
          .map(time ->
              new Use(kind, MemoryUsage.readResidentMib(process.pid()), time.minus(timeBefore)));
    }
  }

  private final List<Use> uses;
  private final Duration window;

  IdleCost(List<Use> uses, Duration window) {
    this.uses = List.copyOf(uses);
    this.window = window;
  }

  /** Watches the one cluster that this process runs, and sends it no request meanwhile. */
  public static IdleCost measure(Duration window) {
    rest(SETTLING);
    return measureNow(window);
  }

  /** The same for a cluster that has settled. */
  public static IdleCost measureNow(Duration window) {
    List<Watched> watched =
        ProcessHandle.current().descendants().flatMap(process -> watch(process).stream()).toList();
    rest(window);
    return new IdleCost(watched.stream().flatMap(each -> each.readUse().stream()).toList(), window);
  }

  private static Optional<Watched> watch(ProcessHandle process) {
    return Kind.find(readTitle(process))
        .flatMap(kind ->
            process.info().totalCpuDuration().map(time -> new Watched(kind, process, time)));
  }

  /** The JDK cuts a long command line short. */
  private static String readTitle(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/cmdline")).replace('\0', ' ');
    } catch (IOException e) {
      return ""; // it has ended
    }
  }

  public static void rest(Duration time) {
    Deadline end = Deadline.after(time);
    while (!end.hasPassed()) {
      LockSupport.parkNanos(end.remaining().toNanos());
    }
  }

  /** Returns a section in Markdown, with the mean of each kind of process, and their sum. */
  public String format(String tool) {
    List<String> rows = new ArrayList<>();
    long allMib = 0;
    double allPercent = 0;
    for (Kind kind : uses.stream().map(Use::kind).distinct().sorted().toList()) {
      List<Use> some = uses.stream().filter(use -> use.kind() == kind).toList();
      long mib = Math.round(some.stream().mapToLong(Use::residentMib).average().orElseThrow());
      double millis =
          some.stream().mapToLong(use -> use.cpuTime().toMillis()).average().orElseThrow();
      double percent = Math.round(1000 * millis / window.toMillis()) / 10.0;
      rows.add(formatRow(kind.title, Integer.toString(some.size()), mib, percent));
      allMib += mib;
      allPercent += percent;
    }
    rows.add(formatRow("a host with one of each", "", allMib, allPercent));
    return """

    ## At rest, %s

    Measured for %d s, without clients. PostgreSQL and PgBouncer are not counted.
    Memory that processes share is counted for each.

    | process | mean of | resident MiB | %% of one core |
    | --- | --- | --- | --- |
    %s\
    """
        .formatted(tool, window.toSeconds(), String.join("", rows));
  }

  private static String formatRow(String title, String count, long mib, double percent) {
    return String.format(Locale.ROOT, "| %s | %s | %d | %.1f |\n", title, count, mib, percent);
  }
}
