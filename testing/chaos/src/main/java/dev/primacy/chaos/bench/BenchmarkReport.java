package dev.primacy.chaos.bench;

import dev.primacy.chaos.FaultScenario;
import dev.primacy.chaos.MemoryUsage;
import dev.primacy.chaos.Trial;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of one benchmark run, which it prints as tables in Markdown.
 *
 * @param command the command line of this run
 * @param isRehearsed whether managers and agents started with the results of a rehearsal
 * @param floor write gaps after the same crash without managers; empty if they were not measured
 */
public record BenchmarkReport(
    String command,
    boolean isRehearsed,
    SortedMap<FaultScenario, List<Trial.Result>> results,
    List<Duration> floor,
    MemoryUsage memory,
    MachineInfo machine) {

  public String markdown() {
    return """
    # How long writes stop

    The write gap is the time between the last commit acknowledged before a fault and the first one after it. One writer
    commits row after row, over a connection string that names every node. After the faults, the benchmark looks for every
    acknowledged row; the last column counts the missing ones. "New leader" is the time until another manager leads.

    Each scenario runs on a new cluster: three nodes and three managers on one machine. One standby must confirm each commit.
    Before the next fault, the benchmark waits until the restarted processes have warmed up, at most 5 s.

    The physical floor is the same crash without a failover manager. The benchmark kills the postmaster itself, detaches both
    standbys at once, promotes the one with more WAL and lets the other follow it. No failover manager can be faster.

    %s

    This command generated the page:

    `%s`

    | scenario | measured | trials | min ms | median ms | max ms | acknowledged | lost |
    | --- | --- | --- | --- | --- | --- | --- | --- |
    %s%s
    | scenario | median time of each phase, in ms after the suspicion or the operator's request |
    | --- | --- |
    %s
    Resident memory: a manager at most %d MiB, an agent at most %d MiB.
    Machine: %s.
    """
        .formatted(
            isRehearsed
                ? "Managers and agents start with the JVM cache that `primacy rehearse`"
                    + " makes, as they should in production."
                : "Managers and agents start without the JVM cache that `primacy"
                    + " rehearse` makes, so they are slower than in production.",
            command,
            lines(results.entrySet().stream().map(e -> row(e.getKey(), e.getValue()))),
            floorRow(),
            lines(
                results.entrySet().stream()
                    .filter(e -> !e.getValue().getFirst().phases().isEmpty())
                    .map(e -> "| %s | %s |".formatted(e.getKey(), phases(e.getValue())))),
            memory.managers(),
            memory.agents(),
            machine);
  }

  private static String lines(Stream<String> lines) {
    return lines.map(line -> line + "\n").collect(Collectors.joining());
  }

  private static String row(FaultScenario scenario, List<Trial.Result> trials) {
    return "| %s | %s | %s | %d | %d |"
        .formatted(
            scenario,
            scenario.measured(),
            spread(figures(trials)),
            trials.getLast().acknowledged(),
            trials.stream().mapToInt(Trial.Result::lost).sum());
  }

  private static List<Long> figures(List<Trial.Result> trials) {
    return trials.stream().map(trial -> trial.figure().toMillis()).toList();
  }

  private String floorRow() {
    List<Long> gaps = floor.stream().map(Duration::toMillis).toList();
    if (gaps.isEmpty()) {
      return "";
    }
    return "| physical floor of a crash | write gap | %s | | |%n".formatted(spread(gaps))
        + Optional.ofNullable(results.get(FaultScenario.CRASH))
            .map(crash -> (double) median(figures(crash)) / median(gaps))
            .map(times ->
                String.format(
                    Locale.ROOT,
                    "%nA crash with Primacy takes %.1f times as long as this floor.%n",
                    times))
            .orElse("");
  }

  private static String spread(List<Long> figures) {
    List<Long> sorted = figures.stream().sorted().toList();
    return "%d | %d | %d | %d"
        .formatted(sorted.size(), sorted.getFirst(), median(sorted), sorted.getLast());
  }

  private static String phases(List<Trial.Result> trials) {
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

  /** Returns the lower of the two middle values if their number is even. */
  static long median(Collection<Long> figures) {
    return figures.stream().sorted().skip((figures.size() - 1) / 2).findFirst().orElse(0L);
  }
}
