package dev.primacy.monitor;

import dev.primacy.api.v1.ServerInventory;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Scans the databases after each start of the server, regularly, and when an operator asks, one
 * scan at a time. A scan of many databases takes longer than the managers wait. It then goes on,
 * and its result answers the next question.
 */
public final class RecentInventory {

  private static final Duration MIN_SCAN_INTERVAL = Duration.ofMinutes(1);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);
  // A switchover waits for the first result, but must not wait for ever.
  private static final int ATTEMPTS = 3;
  // With very many databases, the regular scans become rarer.
  private static final int REST_FACTOR = 200;
  private static final Duration MAX_SCAN_INTERVAL = Duration.ofMinutes(10);

  /**
   * The result of the last scan.
   *
   * @param incarnation the last start of the server that counts as inspected
   * @param due when the next regular scan begins
   */
  public record Scanned(ServerInventory found, long incarnation, Deadline due) {}

  private final Supplier<Optional<ServerInventory>> scanner;
  private final Runnable onScanned;
  private volatile Scanned last =
      new Scanned(ServerInventory.getDefaultInstance(), 0, Deadline.after(Duration.ZERO));
  private volatile long incarnation;
  private volatile long attempted; // the incarnation of the last scan, also of a failed one
  // Counts the scans of the attempted incarnation. Only the scan task uses this field.
  private int attempts;
  private final BackgroundTask scans = BackgroundTask.create("inventory");

  /**
   * @param onScanned called after each scan, from its thread
   */
  public RecentInventory(Supplier<Optional<ServerInventory>> scanner, Runnable onScanned) {
    this.scanner = scanner;
    this.onScanned = onScanned;
  }

  public Scanned last() {
    return last;
  }

  /** Begins a scan if one is due for this start of the server. Nobody waits for it. */
  public void scanIfDue(long running) {
    incarnation = running;
    if (attempted != running || last.due().hasPassed()) {
      scans.start(Duration.ZERO, this::runScan);
    }
  }

  /** Returns a new inventory if it is ready in time, and otherwise the last one. */
  ServerInventory awaitOrGetLast(Deadline deadline) {
    scans.start(Duration.ZERO, this::runScan);
    boolean _ = scans.awaitIdle(deadline.remaining());
    Scanned known = last;
    return known.due().hasPassed()
        ? known.found().toBuilder().setIncomplete(true).build()
        : known.found();
  }

  /** A scan that fails leaves the earlier defects, because nothing shows that they have ended. */
  private void runScan() {
    long scanned = incarnation;
    attempts = scanned == attempted ? attempts + 1 : 1;
    long began = System.nanoTime();
    Optional<ServerInventory> found = Optional.empty();
    try {
      found = scanner.get();
    } finally {
      Duration rest = computeRest(Duration.ofNanos(System.nanoTime() - began));
      last =
          new Scanned(
              found.orElse(last.found().toBuilder().setIncomplete(true).build()),
              found.isPresent() || attempts >= ATTEMPTS ? scanned : last.incarnation(),
              Deadline.after(found.isPresent() ? rest : RETRY_INTERVAL));
      attempted = scanned;
    }
    onScanned.run();
  }

  static Duration computeRest(Duration scan) {
    return Duration.ofNanos(
        Math.clamp(
            scan.toNanos() * REST_FACTOR,
            MIN_SCAN_INTERVAL.toNanos(),
            MAX_SCAN_INTERVAL.toNanos()));
  }
}
