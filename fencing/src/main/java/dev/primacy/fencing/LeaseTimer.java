package dev.primacy.fencing;

import dev.primacy.core.order.Lease;
import dev.primacy.core.time.MonoTime;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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
  private final ScheduledExecutorService clock =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("lease").daemon().factory());
  // A thread of its own, because a hanging disk must block neither the agent's loop nor the
  // timer.
  private final ExecutorService disk =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("lease-file").daemon().factory());

  private volatile Optional<Lease> kept = Optional.empty();

  /**
   * @param quit stops the server at once; called when the lease has expired
   */
  public LeaseTimer(LeaseFile file, Runnable quit) {
    this.file = file;
    this.quit = quit;
  }

  /** Replaces the lease. Does nothing if it is unchanged. */
  public void keep(Optional<Lease> lease) {
    if (lease.equals(kept)) {
      return;
    }
    kept = lease;
    disk.execute(() -> save(lease));
    lease.ifPresent(held -> {
      long left = held.length().toNanos() - now().since(held.asked()).toNanos();
      var _ = clock.schedule(this::endIfOver, Math.max(0, left), TimeUnit.NANOSECONDS);
    });
  }

  /** Returns the lease if it should have been renewed by now. */
  public Optional<Lease> overdue() {
    return kept.filter(lease -> lease.isOverdue(now()));
  }

  private void save(Optional<Lease> lease) {
    if (!lease.equals(kept)) {
      return; // a newer lease is saved next
    }
    try {
      file.save(lease);
    } catch (IOException e) {
      // The next agent would find an older lease and stop the server too early, which is safe.
      LOGGER.warn(
          "cannot save the lease; an agent that restarts may stop PostgreSQL too early: {}",
          FailureText.of(e));
    }
  }

  /**
   * Stops the server if the lease has expired. Repeats this until the agent's loop has seen the
   * server down and dropped the lease, or a new lease has arrived.
   */
  private void endIfOver() {
    if (kept.filter(lease -> lease.isOver(now())).isEmpty()) {
      return;
    }
    LOGGER.error(
        "no manager renewed the lease in time, and not all other nodes confirmed this primary, so PostgreSQL is stopped and writes fail; a primary"
            + " is chosen again when a majority of the managers answers");
    try {
      quit.run();
    } catch (RuntimeException e) {
      LOGGER.error("cannot stop PostgreSQL after the end of its lease; trying again", e);
    }
    var _ = clock.schedule(this::endIfOver, AGAIN_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }

  @Override
  public void close() {
    clock.shutdownNow();
    disk.shutdown();
    try {
      var _ = disk.awaitTermination(1, TimeUnit.SECONDS); // the next agent needs the last renewal
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
