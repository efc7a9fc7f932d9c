package dev.primacy.benchmarks.load;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What became of requests that are due at a fixed rate. Requests are numbered from 0, and times are
 * seconds since the first was due.
 */
final class RequestLog {
  static final int FIRST_SECONDS = 5;

  private static final double LONGEST_LATENCY = 0.1;
  private static final double SHORTEST_GAP = 1;

  private final int rate;
  private final BitSet inTime = new BitSet();
  private final BitSet acknowledged = new BitSet();
  private final List<Double> commits = new ArrayList<>();
  private final SortedMap<Long, Double> firstCommitByTimeline = new TreeMap<>();

  RequestLog(int rate) {
    this.rate = rate;
  }

  double computeDueTime(int request) {
    return (double) request / rate;
  }

  synchronized void addAnswer(int request, double time) {
    inTime.set(request, time - computeDueTime(request) <= LONGEST_LATENCY);
  }

  synchronized void addCommit(int request, double time, long timeline) {
    addAnswer(request, time);
    acknowledged.set(request);
    commits.add(time);
    firstCommitByTimeline.putIfAbsent(timeline, time);
  }

  /**
   * Counts the requests of this time that were late, failed or never sent, and divides by the rate.
   */
  synchronized double computeLostSeconds(double from, double to) {
    int first = (int) Math.ceil(from * rate);
    int end = (int) Math.ceil(to * rate);
    return (double) (end - first - inTime.get(first, end).cardinality()) / rate;
  }

  /**
   * Returns the percentage of requests that were answered in time, of those due in the first
   * seconds after a move.
   */
  double computeServedPercent(double move) {
    return 100 - 100 * computeLostSeconds(move, move + FIRST_SECONDS) / FIRST_SECONDS;
  }

  /** Adds up all times of at least a second in which no commit was acknowledged. */
  synchronized double sumWriteGaps(double from, double to) {
    double sum = 0;
    double last = from;
    for (double time :
        Stream.concat(commits.stream(), Stream.of(to))
            .filter(each -> from <= each && each <= to)
            .sorted()
            .toList()) {
      sum += time - last >= SHORTEST_GAP ? time - last : 0;
      last = time;
    }
    return sum;
  }

  synchronized boolean hasCommitAfter(double time) {
    return !commits.isEmpty() && commits.getLast() > time;
  }

  /** Returns the time of each new primary's first commit. */
  synchronized List<Double> listMoves() {
    return firstCommitByTimeline.values().stream().skip(1).toList();
  }

  synchronized BitSet copyAcknowledged() {
    return (BitSet) acknowledged.clone();
  }
}
