package dev.primacy.benchmarks.load;

import dev.primacy.benchmarks.fixtures.Timeouts;
import java.util.Optional;

/**
 * The size of the database, its load, and the length of a trial.
 *
 * @param scale pgbench's scale; 100 gives 1.5 GB
 * @param rate requests in a second
 * @param warmUpSeconds how long the clients run before each scenario
 * @param faultSeconds when a fault that would never end is repaired
 * @param harmlessSeconds how long a harmless load lasts
 * @param jobSeconds how long a job runs between the warm-up and its scenario
 * @param windowSeconds replaces each scenario's own window
 */
public record LoadProfile(
    int scale,
    int rate,
    boolean hasWalVolume,
    int warmUpSeconds,
    int faultSeconds,
    int harmlessSeconds,
    int jobSeconds,
    Optional<Integer> windowSeconds,
    Timeouts timeouts) {

  int countAccounts() {
    return scale * 100_000;
  }

  long estimateDataBytes() {
    return scale * (15L << 20);
  }

  /** The buffers hold all data. */
  public String formatBuffers() {
    return Math.max(32, scale * 2048 / 100) + "MB";
  }

  @Override
  public String toString() {
    return "%s; pgbench's scale %d in %s of buffers, %s; %d requests a second on %d connections; %d s of warm-up, and %d s more with a job; a fault is repaired after %d s, and a harmless load lasts %d s%s"
        .formatted(
            timeouts.describe(),
            scale,
            formatBuffers(),
            hasWalVolume ? "pg_wal on its own volume" : "one volume",
            rate,
            FixedRateClients.CONNECTIONS,
            warmUpSeconds,
            jobSeconds,
            faultSeconds,
            harmlessSeconds,
            windowSeconds.map("; each window has %d s"::formatted).orElse(""));
  }
}
