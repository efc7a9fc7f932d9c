package dev.primacy.harness;

import java.util.List;
import java.util.stream.IntStream;

/** Keeps each core of this machine busy with a loop, until it is closed. */
public final class BusyCores implements AutoCloseable {

  private final List<Thread> threads;
  private volatile boolean isBusy = true;

  private BusyCores() {
    threads =
        IntStream.range(0, Runtime.getRuntime().availableProcessors())
            .mapToObj(i -> Thread.ofPlatform().name("busy-" + i).daemon().unstarted(this::burn))
            .toList();
  }

  public static BusyCores start() {
    BusyCores cores = new BusyCores();
    cores.threads.forEach(Thread::start);
    return cores;
  }

  public int count() {
    return threads.size();
  }

  private void burn() {
    while (isBusy) {
      Thread.onSpinWait();
    }
  }

  @Override
  public void close() {
    isBusy = false;
  }
}
