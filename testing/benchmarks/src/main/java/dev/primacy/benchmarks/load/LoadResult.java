package dev.primacy.benchmarks.load;

import java.util.List;
import java.util.stream.IntStream;

/**
 * What one trial cost with one failover tool. It is saved as JSON, so it has only plain values. All
 * times are seconds since the fault or the command.
 *
 * @param trial counts from 1
 * @param missingRows acknowledged rows of this trial or an earlier one that the primary lacks
 * @param details sentences about the machine, the caches and what the tool reported
 * @param failures why the trial has failed; empty if it has passed
 */
record LoadResult(
    String tool,
    LoadScenario scenario,
    int trial,
    Course course,
    int acknowledgedRows,
    int missingRows,
    List<String> details,
    List<String> failures) {

  /** The seconds that show whether clients are served before a fault, a repair or the end. */
  static final int SAMPLE_SECONDS = 5;

  static final String UNTIL_REPAIRED = "until repaired";

  private static final double MAX_LOST_SHARE_IF_SERVED = 0.1;
  private static final double MIN_LOST_SHARE_UNTIL_REPAIRED = 0.5;

  /**
   * What the clients saw.
   *
   * @param lostShares of each second, from {@link #SAMPLE_SECONDS} before the window to its end
   * @param moves each new primary's first commit
   * @param redundant when the cluster was fully redundant
   * @param lostAfterWindow lost seconds from the end of the window until then
   */
  record Course(
      List<Double> lostShares,
      List<Double> moves,
      double writeGaps,
      double repaired,
      double redundant,
      double lostAfterWindow) {

    /** Takes the times of the log. */
    static Course of(RequestLog log, int window, double began, double repaired, double redundant) {
      double end = began + window;
      return new Course(
          IntStream.range(-SAMPLE_SECONDS, window)
              .mapToObj(second -> log.computeLostSeconds(began + second, began + (second + 1)))
              .toList(),
          log.listMoves().stream().map(time -> time - began).toList(),
          log.sumWriteGaps(began, end),
          repaired - began,
          redundant - began,
          log.computeLostSeconds(end, Math.max(end, redundant)));
    }

    int window() {
      return lostShares.size() - SAMPLE_SECONDS;
    }

    double sumLost(int from, int to) {
      return lostShares.subList(from + SAMPLE_SECONDS, to + SAMPLE_SECONDS).stream()
          .mapToDouble(Double::doubleValue)
          .sum();
    }

    double sumLostBefore(int second) {
      return sumLost(second - SAMPLE_SECONDS, second);
    }

    boolean hasMovedBefore(double time) {
      return moves.stream().anyMatch(move -> move < time);
    }
  }

  double computeLostSeconds() {
    return course.sumLost(0, course.window());
  }

  /** A trial that has failed, or whose clients were late before it began, cannot rank the tools. */
  boolean isValid() {
    return failures.isEmpty()
        && course.sumLostBefore(0) <= MAX_LOST_SHARE_IF_SERVED * SAMPLE_SECONDS;
  }

  /** A switchover that has not happened yet has lost nothing, but it has not recovered either. */
  boolean hasRecovered() {
    return course.sumLostBefore(course.window()) <= MAX_LOST_SHARE_IF_SERVED * SAMPLE_SECONDS
        && (scenario.kind != LoadScenario.Kind.MOVE
            || course.hasMovedBefore(course.window() - SAMPLE_SECONDS));
  }

  /** Whether only the benchmark's repair ended the loss, so that an option decides its size. */
  boolean isLostUntilRepaired() {
    return (scenario.kind == LoadScenario.Kind.FAULT || scenario.kind == LoadScenario.Kind.HARMLESS)
        && course.moves().stream()
            .noneMatch(
                move -> move >= course.repaired() - SAMPLE_SECONDS && move < course.repaired())
        && course.sumLostBefore(Math.min((int) course.repaired(), course.window()))
            > MIN_LOST_SHARE_UNTIL_REPAIRED * SAMPLE_SECONDS;
  }

  /** Gives a plain number only if the loss ended by itself, and within the window. */
  String describeLoss() {
    return isLostUntilRepaired()
        ? UNTIL_REPAIRED
        : (hasRecovered() ? "" : "over ") + LoadReport.format(computeLostSeconds());
  }
}
