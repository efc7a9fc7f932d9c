package dev.primacy.core.availability;

import static dev.primacy.core.availability.Availability.AVAILABLE;
import static dev.primacy.core.availability.Availability.UNOBSERVED;

import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Measures one cluster's availability while this manager is the leader. The sum over all managers
 * therefore has each second at most once. Totals in the Raft log would need entries while the
 * cluster is idle, and the average of a gauge would miss most outages between two scrapes.
 *
 * <p>The count has these limits:
 *
 * <ul>
 *   <li>A leader that is cut off counts until it steps down, so its last moments may count twice.
 *   <li>Each end of an outage is known to within 0.25 s. A hung disk shows up to a second later.
 *   <li>A stall that ends before any probe is unobserved, or counts as available if it lasts under
 *       2 s. With {@code remote_apply}, waits for standbys count from 2 s.
 *   <li>A volume without WAL that hangs and recovers before its verdict leaves unobserved time,
 *       unless the test commit waited too.
 * </ul>
 *
 * <p>Not thread-safe.
 */
public final class AvailabilityMeter {

  // A longer gap between two views or samples may hide an outage.
  private static final Duration MAX_SILENCE = Duration.ofSeconds(2);
  // An outage that is noticed late is counted from its beginning, but at most this far back.
  private static final Duration MAX_DELAY = Duration.ofSeconds(15);

  private final BiConsumer<Availability, Duration> counters;
  private Availability lastKind = UNOBSERVED;
  private MonoTime lastViewAt;
  private MonoTime countedUntil;

  /**
   * @param counters receives each measured time, but none that is unobserved
   */
  public AvailabilityMeter(BiConsumer<Availability, Duration> counters, MonoTime now) {
    this.counters = counters;
    lastViewAt = now;
    countedUntil = now;
  }

  /** Counts the time for which this view shows with certainty whether applications could commit. */
  public void observe(ClusterView view, boolean isLeader) {
    observe(isLeader ? AvailabilitySample.of(view) : Optional.empty(), isLeader, view.now());
  }

  void observe(Optional<AvailabilitySample> sample, boolean isLeader, MonoTime now) {
    // While this manager was stalled, another one may have been the leader.
    if (!isLeader || now.since(lastViewAt).compareTo(MAX_SILENCE) > 0) {
      countUntil(now, UNOBSERVED);
      lastKind = UNOBSERVED;
    }
    lastViewAt = now;
    sample.ifPresent(this::addSample);
    countUntil(now.minusMillis(MAX_DELAY.toMillis()), UNOBSERVED);
  }

  private void addSample(AvailabilitySample sample) {
    boolean followsSilence = sample.at().since(countedUntil).compareTo(MAX_SILENCE) > 0;
    if (sample.kind() == UNOBSERVED && lastKind == AVAILABLE && !followsSilence) {
      return; // the report may only be late
    }
    Availability sinceLastSample =
        switch (sample.kind()) {
          case AVAILABLE -> followsSilence ? UNOBSERVED : lastKind;
          case UNAVAILABLE, UNOBSERVED, NOT_EXPECTED -> sample.kind();
        };
    countUntil(sample.at(), sinceLastSample);
    lastKind = sample.kind();
  }

  private void countUntil(MonoTime end, Availability kind) {
    if (countedUntil.isBefore(end)) {
      if (kind != UNOBSERVED) {
        counters.accept(kind, end.since(countedUntil));
      }
      countedUntil = end;
    }
  }
}
