package dev.primacy.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Holds the newest known topology of each cluster. One thread updates it, and others read it. A
 * topology that is older than the known one is ignored, whichever manager sent it.
 */
final class TopologyCache {

  private final LongSupplier nanoClock;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final SortedMap<String, Topology> newest = new TreeMap<>();
  private final List<ListenerQueue> listeners = new ArrayList<>();
  private OptionalLong confirmedAtNanos = OptionalLong.empty();
  private Optional<String> closed = Optional.empty();

  TopologyCache(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Takes a topology that a manager sent. */
  void update(Topology received) {
    runLocked(() -> {
      Topology known = newest.get(received.cluster());
      if (known == null || !(received.isOlderThan(known) || received.equals(known))) {
        newest.put(received.cluster(), received);
        listeners.forEach(listener -> listener.offer(received));
        changed.signalAll();
      }
    });
  }

  /** The highest revision of any cluster. */
  long highestRevision() {
    return all().stream().mapToLong(Topology::revision).max().orElse(0);
  }

  /**
   * Notes that the known topologies are current. A manager confirmed that: it knows a leader, and
   * its log reaches at least as far.
   */
  void confirmCurrent() {
    runLocked(() -> {
      confirmedAtNanos = OptionalLong.of(nanoClock.getAsLong());
      changed.signalAll();
    });
  }

  List<Topology> all() {
    lock.lock();
    try {
      return List.copyOf(newest.values());
    } finally {
      lock.unlock();
    }
  }

  Optional<KnownTopology> find(String cluster) {
    lock.lock();
    try {
      return Optional.ofNullable(newest.get(cluster)).map(t -> new KnownTopology(t, age()));
    } finally {
      lock.unlock();
    }
  }

  /** Adds a listener, which first gets all topologies that are already known. */
  void add(ListenerQueue listener) {
    runLocked(() -> {
      listeners.add(listener);
      newest.values().forEach(listener::offer);
    });
  }

  void remove(ListenerQueue listener) {
    runLocked(() -> listeners.remove(listener));
  }

  Topology await(String cluster, Predicate<Topology> wanted, Duration timeout)
      throws InterruptedException, TimeoutException {
    long left = timeout.toNanos();
    lock.lockInterruptibly();
    try {
      while (true) {
        if (closed.isPresent()) {
          throw new IllegalStateException(closed.get());
        }
        Topology known = newest.get(cluster);
        if (known != null && wanted.test(known)) {
          return known;
        }
        if (left <= 0) {
          throw new TimeoutException(
              "waited %d ms for %s; the last known state is %s"
                  .formatted(timeout.toMillis(), cluster, known));
        }
        left = changed.awaitNanos(left);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Ends all waiting calls with this reason. */
  void close(String why) {
    runLocked(() -> {
      closed = Optional.of(why);
      changed.signalAll();
    });
  }

  private Optional<Duration> age() {
    return confirmedAtNanos.isPresent()
        ? Optional.of(Duration.ofNanos(nanoClock.getAsLong() - confirmedAtNanos.getAsLong()))
        : Optional.empty();
  }

  private void runLocked(Runnable change) {
    lock.lock();
    try {
      change.run();
    } finally {
      lock.unlock();
    }
  }
}
