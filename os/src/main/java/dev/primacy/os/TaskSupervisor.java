package dev.primacy.os;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Provides the threads for all background work of one agent or manager, and knows which {@link
 * BackgroundTask}s run or fail.
 *
 * <p>Each running task has a platform thread, so none waits for another. Virtual threads would not
 * do: one that waits for a hung disk or a name server keeps its carrier, and a small host has only
 * one or two carriers.
 */
public final class TaskSupervisor implements AutoCloseable {

  private static final int IDLE_SECONDS = 10;
  private static final TaskSupervisor OF_PROCESS = new TaskSupervisor();
  private static final InheritableThreadLocal<TaskSupervisor> INSTALLED =
      new InheritableThreadLocal<>();

  final ScheduledThreadPoolExecutor timer = newTimer("task-timer");
  final ExecutorService workers =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          work -> newThread("idle", work),
          new ThreadPoolExecutor.DiscardPolicy());
  final Set<BackgroundTask> runningOrFailing = ConcurrentHashMap.newKeySet();

  private TaskSupervisor() {}

  /**
   * Creates a supervisor for the tasks that this thread and its new threads create from now on.
   * Each of the agents in a process has its own.
   */
  public static TaskSupervisor install() {
    TaskSupervisor supervisor = new TaskSupervisor();
    INSTALLED.set(supervisor);
    supervisor.timer.prestartCoreThread(); // it starts the workers, which inherit from it
    return supervisor;
  }

  /** Returns the installed supervisor, or else that of the process. */
  public static TaskSupervisor current() {
    TaskSupervisor installed = INSTALLED.get();
    return installed == null || installed.timer.isShutdown() ? OF_PROCESS : installed;
  }

  /** Runs work once, on a new thread. An exception is logged. */
  public static Thread spawn(String name, Runnable work) {
    Thread thread = newThread(name, work);
    thread.start();
    return thread;
  }

  /** Computes a value on a new thread. The caller must handle a failure. */
  public static <T> CompletableFuture<T> supplyAsync(String name, Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, task -> spawn(name, task));
  }

  /** Returns an executor for frequent short requests. The caller limits their number. */
  public Executor executor() {
    return workers;
  }

  /** Returns the status of each task that runs now or has failed in its last run. */
  public List<BackgroundTask.Status> listStatuses(long nowNanos) {
    return runningOrFailing.stream()
        .flatMap(task -> task.status(nowNanos).stream())
        .sorted(Comparator.comparing(BackgroundTask.Status::name))
        .toList();
  }

  static ScheduledThreadPoolExecutor newTimer(String name) {
    return new ScheduledThreadPoolExecutor(
        1, work -> newThread(name, work), new ThreadPoolExecutor.DiscardPolicy());
  }

  private static Thread newThread(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Starts no further work, except that of critical tasks, which their owners cancel. */
  @Override
  public void close() {
    timer.shutdownNow();
    workers.shutdown();
  }
}
