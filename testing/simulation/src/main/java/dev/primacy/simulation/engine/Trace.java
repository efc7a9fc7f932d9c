package dev.primacy.simulation.engine;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;

/**
 * The latest events of a simulated run, as text. The trace is off while seeds are searched. A seed
 * that fails is run once more with it on.
 */
public final class Trace {

  private final EventScheduler clock;
  private final int kept;
  private final ArrayDeque<String> lines = new ArrayDeque<>();

  /**
   * @param kept number of lines to keep; 0 switches the trace off
   */
  public Trace(EventScheduler clock, int kept) {
    this.clock = clock;
    this.kept = kept;
  }

  public boolean isOn() {
    return kept > 0;
  }

  /** Adds a line if the trace is on. */
  public void say(Supplier<String> line) {
    if (!isOn()) {
      return;
    }
    if (lines.size() == kept) {
      lines.removeFirst();
    }
    lines.add("%10.1f ms  %s".formatted(clock.micros() / 1000.0, line.get()));
  }

  public List<String> lines() {
    return List.copyOf(lines);
  }
}
