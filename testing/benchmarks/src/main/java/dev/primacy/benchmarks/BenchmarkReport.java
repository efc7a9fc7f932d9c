package dev.primacy.benchmarks;

import static dev.primacy.benchmarks.Series.median;

import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.benchmarks.patroni.PatroniProgram;
import dev.primacy.harness.Trial;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of one benchmark run, which it prints as tables in Markdown.
 *
 * @param floor write gaps after the same crash without managers; empty if they were not measured
 * @param failures the trials that gave no result
 */
record BenchmarkReport(
    Setup setup, List<Series> results, List<Duration> floor, List<String> failures) {

  /**
   * How the run was set up.
   *
   * @param command the command line of this run
   * @param postgres its name and version
   * @param isRehearsed whether managers and agents started with the results of a rehearsal
   * @param patroni the Patroni that was measured, if any
   */
  record Setup(
      String command,
      String postgres,
      Timeouts timeouts,
      boolean isRehearsed,
      Optional<PatroniProgram> patroni,
      MachineInfo machine) {}

  BenchmarkReport {
    results = Series.joinClusters(results);
  }

  String markdown() {
    return """
    # How long writes stop

    Each trial is the **first failover of a new cluster**. A real failover is nearly always the first since its processes started, and a JVM is slowest then.
    All times are seconds: the median, with the range in brackets.

    | fault | tool | trials | write gap | time to redundancy | rows acknowledged | rows lost |
    | --- | --- | --- | --- | --- | --- | --- |
    %s%s
    %s- The **write gap** (the write downtime) lasts from the last commit acknowledged before the fault to the first commit acknowledged after the fault.
    - The **time to redundancy** begins when the write gap ends. If a host has lost power, the benchmark switches it on again at that moment.
      The time to redundancy ends when both standbys stream, commits are synchronous, and all managers or members of etcd are back.%s

    The database is small. With large buffers or a replay backlog, any tool needs longer: see [lost seconds](performance.md#lost-seconds).

    ## How it was measured

    One machine runs three nodes, three managers and one writer, whose connection string names every node. One standby must confirm each commit.
    Primacy has %s, and %s has 32 MB of shared buffers. %s
    A crash kills only the postmaster. The leader of the managers or of etcd is on a standby's host, unless the fault says "with leader".

    %s%sThis command generated the page:

    `%s`

    Machine: %s.
    """
        .formatted(
            lines(results.stream().map(BenchmarkReport::row)),
            floorRow(),
            failures.isEmpty()
                ? ""
                : "**These trials failed, and are not in the table:** %s.\n\n"
                    .formatted(String.join("; ", failures)),
            results.stream().anyMatch(series -> series.scenario().outage().isPresent())
                ? "\n- An [outage of the network](benchmarks.md#outages-of-the-network) need not cause a failover. Its time to redundancy begins when the outage ends."
                : "",
            setup.timeouts().describe(),
            setup.postgres(),
            setup.isRehearsed()
                ? "Managers and agents have start-up caches, so they are faster than in production."
                : "Managers and agents have no start-up caches, as in production.",
            setup.patroni().map(BenchmarkReport::aboutPatroni).orElse(""),
            floor.isEmpty() ? "" : aboutFloor(),
            setup.command(),
            setup.machine());
  }

  private static String aboutPatroni(PatroniProgram patroni) {
    return """
    **%s** gets the same writer, faults, simulated hosts and [PostgreSQL settings](benchmarks.md#what-both-tools-get). Each host has a member of etcd in the place of a
    manager, and Patroni asks only the member on its own host. Patroni has these settings, and no watchdog:

    %s

    %s
    After a power loss, it waits until `ttl` has run out. %s
    Without `synchronous_mode_strict`, Patroni goes on writing if no standby is left; by default, Primacy does not.

    """
        .formatted(
            patroni,
            patroni.formatSettings(),
            patroni.timeouts() == Timeouts.LOWEST
                ? "The first three are the lowest that Patroni 4.1 allows. By default, `ttl` is 30 and a crashed primary is restarted in place."
                : "The first four are Patroni's defaults, so it restarts a crashed primary in place.",
            patroni.hasQuorumMode()
                ? "Under both tools, either standby can confirm a commit, and a new primary waits for one.\n"
                    + "With `synchronous_mode: true`, Patroni skips that wait. That can shorten its gaps, but leaves its first commits on one host."
                : "This Patroni has no quorum mode, so it names one standby.");
  }

  private static String aboutFloor() {
    return """
    **No tool** is the same crash on disks without limits, with nothing to detect or agree on. The benchmark itself detaches both
    standbys at once, promotes the one with more WAL and lets the other follow it.

    """;
  }

  private static String lines(Stream<String> lines) {
    return lines.map(line -> line + "\n").collect(Collectors.joining());
  }

  private static String row(Series series) {
    return "| %s | %s | %d | %s | %s | %d | %d |"
        .formatted(
            series.scenario(),
            series.tool(),
            series.trials().size(),
            spread(series.trials().stream().map(Trial.Result::figure)),
            spread(series.trials().stream().map(Trial.Result::healing)),
            series.acknowledged(),
            series.lost());
  }

  private String floorRow() {
    return floor.isEmpty()
        ? ""
        : "| crash | no tool | %d | %s | | | |\n".formatted(floor.size(), spread(floor.stream()));
  }

  static String spread(Stream<Duration> times) {
    List<Long> millis = times.map(Duration::toMillis).sorted().toList();
    return String.format(
        Locale.ROOT,
        "**%.1f** (%.1f to %.1f)",
        median(millis) / 1e3,
        millis.getFirst() / 1e3,
        millis.getLast() / 1e3);
  }
}
