package dev.primacy.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.order.Lease;
import dev.primacy.core.time.MonoTime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LeaseTimerTest {

  private static final long WAIT_TIMEOUT_SECONDS = 30;

  @TempDir private Path directory;
  private final CompletableFuture<Long> quit = new CompletableFuture<>();
  private LeaseTimer keeper;

  @BeforeEach
  void start() {
    keeper = new LeaseTimer(new LeaseFile(directory), () -> quit.complete(System.nanoTime()));
  }

  @AfterEach
  void stop() {
    keeper.close();
  }

  private static Lease lease(long asked, long millis) {
    return new Lease(1, new MonoTime(asked), Duration.ofMillis(millis));
  }

  /** The timer must work without further calls, because the agent's loop may be blocked. */
  @Test
  void endsTheServerByItselfWhenTheLeaseIsOver() throws Exception {
    long asked = System.nanoTime();
    keeper.setLease(Optional.of(lease(asked, 100)));
    long at = quit.get(WAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    assertThat(at - asked).isGreaterThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(100));
  }

  /** One attempt may fail, for example because postmaster.pid is unreadable for a moment. */
  @Test
  void triesAgainIfTheServerCannotBeSignalled() {
    AtomicInteger attempts = new AtomicInteger();
    try (LeaseTimer stubborn =
        new LeaseTimer(
            new LeaseFile(directory),
            () -> {
              attempts.incrementAndGet();
              throw new IllegalStateException("no");
            })) {
      stubborn.setLease(Optional.of(lease(System.nanoTime(), 1)));
      await().dontCatchUncaughtExceptions().until(() -> attempts.get() > 1);
      stubborn.setLease(Optional.empty());
    }
  }

  @Test
  void goesByTheNewestLeaseAlone() throws Exception {
    long asked = System.nanoTime();
    keeper.setLease(Optional.of(lease(asked, 50)));
    keeper.setLease(Optional.of(lease(asked, 400)));
    long at = quit.get(WAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    assertThat(at - asked).isGreaterThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(400));
  }

  @Test
  void isFoundByTheNextAgentUntilItIsLaidDown() throws IOException {
    Lease lease = lease(System.nanoTime(), 60_000);
    keeper.setLease(Optional.of(lease));
    await().until(() -> new LeaseFile(directory).load().filter(lease::equals).isPresent());
    keeper.setLease(Optional.empty());
    await().until(() -> new LeaseFile(directory).load().isEmpty());
  }
}
