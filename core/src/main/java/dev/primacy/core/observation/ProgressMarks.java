package dev.primacy.core.observation;

import java.util.SortedMap;
import java.util.TreeMap;

/** Keeps the highest figure of each long work, and so tells whether a new figure is progress. */
public final class ProgressMarks {

  // A rewind may fail, and so may the first clone. But work that repeats for ever is no progress.
  private static final int MAX_SETBACKS = 2;

  private record Mark(long figure, int setbacks) {}

  private final SortedMap<String, Mark> marks = new TreeMap<>();

  /** Returns whether the work has advanced. Its first figure cannot show that yet. */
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
