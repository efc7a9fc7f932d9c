package dev.primacy.core.operation;

import java.time.Duration;
import java.util.Optional;

/**
 * A period without writes, planned or not, for {@code history}. No decision depends on it.
 *
 * @param beganAtMillis the wall clock of the manager that observed it. If that manager missed the
 *     beginning, it is the time at which it noticed the outage
 * @param endedAtMillis the wall clock when the end was noticed; 0 until then
 * @param length by one manager's monotonic clock; empty unless it has watched the whole period
 * @param cause for people
 * @param operation the ID of the change of primary that ended it; 0 if none did
 */
public record Outage(
    long beganAtMillis,
    long endedAtMillis,
    Optional<Duration> length,
    String cause,
    long operation) {

  public static Outage begin(long atMillis, String cause) {
    return new Outage(atMillis, 0, Optional.empty(), cause, 0);
  }

  public boolean isOngoing() {
    return endedAtMillis == 0;
  }

  public Outage withEnd(long atMillis, Optional<Duration> measured) {
    return new Outage(beganAtMillis, atMillis, measured, cause, operation);
  }
}
