package dev.primacy.chaos.bench;

import static dev.primacy.chaos.bench.Series.median;

import dev.primacy.chaos.FaultScenario;
import dev.primacy.chaos.MemoryUsage;
import dev.primacy.chaos.Trial;
import dev.primacy.chaos.bench.Series.Load;
import dev.primacy.chaos.bench.Series.Tool;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of one benchmark run, which it prints as tables in Markdown.
 *
 * @param floor write gaps after the same crash without managers; empty if they were not measured
 */
record BenchmarkReport(
    Setup setup, List<Series> results, List<Duration> floor, MemoryUsage memory) {

  /**
   * How the run was set up.
   *
   * @param command the command line of this run
   * @param isRehearsed whether managers and agents started with the results of a rehearsal
   * @param patroni the Patroni that was measured, if any
   * @param busy the database of the busy series, if there were any
   * @param chart the path of the chart, as seen from the report
   */
  record Setup(
      String command,
      boolean isRehearsed,
      Optional<PatroniProgram> patroni,
      Optional<BusyDatabase> busy,
      Optional<String> chart,
      MachineInfo machine) {}

  /** pgbench's scale, and the size that the database had with it. */
  record BusyDatabase(int scale, String size) {}

  BenchmarkReport {
    results = Series.joinClusters(results);
  }

  String markdown() {
    return """
    # How long writes stop

    The write gap is the time between the last commit acknowledged before a fault and the first one after it. One writer
    commits row after row, over a connection string that names every node. After each fault, the benchmark looks for every
    acknowledged row; the last column counts the missing ones. "New leader" is the time until another manager leads.

    %s| load | scenario | tool | measured | trials | min ms | median ms | max ms | acknowledged | lost |
    | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
    %s%s
    | load | scenario | Primacy's median time of each phase, in ms after the suspicion or the order to stop the primary |
    | --- | --- | --- |
    %s
    ## The first failover, and the time to full redundancy

    The *first gap* is the write gap of the first change of primary in a new cluster, whose processes have never made one.
    *Redundancy* is the time until both standbys stream, the tool has its synchronous standbys, and all managers or members of etcd are back.
    It counts from the end of the write gap, which is also when a lost host gets its power back.

    | load | scenario | tool | measured | trials | min ms | median ms | max ms |
    | --- | --- | --- | --- | --- | --- | --- | --- |
    %s
    ## How it was measured

    One machine runs three nodes, three managers and the clients. One standby must confirm each commit. Primacy has its
    default times, and PostgreSQL has 32 MB of shared buffers. %s

    At rest, the benchmark waits before each fault until the restarted processes have warmed up, at most 5 s. The trials
    then wait for different parts of a second, so that the faults do not keep step with a tool's timers.
    A JVM's first failovers are its slowest. The busy trials follow those at rest in the same cluster, so its JVMs are warmer then.

    %s%s%sThis command generated the page:

    `%s`

    Resident memory: a manager at most %d MiB, an agent at most %d MiB.
    Machine: %s.
    """
        .formatted(
            setup
                .chart()
                .map("![The median write gaps of the table below](%s)\n\n"::formatted)
                .orElse(""),
            lines(results.stream().map(BenchmarkReport::row)),
            floorRow(),
            lines(
                results.stream()
                    .filter(s -> !s.trials().getFirst().phases().isEmpty())
                    .map(s -> "| %s | %s | %s |".formatted(s.load(), s.scenario(), phases(s)))),
            formatRows("first gap", s -> s.firsts().stream().map(Trial.Result::figure))
                + formatRows("redundancy", s -> s.trials().stream().map(Trial.Result::healing)),
            setup.isRehearsed()
                ? "Managers and agents start with the JVM cache that\n`primacy rehearse`"
                    + " makes, as they should in production."
                : "Managers and agents start without the JVM cache that\n`primacy"
                    + " rehearse` makes, so they are slower than in production.",
            setup.busy().map(this::aboutLoad).orElse(""),
            setup.patroni().map(BenchmarkReport::aboutPatroni).orElse(""),
            floor.isEmpty() ? "" : aboutFloor(),
            setup.command(),
            memory.managers(),
            memory.agents(),
            setup.machine());
  }

  private String aboutLoad(BusyDatabase database) {
    return """
    **Busy** means that pgbench runs beside the writer, with %d clients and no limit on their rate, at scale %d (%s).
    It runs from at least %d s before each fault until the writer commits again, and is restarted whenever it loses its server.
    So little is left to write or to replay at a fault. A server with large buffers or a replay backlog needs longer, with any tool.
    Its median rate before the faults, in transactions per second: %s.

    """
        .formatted(
            Pgbench.CLIENTS,
            database.scale(),
            database.size(),
            Pgbench.SECONDS_BEFORE_FAULT,
            Stream.of(Tool.values())
                .filter(tool -> !rates(tool).isEmpty())
                .map(tool -> median(rates(tool)) + " under " + tool)
                .collect(Collectors.joining(", ")));
  }

  private List<Long> rates(Tool tool) {
    return results.stream().filter(s -> s.tool() == tool).flatMap(s -> s.rates().stream()).toList();
  }

  private static String aboutPatroni(PatroniProgram patroni) {
    return """
    **%s** gets the same writer, faults and simulated hosts. Each host has a member of etcd in the place of a
    manager, and Patroni asks only that one. In these faults, neither etcd's leader nor the managers' is on the primary's host.
    Patroni is set for speed, without a watchdog:

    %s

    The first three are the lowest that Patroni 4.1 allows. After a power loss, it waits until `ttl` has run out.
    By default, `ttl` is 30 and a crashed primary is restarted in place. %s
    Without `synchronous_mode_strict`, Patroni goes on writing if no standby is left; Primacy does not.

    """
        .formatted(
            patroni,
            patroni.formatSettings(),
            patroni.hasQuorumMode()
                ? "Under both tools, either standby can confirm a commit."
                : "This Patroni has no quorum mode, so it names one standby.");
  }

  private static String aboutFloor() {
    return """
    **The physical floor** is the same crash without a failover manager. The benchmark kills the postmaster itself, detaches both
    standbys at once, promotes the one with more WAL and lets the other follow it. No failover manager can be faster.

    """;
  }

  private static String lines(Stream<String> lines) {
    return lines.map(line -> line + "\n").collect(Collectors.joining());
  }

  private static String row(Series series) {
    return "| %s | %s | %s | %s | %s | %d | %d |"
        .formatted(
            series.load(),
            series.scenario(),
            series.tool(),
            series.scenario().measured(),
            spread(series.millis()),
            series.acknowledged(),
            series.lost());
  }

  /** Returns a row for each series that has such times. */
  private String formatRows(String measured, Function<Series, Stream<Duration>> times) {
    return lines(
        results.stream()
            .filter(s -> times.apply(s).findAny().isPresent())
            .map(s ->
                "| %s | %s | %s | %s | %s |"
                    .formatted(
                        s.load(),
                        s.scenario(),
                        s.tool(),
                        measured,
                        spread(times.apply(s).map(Duration::toMillis).toList()))));
  }

  private String floorRow() {
    List<Long> gaps = floor.stream().map(Duration::toMillis).toList();
    if (gaps.isEmpty()) {
      return "";
    }
    return "| at rest | physical floor of a crash | none | write gap | %s | | |\n"
            .formatted(spread(gaps))
        + results.stream()
            .filter(s -> s.scenario() == FaultScenario.CRASH)
            .filter(s -> s.load() == Load.AT_REST && s.tool() == Tool.PRIMACY)
            .findFirst()
            .map(crash -> (double) median(crash.millis()) / median(gaps))
            .map(times ->
                String.format(
                    Locale.ROOT,
                    "%nAt rest, a crash with Primacy takes %.1f times as long as this floor.%n",
                    times))
            .orElse("");
  }

  private static String spread(List<Long> figures) {
    List<Long> sorted = figures.stream().sorted().toList();
    return "%d | %d | %d | %d"
        .formatted(sorted.size(), sorted.getFirst(), median(sorted), sorted.getLast());
  }

  private static String phases(Series series) {
    List<Trial.Result> trials = series.trials();
    return trials.getFirst().phases().keySet().stream()
        .map(phase ->
            "%s %d".formatted(phase.toLowerCase(Locale.ROOT).replace('_', ' '), at(phase, trials)))
        .collect(Collectors.joining(", "));
  }

  private static long at(String phase, List<Trial.Result> trials) {
    return median(
        trials.stream()
            .flatMap(trial -> trial.phases().entrySet().stream())
            .filter(entry -> entry.getKey().equals(phase))
            .map(Map.Entry::getValue)
            .toList());
  }
}
