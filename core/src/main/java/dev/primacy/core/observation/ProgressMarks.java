package dev.primacy.core.observation;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Keeps the high-water mark of each long task's progress counter, and so tells whether a new value
 * is progress.
 */
public final class ProgressMarks {

  // How often a counter may start again from a lower value. A rewind may fail, and so may the first
  // clone. But a task that repeats for ever makes no progress.
  private static final int MAX_SETBACKS = 2;

  private record Mark(long figure, int setbacks) {}

  private final SortedMap<String, Mark> marks = new TreeMap<>();

  /** Returns whether the task has advanced. Its first value cannot show that yet. */
  public boolean record(String work, long figure) {
    Mark before = marks.computeIfAbsent(work, _ -> new Mark(figure, 0));
    if (figure > before.figure()) {
      marks.put(work, new Mark(figure, before.setbacks()));
    } else if (figure < before.figure() && before.setbacks() < MAX_SETBACKS) {
      marks.put(work, new Mark(figure, before.setbacks() + 1));
    }
    return figure > before.figure();
  }

  public boolean isEmpty() {
    return marks.isEmpty();
  }
}
