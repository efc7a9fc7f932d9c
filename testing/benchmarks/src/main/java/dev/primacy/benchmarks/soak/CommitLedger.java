package dev.primacy.benchmarks.soak;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Remembers the acknowledged commits, and judges a table by them. */
final class CommitLedger {
  /**
   * A row that is about to be sent, and the highest timeline that had acknowledged a commit by
   * then.
   */
  record Attempt(int id, long highestTimeline) {}

  record Commit(int id, long timeline, long walPosition) {}

  private final List<Commit> unchecked = new ArrayList<>();
  private final BitSet checked = new BitSet();
  private final BitSet cancelled = new BitSet();
  private int lastId;
  private long highestTimeline;
  private int besideSuccessor;
  private int acknowledged;
  private int lost;

  synchronized Attempt begin() {
    return new Attempt(++lastId, highestTimeline);
  }

  synchronized void acknowledge(Attempt attempt, long timeline, long walPosition) {
    unchecked.add(new Commit(attempt.id(), timeline, walPosition));
    acknowledged++;
    highestTimeline = Math.max(highestTimeline, timeline);
    if (timeline < attempt.highestTimeline()) {
      besideSuccessor++;
    }
  }

  /** Records a success that PostgreSQL gave for a cancel request, before the agent's hold. */
  synchronized void acknowledgeCancelled(Attempt attempt) {
    cancelled.set(attempt.id());
    acknowledged++;
  }

  /** Returns the rows of such successes since the last call. Read the table only afterwards. */
  synchronized BitSet takeCancelled() {
    BitSet taken = (BitSet) cancelled.clone();
    cancelled.clear();
    return taken;
  }

  /** Returns the commits since the last call. Read the table only afterwards. */
  synchronized List<Commit> takeUnchecked() {
    List<Commit> commits = List.copyOf(unchecked);
    unchecked.clear();
    return commits;
  }

  /**
   * Requires the rows of these commits, and all that were found earlier.
   *
   * @param allowedBytes how much WAL may be lost at the end of each timeline
   */
  synchronized void requireRows(List<Commit> commits, BitSet rows, long allowedBytes) {
    List<Commit> missing = commits.stream().filter(commit -> !rows.get(commit.id())).toList();
    lost += missing.size();
    for (Commit commit : missing) {
      long end =
          commits.stream()
              .filter(other -> other.timeline() == commit.timeline())
              .mapToLong(Commit::walPosition)
              .max()
              .orElseThrow();
      Check.NO_LOST_COMMIT.require(
          end - commit.walPosition() < allowedBytes,
          "%d acknowledged rows are missing, such as row %d of timeline %d"
              .formatted(missing.size(), commit.id(), commit.timeline()));
    }
    requireAll(Check.NO_LOST_COMMIT, checked, rows, "of earlier rounds are missing");
    commits.stream().mapToInt(Commit::id).filter(rows::get).forEach(checked::set);
  }

  static void requireAll(Check check, BitSet expected, BitSet found, String otherwise) {
    BitSet missing = (BitSet) expected.clone();
    missing.andNot(found);
    check.require(
        missing.isEmpty(),
        "%d rows %s, such as row %d"
            .formatted(missing.cardinality(), otherwise, missing.nextSetBit(0)));
  }

  synchronized void requireOnePrimary() {
    Check.ONE_PRIMARY.require(
        besideSuccessor == 0,
        "an old primary acknowledged %d rows that were sent after its successor's first commit"
            .formatted(besideSuccessor));
  }

  synchronized int lastId() {
    return lastId;
  }

  synchronized String describe() {
    return "%d commits acknowledged, %d lost".formatted(acknowledged, lost);
  }
}
