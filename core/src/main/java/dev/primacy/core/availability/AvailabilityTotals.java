package dev.primacy.core.availability;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;

/**
 * For how long a cluster has taken commits, has not, and was watched by no manager.
 *
 * @param countedUntil the time up to which these totals reach
 */
public record AvailabilityTotals(
    Duration available, Duration unavailable, Duration unobserved, MonoTime countedUntil) {

  static AvailabilityTotals startingAt(MonoTime start) {
    return new AvailabilityTotals(Duration.ZERO, Duration.ZERO, Duration.ZERO, start);
  }

  /** Takes the higher of each value, so no total falls and no time is counted again. */
  AvailabilityTotals mergeWith(AvailabilityTotals other) {
    return new AvailabilityTotals(
        pickLonger(available, other.available),
        pickLonger(unavailable, other.unavailable),
        pickLonger(unobserved, other.unobserved),
        countedUntil.orLater(other.countedUntil));
  }

  /** Adds the time up to {@code end} that is not counted yet. */
  AvailabilityTotals withTimeUntil(MonoTime end, Availability kind) {
    if (end.isBefore(countedUntil)) {
      return this;
    }
    Duration time = end.since(countedUntil);
    return switch (kind) {
      case AVAILABLE -> new AvailabilityTotals(available.plus(time), unavailable, unobserved, end);
      case UNAVAILABLE ->
          new AvailabilityTotals(available, unavailable.plus(time), unobserved, end);
      case UNOBSERVED -> new AvailabilityTotals(available, unavailable, unobserved.plus(time), end);
      case NOT_EXPECTED -> new AvailabilityTotals(available, unavailable, unobserved, end);
    };
  }

  private static Duration pickLonger(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? other : one;
  }
}
