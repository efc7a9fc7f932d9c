package dev.primacy.manager.rpc;

import dev.primacy.api.v1.OrderRecord;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes answered requests to the Raft log, in the background and in their order. Some requests are
 * made while no manager leads, so it repeats each one until there is a leader.
 */
public final class AuditQueue implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AuditQueue.class);
  private static final int MOST_WAITING = 100;
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final BlockingQueue<OrderRecord> waiting = new ArrayBlockingQueue<>(MOST_WAITING);
  private final Thread thread;

  /**
   * @param log writes one request, or throws {@link StatusRuntimeException}
   */
  public AuditQueue(Consumer<OrderRecord> log) {
    thread = Thread.ofVirtual().name("audit").start(() -> run(log));
  }

  public void add(OrderRecord request) {
    if (!waiting.offer(request)) {
      LOG.warn(
          "too many requests wait for a leader, so the history will lack: {}", request.getOrder());
    }
  }

  private void run(Consumer<OrderRecord> log) {
    try {
      while (true) {
        OrderRecord request = waiting.take();
        while (!isWritten(request, log)) {
          Thread.sleep(PAUSE);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isWritten(OrderRecord request, Consumer<OrderRecord> log) {
    try {
      log.accept(request);
      return true;
    } catch (StatusRuntimeException e) {
      LOG.debug("a request is not in the history yet", e);
      return false;
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
