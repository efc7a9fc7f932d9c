package dev.primacy.client;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers topologies to one listener, in one thread at a time. Of each cluster it keeps only the
 * newest topology that is not delivered yet. So a slow listener delays no other, and still gets the
 * final state.
 */
final class ListenerQueue {

  private final Consumer<Topology> consumer;
  private final Executor executor;
  private final SortedMap<String, Topology> pending = new TreeMap<>();
  private boolean running;
  private boolean closed;

  ListenerQueue(Consumer<Topology> consumer, Executor executor) {
    this.consumer = consumer;
    this.executor = executor;
  }

  /** Queues a topology for delivery. It never blocks. */
  synchronized void offer(Topology topology) {
    pending.put(topology.cluster(), topology);
    startDelivery();
  }

  /** Ends the delivery. Only a call that has already begun is completed. */
  synchronized void close() {
    closed = true;
    pending.clear();
  }

  private synchronized void startDelivery() {
    if (running || closed || pending.isEmpty()) {
      return;
    }
    running = true;
    try {
      executor.execute(this::deliverAll);
    } catch (RejectedExecutionException e) {
      closed = true; // the client is closed
    } catch (OutOfMemoryError e) {
      running = false; // no thread could start, so the next topology tries again
      throw e;
    }
  }

  private void deliverAll() {
    try {
      for (Topology next = takeNext(); next != null; next = takeNext()) {
        consumer.accept(next);
      }
    } finally {
      // This also runs if the listener threw; its thread's handler reports the exception.
      restartDelivery();
    }
  }

  private synchronized @Nullable Topology takeNext() {
    return pending.isEmpty() ? null : pending.remove(pending.firstKey());
  }

  private synchronized void restartDelivery() {
    running = false;
    startDelivery();
  }
}
