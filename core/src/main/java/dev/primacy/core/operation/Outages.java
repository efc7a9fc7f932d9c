package dev.primacy.core.operation;

import java.util.List;
import java.util.stream.Stream;

/**
 * The latest outages of one cluster, oldest first. Only the last one may be ongoing. Each manager
 * observes an outage at slightly different times, and it is listed once.
 */
public record Outages(List<Outage> all) {
  public static final Outages NONE = new Outages(List.of());

  static final int MAX_OUTAGES = 50;

  // Two managers may date the same event this far apart.
  private static final long MAX_SKEW_MILLIS = 1000;

  public Outages {
    all = List.copyOf(all);
  }

  /**
   * Adds an outage that a manager has observed, unless it is listed already. A measured length
   * never changes.
   */
  public Outages with(Outage seen) {
    if (all.isEmpty()) {
      return append(all, seen);
    }
    Outage last = all.getLast();
    if ((seen.operation() != 0 && seen.operation() < last.operation()) || isBeforeLast(seen)) {
      return this;
    }
    if (last.length().isEmpty() && !seen.isOngoing() && overlapsLast(seen)) {
      return completeLast(seen);
    }
    return isNew(seen) ? append(all, seen) : this;
  }

  /**
   * Whether the observed outage belongs before the last listed outage. This is checked against the
   * earlier entries, because the last outage may seem to begin before the previous one has ended.
   */
  private boolean isBeforeLast(Outage seen) {
    return !seen.isOngoing()
        && all.subList(0, all.size() - 1).stream()
            .anyMatch(earlier ->
                seen.operation() == 0
                    ? seen.endedAtMillis() <= earlier.endedAtMillis() + MAX_SKEW_MILLIS
                    : seen.operation() == earlier.operation());
  }

  private boolean overlapsLast(Outage seen) {
    return seen.endedAtMillis() > all.getLast().beganAtMillis() && !isNew(seen);
  }

  private boolean isNew(Outage seen) {
    Outage last = all.getLast();
    if (seen.operation() != 0 && last.operation() != 0) {
      return seen.operation() > last.operation();
    }
    return !last.isOngoing() && seen.beganAtMillis() + MAX_SKEW_MILLIS > last.endedAtMillis();
  }

  private Outages completeLast(Outage seen) {
    Outage last = all.getLast();
    List<Outage> earlier = all.subList(0, all.size() - 1);
    if (seen.length().isEmpty()) {
      return last.isOngoing()
          ? append(
              earlier,
              new Outage(
                  last.beganAtMillis(),
                  seen.endedAtMillis(),
                  seen.length(),
                  seen.operation() == 0 ? last.cause() : seen.cause(),
                  seen.operation()))
          : this;
    }
    // Writes worked just before an outage whose length was measured. So a listed outage that began
    // clearly earlier is a separate outage, whose end nobody observed.
    return seen.beganAtMillis() > last.beganAtMillis() + 2 * MAX_SKEW_MILLIS
        ? append(append(earlier, last.withEnd(seen.beganAtMillis(), last.length())).all(), seen)
        : append(earlier, seen);
  }

  private static Outages append(List<Outage> earlier, Outage last) {
    return new Outages(
        Stream.concat(earlier.stream(), Stream.of(last))
            .skip(Math.max(0, earlier.size() + 1 - MAX_OUTAGES))
            .toList());
  }
}
