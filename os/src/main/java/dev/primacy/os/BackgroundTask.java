package dev.primacy.os;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Work that runs under the {@link TaskSupervisor}, so that nobody waits for it. A task never runs
 * twice at once, and no exception ends its schedule.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the timer only passes work on
public final class BackgroundTask {

  /** One run. A checked exception is only counted. Any other is a bug, and is also logged. */
  @FunctionalInterface
  public interface Work {
    void run() throws Exception;
  }

  /**
   * The state of a task.
   *
   * @param running how long the current run has lasted
   * @param failures how many runs in a row have failed
   * @param failing the time since the first of them
   * @param cause why the last of them failed
   */
  public record Status(
      String name, Duration running, int failures, Duration failing, String cause) {

    /** Returns whether the failures have outlasted a restart or a failover of the server. */
    public boolean keepsFailing() {
      return failures >= 3 && failing.toSeconds() >= 30;
    }
  }

  // A task that is this long overdue is no longer needed, for example after a change of role.
  private static final Duration ABANDONED_THRESHOLD = Duration.ofSeconds(10);

  private final String name;
  private final TaskSupervisor supervisor = TaskSupervisor.current();
  private final boolean isCritical;
  private final ScheduledThreadPoolExecutor timer;
  private volatile Deadline due = Deadline.after(Duration.ZERO);

  // All guarded by this. The queue begins with the run in progress.
  private final Deque<Work> queue = new ArrayDeque<>();
  private @Nullable Thread thread;
  private boolean isShutDown;
  private boolean isCancelled;
  private boolean hasLoggedBug;
  private long startedAt;
  private long failingSince;
  private long abandonedAt;
  private int failures;
  private String cause = "";

  private BackgroundTask(String name, boolean isCritical) {
    this.name = name;
    this.isCritical = isCritical;
    timer = isCritical ? TaskSupervisor.newTimer(name) : supervisor.timer;
  }

  /** Returns a task that is due at once. */
  public static BackgroundTask create(String name) {
    return new BackgroundTask(name, false);
  }

  /**
   * Returns a task that keeps its thread until it is cancelled. It runs even if the system refuses
   * new threads.
   */
  public static BackgroundTask createCritical(String name) {
    return new BackgroundTask(name, true);
  }

  /** Makes the task due after this time, whenever it last ran. */
  public void postpone(Duration time) {
    due = Deadline.after(time);
  }

  /** Starts a run if the task is due and not in progress. It is due again after the interval. */
  public synchronized void start(Duration interval, Work work) {
    if (due.hasPassed()) {
      tryStart(interval, work);
    }
  }

  /** Like {@link #start}, for a caller that keeps the time itself. Returns whether a run begins. */
  public synchronized boolean tryStart(Duration interval, Work work) {
    if (!queue.isEmpty()) {
      return false;
    }
    postpone(interval);
    enqueue(work);
    return true;
  }

  /** Runs the work after the delay, and again one interval after the end of each run. */
  public void repeat(Duration delay, Duration interval, Work work) {
    schedule(
        delay,
        () -> {
          try {
            work.run();
          } finally {
            repeat(interval, interval, work);
          }
        });
  }

  /** Runs the work once, after the delay. */
  public void schedule(Duration delay, Work work) {
    postpone(delay);
    timer.schedule(() -> enqueue(work), delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Makes sure that a run begins after this call. Calls that arrive during a run share the next
   * one.
   */
  public synchronized void request(Work work) {
    if (queue.size() < 2) {
      enqueue(work);
    }
  }

  /** Runs the work after all earlier work of this task. */
  public synchronized void enqueue(Work work) {
    if (!isShutDown) {
      queue.add(work);
      if (queue.size() == 1) {
        timer.execute(this::dispatch);
      }
    }
  }

  private void dispatch() {
    if (isCritical) {
      runNext();
      return;
    }
    try {
      supervisor.workers.execute(this::runNext);
    } catch (OutOfMemoryError noThread) {
      countFailure(noThread);
      timer.schedule(this::dispatch, 1, TimeUnit.SECONDS);
    }
  }

  private void runNext() {
    Thread current = Thread.currentThread();
    String idleName = current.getName();
    current.setName(name);
    try {
      beginRun().run();
      clearFailures();
    } catch (RuntimeException | Error bug) {
      countFailure(bug);
      if (claimLogLine()) {
        current.getUncaughtExceptionHandler().uncaughtException(current, bug);
      }
    } catch (Exception failure) {
      countFailure(failure);
    } finally {
      finishRun();
      current.setName(idleName);
    }
  }

  private synchronized Work beginRun() {
    startedAt = System.nanoTime();
    if (startedAt - abandonedAt > 0) {
      clearFailures();
    }
    thread = Thread.currentThread();
    supervisor.runningOrFailing.add(this);
    return isCancelled ? () -> {} : queue.element();
  }

  private synchronized void finishRun() {
    thread = null;
    queue.poll();
    if (!queue.isEmpty()) {
      timer.execute(this::dispatch);
    }
    if (failures == 0) {
      supervisor.runningOrFailing.remove(this);
    }
    notifyAll();
  }

  private synchronized void countFailure(Throwable failure) {
    if (failures++ == 0) {
      failingSince = System.nanoTime();
    }
    cause = FailureText.describe(failure);
    abandonedAt = System.nanoTime() + due.remaining().plus(ABANDONED_THRESHOLD).toNanos();
    supervisor.runningOrFailing.add(this);
  }

  /** Returns true once in a series of failures, so that stack traces do not flood the log. */
  private synchronized boolean claimLogLine() {
    boolean isFirst = !hasLoggedBug && !isShutDown;
    hasLoggedBug = true;
    return isFirst;
  }

  private synchronized void clearFailures() {
    failures = 0;
    hasLoggedBug = false;
    cause = "";
  }

  synchronized Optional<Status> status(long now) {
    if (thread == null && (failures == 0 || isShutDown || now - abandonedAt > 0)) {
      supervisor.runningOrFailing.remove(this);
      return Optional.empty();
    }
    return Optional.of(
        new Status(
            name,
            Duration.ofNanos(thread == null ? 0 : now - startedAt),
            failures,
            Duration.ofNanos(failures == 0 ? 0 : now - failingSince),
            cause));
  }

  /** Accepts no more work. Work that runs or is queued is finished. */
  public synchronized void shutDown() {
    isShutDown = true;
  }

  public synchronized boolean isShutDown() {
    return isShutDown;
  }

  /** Accepts no more work, drops the queued work, and interrupts the run in progress. */
  public synchronized void cancel() {
    isShutDown = true;
    isCancelled = true;
    queue.clear();
    if (thread != null) {
      thread.interrupt();
    }
    if (isCritical) {
      timer.shutdownNow();
    }
    notifyAll();
  }

  /** Waits until no work runs or is queued. Returns false if the limit passes first. */
  public synchronized boolean awaitIdle(Duration limit) {
    Deadline deadline = Deadline.after(limit);
    try {
      while (thread != null || !queue.isEmpty()) {
        if (deadline.hasPassed()) {
          return false;
        }
        TimeUnit.NANOSECONDS.timedWait(this, deadline.remaining().toNanos());
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
