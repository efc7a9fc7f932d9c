package dev.primacy.benchmarks.load;

import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * All trials of one scenario with one tool.
 *
 * @param trials ordered by their lost seconds; those that have not recovered come last
 */
record LoadSeries(List<LoadResult> trials) {

  LoadSeries {
    trials =
        trials.stream()
            .sorted(
                Comparator.comparing((LoadResult each) -> !each.hasRecovered())
                    .thenComparingDouble(LoadResult::computeLostSeconds))
            .toList();
  }

  /** Groups results by scenario and then by tool, each in the order of its first result. */
  static List<LoadSeries> group(List<LoadResult> results) {
    List<String> tools = results.stream().map(LoadResult::tool).distinct().toList();
    return results.stream()
        .map(LoadResult::scenario)
        .distinct()
        .flatMap(scenario ->
            tools.stream()
                .map(tool ->
                    results.stream()
                        .filter(each -> each.scenario() == scenario && each.tool().equals(tool))
                        .toList()))
        .filter(trials -> !trials.isEmpty())
        .map(LoadSeries::new)
        .toList();
  }

  LoadResult median() {
    return pickMedian(trials);
  }

  /** Returns the lower of the two middle values if their number is even. */
  private static <T> T pickMedian(List<T> sorted) {
    return sorted.get((sorted.size() - 1) / 2);
  }

  /**
   * Returns the range of the lost seconds, and counts invalid trials; empty if there is neither.
   */
  String describeRange() {
    String range = formatRange(trials.getFirst().describeLoss(), trials.getLast().describeLoss());
    long invalid = trials.stream().filter(each -> !each.isValid()).count();
    return invalid == 0 ? range : range + (range.isEmpty() ? "" : "; ") + invalid + " invalid";
  }

  String describeLoss() {
    return appendRange("**" + median().describeLoss() + "**", describeRange());
  }

  String describe(ToDoubleFunction<LoadResult.Course> figure) {
    return describe(trials.stream().map(each -> figure.applyAsDouble(each.course())).toList());
  }

  private static String describe(List<Double> values) {
    List<String> sorted = values.stream().sorted().map(LoadReport::format).toList();
    return appendRange(pickMedian(sorted), formatRange(sorted.getFirst(), sorted.getLast()));
  }

  String describeFirstMoves() {
    List<Double> moves =
        trials.stream().flatMap(each -> each.course().moves().stream().limit(1)).toList();
    if (moves.isEmpty()) {
      return "never";
    }
    return describe(moves)
        + (moves.size() == trials.size()
            ? ""
            : ", in %d of %d".formatted(moves.size(), trials.size()));
  }

  private static String formatRange(String lowest, String highest) {
    return lowest.equals(highest) ? "" : lowest + " to " + highest;
  }

  private static String appendRange(String median, String range) {
    return range.isEmpty() ? median : "%s (%s)".formatted(median, range);
  }
}
