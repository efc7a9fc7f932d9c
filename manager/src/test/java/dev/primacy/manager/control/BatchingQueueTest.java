package dev.primacy.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class BatchingQueueTest {
  private static final long NEVER = Duration.ofDays(1).toNanos();
  private static final long SOON = Duration.ofMillis(20).toNanos();

  private final BatchingQueue<String> queue = new BatchingQueue<>(10, "routine"::equals);

  @Test
  void anUrgentElementEndsTheWaitAndOvertakesNone() throws Exception {
    queue.offer("routine");
    var taken = new FutureTask<>(() -> queue.takeAll(System.nanoTime() + NEVER, NEVER));
    Thread reader = Thread.ofPlatform().daemon().start(taken);
    await().forever().until(() -> reader.getState() == Thread.State.TIMED_WAITING);

    queue.offer("urgent");

    assertThat(taken.get()).containsExactly("routine", "urgent");
  }

  @Test
  void theWaitEndsWithTheDelayOrTheDeadline() throws InterruptedException {
    queue.offer("routine");
    assertThat(queue.takeAll(System.nanoTime() + NEVER, SOON)).hasSize(1);
    queue.offer("routine");
    assertThat(queue.takeAll(System.nanoTime() + SOON, NEVER)).hasSize(1);
  }
}
