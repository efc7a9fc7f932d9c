package dev.primacy.core.availability;

import static dev.primacy.core.availability.Availability.AVAILABLE;
import static dev.primacy.core.availability.Availability.NOT_EXPECTED;
import static dev.primacy.core.availability.Availability.UNAVAILABLE;
import static dev.primacy.core.availability.Availability.UNOBSERVED;

import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Counts one cluster's availability, together with the other managers (decision 0059). Not
 * thread-safe.
 *
 * <p>Each manager notes what it sees. In each round, it takes the totals of a majority, and adds
 * the time that nobody has counted yet.
 */
public final class AvailabilityMeter {

  /** The time between two rounds. */
  public static final Duration ROUND = Duration.ofSeconds(5);

  // The leader counts first, because a follower may just have been cut off with an old primary.
  private static final int ROUNDS_BEFORE_FOLLOWER_COUNTS = 3;
  // By then, every manager that has seen more has counted it.
  private static final int ROUNDS_BEFORE_UNOBSERVED = 6;
  // A longer time without news may hide an outage.
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(2);
  // An outage is counted back to its beginning for this long.
  private static final Duration LONGEST_DOUBT = Duration.ofSeconds(15);
  private static final int MAX_PERIODS = 1000;

  /** A period begins where the one before it ends. */
  private record Period(Availability kind, MonoTime end) {}

  private final Deque<Period> periods = new ArrayDeque<>();
  private final List<MonoTime> roundsNewestFirst = new ArrayList<>();
  private final MonoTime startedAt;
  private Optional<AvailabilityTotals> totals;
  private Availability lastKind = UNOBSERVED;
  private MonoTime lastViewAt;

  /**
   * @param saved the totals from before this manager's restart
   */
  public AvailabilityMeter(Optional<AvailabilityTotals> saved, MonoTime now) {
    startedAt = now;
    totals = saved;
    lastViewAt = now;
    periods.add(new Period(UNOBSERVED, now));
  }

  /** Notes what this view says about commits. */
  public void observe(ClusterView view) {
    observe(AvailabilitySample.of(view), view.now());
  }

  void observe(Optional<AvailabilitySample> sample, MonoTime now) {
    if (now.since(lastViewAt).compareTo(LONGEST_SILENCE) > 0 && lastKind != NOT_EXPECTED) {
      extend(UNOBSERVED, now); // this manager has stalled
      lastKind = UNOBSERVED;
    }
    lastViewAt = now;
    sample.ifPresent(this::addSample);
    extend(UNOBSERVED, now.minusMillis(LONGEST_DOUBT.toMillis()));
  }

  private void addSample(AvailabilitySample sample) {
    boolean followsSilence =
        sample.at().since(periods.getLast().end()).compareTo(LONGEST_SILENCE) > 0;
    if (sample.kind() == UNOBSERVED && lastKind == AVAILABLE && !followsSilence) {
      return; // the report may only be late
    }
    Availability sinceLastSample =
        switch (sample.kind()) {
          case AVAILABLE -> followsSilence ? UNOBSERVED : lastKind;
          case UNAVAILABLE, UNOBSERVED, NOT_EXPECTED -> sample.kind();
        };
    extend(sinceLastSample, sample.at());
    lastKind = sample.kind();
  }

  private void extend(Availability kind, MonoTime end) {
    if (!periods.getLast().end().isBefore(end)) {
      return;
    }
    if (periods.getLast().kind() == kind) {
      periods.removeLast();
    }
    periods.add(new Period(kind, end));
    if (periods.size() > MAX_PERIODS) {
      periods.removeFirst();
      periods.addFirst(new Period(UNOBSERVED, periods.removeFirst().end()));
    }
  }

  /** Returns what this manager tells the others; empty before its first round ever. */
  public Optional<AvailabilityTotals> totals() {
    return totals;
  }

  /**
   * Ends a round, and returns the new totals. A majority must have answered: a manager that is cut
   * off would count an outage that has long ended.
   *
   * @param others the totals of those that have any
   */
  public AvailabilityTotals finishRound(
      List<AvailabilityTotals> others, boolean isLeader, MonoTime now) {
    roundsNewestFirst.addFirst(now);
    if (roundsNewestFirst.size() > ROUNDS_BEFORE_UNOBSERVED + 1) {
      roundsNewestFirst.removeLast();
    }
    AvailabilityTotals counted =
        Stream.concat(totals.stream(), others.stream())
            .reduce(AvailabilityTotals::mergeWith)
            .orElse(AvailabilityTotals.startingAt(startedAt));
    int usualWait = isLeader ? 0 : ROUNDS_BEFORE_FOLLOWER_COUNTS;
    while (true) {
      Period first = periods.getFirst();
      int wait = first.kind() == UNOBSERVED ? ROUNDS_BEFORE_UNOBSERVED : usualWait;
      if (wait < roundsNewestFirst.size()) {
        counted =
            counted.withTimeUntil(first.end().orEarlier(roundsNewestFirst.get(wait)), first.kind());
      }
      if (periods.size() == 1 || counted.countedUntil().isBefore(first.end())) {
        totals = Optional.of(counted);
        return counted;
      }
      periods.removeFirst();
    }
  }
}
