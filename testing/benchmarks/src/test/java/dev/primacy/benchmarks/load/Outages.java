package dev.primacy.benchmarks.load;

import java.util.List;
import java.util.stream.IntStream;

/** Builds the results of trials with a window of 30 s, in which a fault is repaired after 20 s. */
final class Outages {
  private static final int BEGAN = 10;

  private Outages() {}

  /** All requests are lost for so many seconds. Then a new primary commits. */
  static LoadResult endedByMove(String tool, LoadScenario scenario, int trial, int seconds) {
    RequestLog log = buildLog(0, seconds);
    log.addCommit(BEGAN + seconds, BEGAN + seconds, 2);
    return toResult(tool, scenario, trial, log, 25);
  }

  /** The primary stays. */
  static LoadResult withoutMove(String tool, LoadScenario scenario, int trial, int seconds) {
    return toResult(tool, scenario, trial, buildLog(0, seconds), 25);
  }

  /** Loses the requests between these times, which count from the fault. */
  static RequestLog buildLog(int from, int to) {
    RequestLog log = new RequestLog(1);
    log.addCommit(0, 0, 1);
    IntStream.range(0, 100)
        .filter(request -> request < BEGAN + from || request >= BEGAN + to)
        .forEach(request -> log.addAnswer(request, request));
    return log;
  }

  static LoadResult toResult(
      String tool, LoadScenario scenario, int trial, RequestLog log, int redundant) {
    var course = LoadResult.Course.of(log, 30, BEGAN, BEGAN + 20, BEGAN + redundant);
    return new LoadResult(tool, scenario, trial, course, 1, 0, List.of(), List.of());
  }
}
