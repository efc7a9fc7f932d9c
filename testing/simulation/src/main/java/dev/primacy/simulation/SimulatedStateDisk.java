package dev.primacy.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The simulated disk that holds an agent's state file. Its writes can hang or fail. */
final class SimulatedStateDisk {

  private final List<Runnable> waiting = new ArrayList<>();
  private boolean hangs;
  private boolean fails;

  void hang(boolean on) {
    hangs = on;
    if (!on) {
      List<Runnable> writes = List.copyOf(waiting);
      waiting.clear();
      writes.forEach(Runnable::run);
    }
  }

  void fail(boolean on) {
    fails = on;
  }

  /**
   * Writes and syncs a file.
   *
   * @param end receives whether the write succeeded, as soon as that is known
   */
  void write(Consumer<Boolean> end) {
    if (hangs) {
      waiting.add(() -> write(end));
    } else {
      end.accept(!fails);
    }
  }
}
