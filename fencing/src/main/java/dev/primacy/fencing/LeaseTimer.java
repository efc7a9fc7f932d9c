package dev.primacy.fencing;

import dev.primacy.core.order.Lease;
import dev.primacy.core.time.MonoTime;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops PostgreSQL when the agent's lease expires, even if the agent's loop is blocked. It also
 * saves the lease to disk for the next agent process.
 */
public final class LeaseTimer implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(LeaseTimer.class);

  private static final long AGAIN_MILLIS = 500;

  private final LeaseFile file;
  private final Runnable quit;
  private final BackgroundTask clock = BackgroundTask.createCritical("lease");
  // Separate tasks, because a hung disk must block neither the agent's loop nor the timer.
  private final BackgroundTask log = BackgroundTask.create("lease-log");
  private final BackgroundTask disk = BackgroundTask.create("lease-file");

  private volatile Optional<Lease> kept = Optional.empty();

  /**
   * @param quit stops the server at once; called when the lease has expired
   */
  public LeaseTimer(LeaseFile file, Runnable quit) {
    this.file = file;
    this.quit = quit;
  }

  /** Replaces the lease. Does nothing if it is unchanged. */
  public void setLease(Optional<Lease> lease) {
    if (lease.equals(kept)) {
      return;
    }
    kept = lease;
    disk.request(this::save);
    lease.ifPresent(held -> {
      long left = held.length().toNanos() - now().since(held.asked()).toNanos();
      clock.schedule(Duration.ofNanos(Math.max(0, left)), this::stopServerIfExpired);
    });
  }

  /** Returns the lease if it should have been renewed by now. */
  public Optional<Lease> findOverdueLease() {
    return kept.filter(lease -> lease.isOverdue(now()));
  }

  private void save() {
    try {
      file.save(kept);
    } catch (IOException e) {
      // The next agent would find an older lease and stop the server too early, which is safe.
      LOGGER.warn(
          "cannot save the lease; an agent that restarts may stop PostgreSQL too early: {}",
          FailureText.describe(e));
    }
  }

  /**
   * Stops the server if the lease has expired. Repeats this until the agent's loop has seen the
   * server down and dropped the lease, or a new lease has arrived.
   */
  private void stopServerIfExpired() {
    if (kept.filter(lease -> lease.isExpired(now())).isEmpty()) {
      return;
    }
    log.request(() ->
        LOGGER.error(
            "no manager renewed the lease in time, and not all other nodes confirmed that they still follow this primary, so PostgreSQL is stopped and writes fail; a primary"
                + " is chosen again when a majority of the managers answers"));
    clock.schedule(Duration.ofMillis(AGAIN_MILLIS), this::stopServerIfExpired);
    quit.run();
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }

  @Override
  public void close() {
    clock.cancel();
    disk.shutDown();
    var _ = disk.awaitIdle(Duration.ofSeconds(1)); // the next agent needs the last renewal
  }
}
