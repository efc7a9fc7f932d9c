package dev.primacy.simulation.engine;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A simulated operating system process, which runs, is frozen or has ended. After a freeze, it
 * first performs the actions that were due meanwhile, in order.
 */
public final class SimulatedProcess {

  private final EventScheduler clock;
  private final SeededRandom random;
  private final long pause;
  private final Deque<Runnable> backlog = new ArrayDeque<>();
  private boolean frozen;
  private boolean ended;
  private boolean catchingUp;

  /**
   * @param pause longest time between two such delayed actions, in microseconds
   */
  public SimulatedProcess(EventScheduler clock, SeededRandom random, long pause) {
    this.clock = clock;
    this.random = random;
    this.pause = pause;
  }

  /** Runs {@code action} after {@code delay} microseconds, unless the process has ended by then. */
  public void later(long delay, Runnable action) {
    clock.after(delay, () -> whenRunning(action));
  }

  /** Runs {@code action} now, or after the delayed actions. */
  public void whenRunning(Runnable action) {
    if (ended) {
      return;
    }
    if (frozen || !backlog.isEmpty()) {
      backlog.add(action);
    } else {
      action.run();
    }
  }

  public void freeze() {
    frozen = true;
  }

  public void thaw() {
    frozen = false;
    catchUp();
  }

  private void catchUp() {
    if (catchingUp || backlog.isEmpty()) {
      return;
    }
    catchingUp = true;
    clock.after(
        random.between(1, pause),
        () -> {
          catchingUp = false;
          if (!frozen && !ended) {
            backlog.remove().run();
            catchUp();
          }
        });
  }

  public void end() {
    ended = true;
    backlog.clear();
  }

  public boolean isFrozen() {
    return frozen;
  }

  public boolean isEnded() {
    return ended;
  }
}
