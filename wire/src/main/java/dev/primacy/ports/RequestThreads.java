package dev.primacy.ports;

import dev.primacy.os.TaskSupervisor;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs the requests of one HTTP port, each on its own thread. If all threads are busy, it aborts
 * the slowest request. With a plain pool, a few slow callers would make all health checks fail.
 *
 * <p>An interrupt aborts a request, because it closes the channel. The server's own {@code
 * maxReqTime} and {@code maxRspTime} would not do: they close a TLS connection by writing to it, so
 * one caller that does not read would block the whole port.
 */
final class RequestThreads implements Executor, AutoCloseable {

  /** Limits the heap, because each running request has its own buffers. */
  static final int MAX_THREADS = 50;

  private static final Duration READ_GRACE_PERIOD = Duration.ofMillis(100);
  // A load balancer has timed out by then.
  private static final Duration ANSWER_GRACE_PERIOD = Duration.ofSeconds(5);
  // After the grace period, and also if no other request waits.
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration TIMEOUT_CHECK_INTERVAL = Duration.ofSeconds(5);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(10);

  private final BlockingQueue<Runnable> waiting =
      new LinkedBlockingQueue<>(HttpListener.MAX_CONNECTIONS);
  // Guarded by this. The nanoTime at which the grace period of each running request ends.
  private final Map<Thread, Long> running = new HashMap<>();
  private volatile boolean isClosed;

  private RequestThreads() {}

  static RequestThreads start() {
    RequestThreads threads = new RequestThreads();
    var _ = TaskSupervisor.spawn("http-port", threads::startAll);
    return threads;
  }

  /** Never blocks, because the server's one thread also frees the buffers of finished requests. */
  @Override
  public void execute(Runnable request) {
    waiting.add(request);
  }

  /** Gives the calling thread time for its answer. */
  synchronized void onRequestRead() {
    running.put(Thread.currentThread(), System.nanoTime() + ANSWER_GRACE_PERIOD.toNanos());
  }

  private void startAll() {
    try {
      while (!isClosed) {
        Runnable request = waiting.poll(TIMEOUT_CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        abortTimedOut();
        if (request != null) {
          startWhenPossible(request);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void startWhenPossible(Runnable request) throws InterruptedException {
    while (!isClosed && !tryToStart(request)) {
      abortSlowest();
      wait(RETRY_INTERVAL.toMillis());
    }
  }

  private boolean tryToStart(Runnable request) {
    if (running.size() >= MAX_THREADS) {
      return false;
    }
    try {
      Thread thread = TaskSupervisor.spawn("http-request", () -> run(request));
      running.put(thread, System.nanoTime() + READ_GRACE_PERIOD.toNanos());
      return true;
    } catch (OutOfMemoryError e) {
      return false; // The host allows no further thread now. The port must work again afterwards.
    }
  }

  private void run(Runnable request) {
    try {
      request.run();
    } finally {
      synchronized (this) {
        running.remove(Thread.currentThread());
        notifyAll();
      }
    }
  }

  private void abortSlowest() {
    long now = System.nanoTime();
    running.entrySet().stream()
        .filter(entry -> now - entry.getValue() >= 0 && !entry.getKey().isInterrupted())
        .max(Comparator.comparingLong(entry -> now - entry.getValue()))
        .ifPresent(entry -> entry.getKey().interrupt());
  }

  private synchronized void abortTimedOut() {
    long now = System.nanoTime();
    running.forEach((thread, graceEnd) -> {
      if (now - graceEnd >= TIMEOUT.toNanos()) {
        thread.interrupt();
      }
    });
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    running.keySet().forEach(Thread::interrupt);
  }
}
