package dev.primacy.chaos.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What the benchmark has measured for one number of clusters. A step that did not end has no
 * figure.
 *
 * @param reached how many clusters ran; less than {@code size} if the managers could take no more
 * @param memoryMib the highest resident memory of a manager after any step
 * @param crashGap the real cluster's median write gap when only its primary crashes
 * @param problem why the size does not hold
 */
record FleetFigures(
    int size,
    int reached,
    Load load,
    long memoryMib,
    Optional<Duration> crashGap,
    Optional<Stall> stall,
    long needlessFailovers,
    Optional<String> problem) {

  /**
   * Processor time at rest, in percent of one core. The busiest manager is the first.
   *
   * @param pace the speed of the simulation, in percent; below 100, agents report too seldom
   */
  record Load(List<Long> managers, long bench, long pace) {}

  /** The result of freezing a third of the primaries, the real one among them. */
  record Stall(int primaries, Duration realGap, Duration untilAll) {}

  private static final String NONE = "–";

  boolean holds() {
    return problem.isEmpty();
  }

  /** Returns a Markdown table, and what it means. */
  static List<String> table(List<FleetFigures> all) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "| clusters | managers' CPU | bench's CPU | memory | real gap, crash | primaries frozen"
            + " | real gap, freeze | until all write | needless failovers |");
    lines.add("| --- ".repeat(9) + "|");
    all.forEach(figures -> lines.add(figures.row()));
    lines.add("");
    lines.add("CPU is in percent of one core, at rest. Memory is that of the largest manager.");
    all.forEach(figures -> lines.add(figures.verdict()));
    return lines;
  }

  private String row() {
    return String.join(
            " | ",
            "| " + reached,
            load.managers().stream().map(p -> p + "%").collect(Collectors.joining(", ")),
            load.bench() + "%",
            memoryMib + " MiB",
            crashGap.map(FleetFigures::seconds).orElse(NONE),
            stall.map(s -> String.valueOf(s.primaries())).orElse(NONE),
            stall.map(s -> seconds(s.realGap())).orElse(NONE),
            stall.map(s -> seconds(s.untilAll())).orElse(NONE),
            String.valueOf(needlessFailovers))
        + " |";
  }

  private String verdict() {
    return "size "
        + size
        + problem.map(why -> " does not hold: " + why).orElse(" holds")
        + (load.pace() < 100
            ? "; at rest, the simulation ran at " + load.pace() + "% of its speed"
            : "");
  }

  static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.2f s", time.toMillis() / 1000.0);
  }
}
