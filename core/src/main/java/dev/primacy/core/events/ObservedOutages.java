package dev.primacy.core.events;

import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.Outages;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The latest outages of one cluster that one manager has observed, oldest first.
 *
 * @param isCalm whether this manager knows that there is no outage now
 */
public record ObservedOutages(List<Outage> all, boolean isCalm) {
  public static final ObservedOutages NONE = new ObservedOutages(List.of(), false);

  public ObservedOutages {
    all = List.copyOf(all);
  }

  /**
   * Returns the first outage whose beginning or end is missing from the record. If the record shows
   * an ongoing outage although there is none now, the result ends it, even if no manager saw that
   * end.
   */
  public Optional<Outage> findUnrecorded(Outages recorded, long nowMillis) {
    Stream<Outage> missedEnd =
        recorded.all().stream()
            .filter(outage -> isCalm && outage.isOngoing())
            .map(outage -> outage.withEnd(nowMillis, Optional.empty()));
    return Stream.concat(all.stream(), missedEnd)
        .filter(outage -> !recorded.with(outage).equals(recorded))
        .findFirst();
  }

  /** Returns the record as it will be once a leader has written these observations. */
  public Outages addTo(Outages recorded) {
    Outages merged = recorded;
    for (Outage outage : all) {
      merged = merged.with(outage);
    }
    return merged;
  }
}
