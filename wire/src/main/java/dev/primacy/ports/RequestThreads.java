package dev.primacy.ports;

import dev.primacy.os.TaskSupervisor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the pages and TLS handshakes of one HTTP port, each on its own thread. The caller with the
 * fewest threads comes first. With a plain pool, health checks would wait behind a flood.
 */
final class RequestThreads implements AutoCloseable {

  /** Limits the heap, because each running page has its own buffers. */
  private static final int MAX_THREADS = 50;

  private static final int MAX_THREADS_PER_CALLER = MAX_THREADS / 2;

  private record Task(HttpConnection connection, String caller, Runnable work) {}

  // Guarded by this. An open connection has at most one task.
  private final List<Task> waiting = new ArrayList<>();
  private final Map<Thread, String> running = new HashMap<>();

  /** Never blocks. The work is dropped if its connection is closed before its turn. */
  synchronized void execute(HttpConnection connection, String caller, Runnable work) {
    waiting.add(new Task(connection, caller, work));
    startNext();
  }

  private void startNext() {
    waiting.removeIf(task -> !task.connection().isOpen());
    if (running.size() < MAX_THREADS) {
      findNext().ifPresent(this::start);
    }
  }

  private Optional<Task> findNext() {
    return waiting.stream()
        .min(Comparator.comparingInt(this::countThreadsOfCaller))
        .filter(task -> countThreadsOfCaller(task) < MAX_THREADS_PER_CALLER);
  }

  private int countThreadsOfCaller(Task task) {
    return Collections.frequency(running.values(), task.caller());
  }

  private void start(Task task) {
    waiting.remove(task);
    try {
      running.put(TaskSupervisor.spawn("http-request", () -> run(task)), task.caller());
    } catch (OutOfMemoryError _) {
      // The host allows no further thread now. The port must work again afterwards.
      task.connection().abort();
    }
  }

  private void run(Task task) {
    try {
      task.work().run();
    } finally {
      synchronized (this) {
        running.remove(Thread.currentThread());
        startNext();
      }
    }
  }

  /** Call it when all connections are closed. */
  @Override
  public synchronized void close() {
    running.keySet().forEach(Thread::interrupt);
  }
}
