package dev.primacy.benchmarks;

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
 * @param memoryMib the highest resident memory of a manager so far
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
   * CPU time while idle, in percent of one core. The busiest manager is the first.
   *
   * @param pace the speed of the simulation, in percent; below 100, agents report too seldom
   */
  record Load(List<Long> managers, long bench, long pace) {}

  /** The result of freezing a third of the primaries, the real one among them. */
  record Stall(int primaries, Duration realGap, Duration untilAll) {}

  private static final long FULL_PACE = 95;
  private static final String NONE = "–";

  boolean holds() {
    return problem.isEmpty();
  }

  /** Returns a Markdown table, and what it means. */
  static List<String> table(List<FleetFigures> all, boolean tls) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "| clusters | managers' CPU | bench's CPU | pace | memory | real gap, crash | primaries frozen"
            + " | real gap, freeze | until all write | needless failovers |");
    lines.add("| --- ".repeat(10) + "|");
    all.forEach(figures -> lines.add(figures.row()));
    lines.add("");
    lines.add((tls ? "With" : "Without") + " TLS. Memory is the peak of the largest manager.");
    lines.add(
        "CPU is in percent of one core, and pace is the simulation's speed, both while idle.");
    all.forEach(figures -> lines.add(figures.verdict(all.getFirst())));
    return lines;
  }

  private String row() {
    return String.join(
            " | ",
            "| " + reached,
            load.managers().stream().map(p -> p + "%").collect(Collectors.joining(", ")),
            load.bench() + "%",
            load.pace() + "%",
            memoryMib + " MiB",
            crashGap.map(FleetFigures::seconds).orElse(NONE),
            stall.map(s -> String.valueOf(s.primaries())).orElse(NONE),
            stall.map(s -> seconds(s.realGap())).orElse(NONE),
            stall.map(s -> seconds(s.untilAll())).orElse(NONE),
            String.valueOf(needlessFailovers))
        + " |";
  }

  private String verdict(FleetFigures smallest) {
    String verdict = "size " + size + problem.map(why -> " does not hold: " + why).orElse(" holds");
    if (isMoreThanTwice(crashGap, smallest.crashGap)
        || isMoreThanTwice(stall.map(Stall::realGap), smallest.stall.map(Stall::realGap))) {
      verdict += "; a write gap is more than twice that of size " + smallest.size;
    }
    return load.pace() < FULL_PACE
        ? verdict + "; this machine could not simulate the full load"
        : verdict;
  }

  private static boolean isMoreThanTwice(Optional<Duration> gap, Optional<Duration> base) {
    return gap.isPresent()
        && base.isPresent()
        && gap.get().compareTo(base.get().multipliedBy(2)) > 0;
  }

  static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.2f s", time.toMillis() / 1000.0);
  }
}
