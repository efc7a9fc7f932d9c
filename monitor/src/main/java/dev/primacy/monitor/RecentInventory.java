package dev.primacy.monitor;

import dev.primacy.api.v1.ServerInventory;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Scans the databases when an operator asks, one scan at a time. A scan of many databases takes
 * longer than the managers wait. It then goes on, and its result answers the next question.
 */
final class RecentInventory {

  private static final Duration RECENT = Duration.ofMinutes(1);

  private record Scanned(ServerInventory found, Deadline outdated) {}

  private final Supplier<ServerInventory> scanner;
  private volatile Scanned last =
      new Scanned(ServerInventory.getDefaultInstance(), Deadline.after(Duration.ZERO));
  private @Nullable Thread scan;

  RecentInventory(Supplier<ServerInventory> scanner) {
    this.scanner = scanner;
  }

  /** Returns a new inventory if it is ready in time, and otherwise the last one. */
  ServerInventory awaitOrGetLast(Deadline deadline) {
    try {
      boolean _ = ensureScanRunning().join(deadline.remaining());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Scanned known = last;
    return known.outdated().hasPassed()
        ? known.found().toBuilder().setIncomplete(true).build()
        : known.found();
  }

  private synchronized Thread ensureScanRunning() {
    if (scan == null || !scan.isAlive()) {
      scan =
          TaskSupervisor.spawn(
              "inventory", () -> last = new Scanned(scanner.get(), Deadline.after(RECENT)));
    }
    return scan;
  }
}
