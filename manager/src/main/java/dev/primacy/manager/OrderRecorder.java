package dev.primacy.manager;

import dev.primacy.api.v1.OrderRecord;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes answered orders to the Raft log, in the background and in their order. Some orders are
 * given while no manager leads, so it repeats each one until there is a leader.
 */
final class OrderRecorder implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(OrderRecorder.class);
  private static final int MOST_WAITING = 100;
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final BlockingQueue<OrderRecord> waiting = new ArrayBlockingQueue<>(MOST_WAITING);
  private final Thread thread;

  /**
   * @param log writes one order, or throws {@link StatusRuntimeException}
   */
  OrderRecorder(Consumer<OrderRecord> log) {
    thread = Thread.ofVirtual().name("orders").start(() -> run(log));
  }

  void add(OrderRecord order) {
    if (!waiting.offer(order)) {
      LOG.warn("too many orders wait for a leader, so the history will lack: {}", order.getOrder());
    }
  }

  private void run(Consumer<OrderRecord> log) {
    try {
      while (true) {
        OrderRecord order = waiting.take();
        while (!isWritten(order, log)) {
          Thread.sleep(PAUSE);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isWritten(OrderRecord order, Consumer<OrderRecord> log) {
    try {
      log.accept(order);
      return true;
    } catch (StatusRuntimeException e) {
      LOG.debug("an order is not in the history yet", e);
      return false;
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
