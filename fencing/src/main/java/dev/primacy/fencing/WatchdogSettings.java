package dev.primacy.fencing;

import dev.primacy.core.order.Lease;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The settings of the watchdog device, from {@code agent.watchdog} in the host's configuration
 * file.
 *
 * @param timeout the minimum timeout to ask the driver for; a longer lease raises it
 * @param optional whether the agent reports no problem if the device is missing or unusable
 */
public record WatchdogSettings(Path device, Duration timeout, boolean optional) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Returns the timeout for a lease, in the whole seconds that a driver takes. It is never shorter
   * than the lease, so a stall that the lease survives does not reset the host.
   */
  Duration timeoutFor(Lease lease) {
    long millis = Math.max(timeout.toMillis(), lease.length().toMillis());
    return Duration.ofSeconds(Math.ceilDiv(millis, 1000));
  }
}
