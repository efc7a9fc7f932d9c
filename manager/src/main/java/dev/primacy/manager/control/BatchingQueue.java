package dev.primacy.manager.control;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A bounded queue for one reader, in which elements that are not urgent wait for more. The order is
 * kept.
 */
final class BatchingQueue<T> {
  private final BlockingQueue<T> queue;
  private final Predicate<T> mayWait;
  private final Semaphore urgent = new Semaphore(0);

  BatchingQueue(int capacity, Predicate<T> mayWait) {
    this.queue = new ArrayBlockingQueue<>(capacity);
    this.mayWait = mayWait;
  }

  int size() {
    return queue.size();
  }

  /** Returns false if the queue is full. */
  boolean offer(T element) {
    boolean isAdded = queue.offer(element);
    if (!mayWait.test(element)) {
      urgent.release();
    }
    return isAdded;
  }

  /**
   * Returns all elements as soon as one is urgent, the first has waited for {@code delayNanos}, or
   * {@link System#nanoTime} has reached {@code deadline}.
   */
  List<T> takeAll(long deadline, long delayNanos) throws InterruptedException {
    List<T> all = new ArrayList<>();
    T first = queue.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    if (first != null) {
      all.add(first);
      if (mayWait.test(first)) {
        boolean _ =
            urgent.tryAcquire(
                Math.min(delayNanos, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
      }
    }
    // In this order, no urgent element stays behind without its permit.
    urgent.drainPermits();
    queue.drainTo(all);
    return all;
  }
}
