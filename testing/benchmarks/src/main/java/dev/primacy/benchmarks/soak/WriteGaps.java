package dev.primacy.benchmarks.soak;

import java.util.ArrayList;
import java.util.List;

/** Records the periods without a commit. All times are seconds since the start. */
final class WriteGaps {
  private static final double MIN_GAP = 0.3;

  private record Gap(double from, double to) {
    double length() {
      return to - from;
    }
  }

  private final List<Gap> gaps = new ArrayList<>();
  private long startNanos = System.nanoTime();
  private double lastCommit;

  synchronized void start() {
    startNanos = System.nanoTime();
  }

  synchronized double now() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /** Notes a commit that has just been acknowledged. */
  synchronized void addCommit() {
    double acknowledged = now();
    if (lastCommit > 0 && acknowledged - lastCommit >= MIN_GAP) {
      gaps.add(new Gap(lastCommit, acknowledged));
    }
    lastCommit = acknowledged;
  }

  /** Also counts a gap that has not ended. */
  synchronized double findLongestSince(double time) {
    return gaps.stream()
        .filter(gap -> gap.to() > time)
        .mapToDouble(Gap::length)
        .reduce(now() - lastCommit, Math::max);
  }
}
