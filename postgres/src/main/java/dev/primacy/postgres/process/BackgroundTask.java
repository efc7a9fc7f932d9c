package dev.primacy.postgres.process;

import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A task that is repeated now and then in a thread of its own, so that nobody waits for it. It
 * never runs twice at once.
 */
public final class BackgroundTask {

  private final String name;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile Deadline due;

  private BackgroundTask(String name, Duration first) {
    this.name = name;
    this.due = Deadline.in(first);
  }

  /** Returns a task that is due at once. */
  public static BackgroundTask named(String name) {
    return new BackgroundTask(name, Duration.ZERO);
  }

  public boolean isDue() {
    return due.hasPassed();
  }

  /** Makes the task due after this time, whenever it last ran. */
  public void postpone(Duration time) {
    due = Deadline.in(time);
  }

  /** Begins the task if it is due and not in progress. It is due again after the pause. */
  public void start(Duration pause, Runnable task) {
    if (isDue() && busy.compareAndSet(false, true)) {
      postpone(pause);
      Thread.ofVirtual()
          .name(name)
          .start(() -> {
            try {
              task.run();
            } finally {
              busy.set(false);
            }
          });
    }
  }
}
