package dev.primacy.core.wal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The timeline history of a node's WAL, as PostgreSQL keeps it in {@code N.history}.
 *
 * @param branches the ended timelines, oldest first, each with the position at which the next one
 *     forks off
 * @param current the timeline being written
 */
public record Lineage(List<Position> branches, Timeline current) {

  /** The history of WAL that has only ever been on timeline 1. */
  public static final Lineage FIRST = new Lineage(List.of(), Timeline.FIRST);

  public Lineage {
    branches = List.copyOf(branches);
    for (int i = 0; i < branches.size(); i++) {
      Timeline next = i + 1 < branches.size() ? branches.get(i + 1).timeline() : current;
      if (!branches.get(i).timeline().isBelow(next)) {
        throw new IllegalArgumentException("timelines out of order: " + branches + ", " + current);
      }
    }
  }

  /**
   * Returns the numbers below the current one that no timeline of this history has, highest first.
   */
  public List<Integer> listSkippedNumbers() {
    List<Integer> skipped = new ArrayList<>();
    int child = current.number();
    for (Position branch : branches.reversed()) {
      while (--child > branch.timeline().number()) {
        skipped.add(child);
      }
    }
    return skipped;
  }

  /**
   * Returns this history with the IDs that {@code other} has for the same timelines. Another site
   * may know a timeline that Primacy has not ordered under another ID, or none. So number and
   * ancestry identify it.
   */
  public Lineage withIdsOf(Lineage other) {
    List<Position> renamed = new ArrayList<>(branches);
    for (int i = 0; i <= other.branches.size(); i++) {
      Timeline here = timelineAt(i);
      Timeline there = other.timelineAt(i);
      boolean isSame =
          (here.isOrdered() || there.isOrdered())
              ? here.equals(there)
              : here.number() == there.number();
      if (!isSame) {
        break;
      }
      if (i == branches.size()) {
        return new Lineage(renamed, there);
      }
      renamed.set(i, new Position(there, branches.get(i).lsn()));
      if (!other.branches.contains(renamed.get(i))) {
        break;
      }
    }
    return new Lineage(renamed, current);
  }

  /** Returns the timelines of this history with a higher number, oldest first. */
  public List<Timeline> listTimelinesAfter(Timeline earlier) {
    return IntStream.rangeClosed(0, branches.size())
        .mapToObj(this::timelineAt)
        .filter(earlier::isBelow)
        .toList();
  }

  /** Returns the timeline with which a site last took the writes; the first one if none did. */
  public Timeline findLastSitePromotion() {
    for (int depth = branches.size(); depth > 0; depth--) {
      if (timelineAt(depth).isSitePromotion()) {
        return timelineAt(depth);
      }
    }
    return Timeline.FIRST;
  }

  /** Returns where the last timeline began that {@link Timeline#mayHaveLostCommits}. */
  public Optional<Lsn> findLastLossyFork() {
    for (int depth = branches.size(); depth > 0; depth--) {
      if (timelineAt(depth).mayHaveLostCommits()) {
        return Optional.of(branches.get(depth - 1).lsn());
      }
    }
    return Optional.empty();
  }

  private Timeline timelineAt(int depth) {
    return depth < branches.size() ? branches.get(depth).timeline() : current;
  }

  /** The history after a promotion to {@code next} at {@code fork}. */
  public Lineage forkAt(Lsn fork, Timeline next) {
    List<Position> longer = new ArrayList<>(branches);
    longer.add(new Position(current, fork));
    return new Lineage(longer, next);
  }

  /**
   * Adds to {@code lsn} the timeline on which it lies in this history. WAL before a fork belongs to
   * the older timeline.
   */
  public Position toPosition(Lsn lsn) {
    Timeline timeline =
        branches.stream()
            .filter(fork -> !lsn.isAfter(fork.lsn()))
            .findFirst()
            .map(Position::timeline)
            .orElse(current);
    return new Position(timeline, lsn);
  }

  /**
   * Whether WAL that ends at {@code end} is a prefix of this history. Every position on the current
   * timeline counts as one, because the end of that timeline is not known here.
   */
  public boolean contains(Position end) {
    if (end.timeline().equals(current)) {
      return true;
    }
    return branches.stream()
        .anyMatch(b -> b.timeline().equals(end.timeline()) && !end.lsn().isAfter(b.lsn()));
  }

  /** Whether WAL of this history that ends at {@code end} holds everything up to {@code wanted}. */
  public boolean holds(Position end, Position wanted) {
    return contains(wanted) && !end.lsn().isBefore(wanted.lsn());
  }

  /**
   * The last position that this history and {@code other} have in common. Empty if the two may be
   * the same, or do not even share their beginning.
   */
  public Optional<Position> findDivergenceFrom(Lineage other) {
    Optional<Position> common = Optional.empty();
    for (int i = 0; i < Math.min(branches.size(), other.branches.size()); i++) {
      Position here = branches.get(i);
      Position there = other.branches.get(i);
      if (!here.timeline().equals(there.timeline())) {
        return common;
      }
      common = Optional.of(here.lsn().isBefore(there.lsn()) ? here : there);
      if (!here.equals(there)) {
        return common;
      }
    }
    return findDivergenceInRest(other, common);
  }

  /**
   * Compares the rest of two histories whose shared branches are equal, and one of which may be
   * longer.
   */
  private Optional<Position> findDivergenceInRest(Lineage other, Optional<Position> common) {
    if (branches.size() == other.branches.size()) {
      return current.equals(other.current) ? Optional.empty() : common;
    }
    boolean isShorter = branches.size() < other.branches.size();
    Lineage shorter = isShorter ? this : other;
    Position next = (isShorter ? other : this).branches.get(shorter.branches.size());
    return next.timeline().equals(shorter.current) ? Optional.of(next) : common;
  }

  /**
   * The position up to which WAL of {@code other} that ends at {@code end} is the same as this one.
   */
  public Position findLastSharedPosition(Lineage other, Position end) {
    if (contains(end)) {
      return end;
    }
    Position divergence = findDivergenceFrom(other).orElse(new Position(Timeline.FIRST, Lsn.ZERO));
    return end.lsn().isBefore(divergence.lsn())
        ? new Position(divergence.timeline(), end.lsn())
        : divergence;
  }

  /** Whether WAL of this history that ends at {@code end} has reached {@code timeline}. */
  public boolean hasReachedTimeline(Position end, Timeline timeline) {
    boolean isPartOfThis =
        timeline.equals(current) || branches.stream().anyMatch(b -> b.timeline().equals(timeline));
    return isPartOfThis && !end.timeline().isBelow(timeline);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    branches.forEach(b -> text.append(b).append(" -> "));
    return text.append(current).toString();
  }
}
