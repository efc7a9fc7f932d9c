package dev.primacy.manager.rpc;

import dev.primacy.api.v1.RequestRecord;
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

  private static final Logger LOGGER = LoggerFactory.getLogger(AuditQueue.class);
  private static final int MAX_WAITING = 100;
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final BlockingQueue<RequestRecord> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
  private final Thread thread;

  /**
   * @param log writes one request, or throws {@link StatusRuntimeException}
   */
  public AuditQueue(Consumer<RequestRecord> log) {
    thread = Thread.ofVirtual().name("audit").start(() -> run(log));
  }

  public void add(RequestRecord request) {
    if (!waiting.offer(request)) {
      LOGGER.warn(
          "too many requests wait for a leader, so the history will lack: {}",
          request.getRequest());
    }
  }

  private void run(Consumer<RequestRecord> log) {
    try {
      while (true) {
        RequestRecord request = waiting.take();
        while (!isWritten(request, log)) {
          Thread.sleep(INTERVAL);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isWritten(RequestRecord request, Consumer<RequestRecord> log) {
    try {
      log.accept(request);
      return true;
    } catch (StatusRuntimeException e) {
      LOGGER.debug("a request is not in the history yet", e);
      return false;
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
