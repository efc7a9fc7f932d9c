package dev.primacy.simulation.engine;

import java.util.PriorityQueue;

/**
 * The simulated clock: a queue of future events, ordered by time, then by creation. Nothing else
 * happens in a run, so a seed always gives the same run.
 */
public final class EventScheduler {

  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private long micros;
  private long made;
  private long ran;

  /** Microseconds since the beginning of the run. */
  public long micros() {
    return micros;
  }

  /** Number of events that have run. */
  public long events() {
    return ran;
  }

  public void after(long delayMicros, Runnable what) {
    queue.add(new Event(micros + Math.max(0, delayMicros), made++, what));
  }

  /**
   * Runs all events that are due until {@code deadlineMicros}, and then sets the clock to that
   * time.
   */
  public void runUntil(long deadlineMicros) {
    while (hasEventUntil(deadlineMicros)) {
      step();
    }
    micros = Math.max(micros, deadlineMicros);
  }

  public boolean hasEventUntil(long deadlineMicros) {
    Event next = queue.peek();
    return next != null && next.micros <= deadlineMicros;
  }

  /** Runs the next event. */
  public void step() {
    Event next = queue.remove();
    micros = next.micros;
    ran++;
    next.what.run();
  }

  private record Event(long micros, long number, Runnable what) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(micros, other.micros);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }
}
