package dev.primacy.consensus.ratis;

import dev.primacy.consensus.LogListener;
import dev.primacy.consensus.ReplicatedLog.Published;
import dev.primacy.core.id.ManagerId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers Ratis' callbacks to the listeners, in order and on a separate thread. Ratis makes some
 * callbacks while it holds locks, and all of them on threads that heartbeats depend on.
 */
final class RaftEvents<S> implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(RaftEvents.class);

  /**
   * There are only a few events per second, so a queue of this length means that a listener hangs.
   */
  private static final int LIMIT = 4096;

  private final Deque<Event> queue = new ArrayDeque<>();
  private final List<LogListener<S>> listeners = new CopyOnWriteArrayList<>();
  // The listeners that have not been notified of a failure yet.
  private final List<LogListener<S>> awaitingFailure = new CopyOnWriteArrayList<>();
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
  private final Thread thread;
  private boolean closed;

  // The values that the listeners received last. Only the delivery thread uses these fields.
  private @Nullable Published<S> published;
  private OptionalLong leadsIn = OptionalLong.empty();
  private Optional<ManagerId> leader = Optional.empty();

  private sealed interface Event {
    record Applied<S>(Published<S> published) implements Event {}

    record Other(Runnable task) implements Event {}
  }

  RaftEvents(String name) {
    thread = Thread.ofPlatform().name(name + "-log-events").daemon().unstarted(this::deliver);
    thread.start();
  }

  void postApplied(Published<S> next) {
    post(new Event.Applied<>(next));
  }

  void postLeadershipGained(long term) {
    run(() -> notifyLeadership(OptionalLong.of(term)));
  }

  void postLeadershipLost() {
    run(() -> notifyLeadership(OptionalLong.empty()));
  }

  /**
   * Corrects the listeners if two Ratis threads reported leadership changes in the wrong order.
   *
   * @param ledTerm called only after all earlier events were delivered. An earlier answer could be
   *     older than the events that it corrects, and a leader would never hear that it leads
   */
  void correctLeadership(Supplier<OptionalLong> ledTerm) {
    run(() -> notifyLeadership(ledTerm.get()));
  }

  private void notifyLeadership(OptionalLong term) {
    if (leadsIn.equals(term)) {
      return;
    }
    if (leadsIn.isPresent()) {
      listeners.forEach(LogListener::onLeadershipLost);
    }
    leadsIn = term;
    term.ifPresent(led -> listeners.forEach(listener -> listener.onLeadershipGained(led)));
  }

  void postLeaderChanged(Optional<ManagerId> known) {
    run(() -> {
      if (!leader.equals(known)) {
        leader = known;
        listeners.forEach(listener -> listener.onLeaderChanged(known));
      }
    });
  }

  void addListener(LogListener<S> listener) {
    run(() -> {
      Published<S> latest = published;
      if (latest != null) {
        listener.onApplied(latest.state(), latest.index(), latest.term());
      }
      listener.onLeaderChanged(leader);
      leadsIn.ifPresent(listener::onLeadershipGained);
      listeners.add(listener);
    });
    awaitingFailure.add(listener);
    String reason = failure.get();
    if (reason != null) {
      notifyListeners(reason);
    }
  }

  /** Runs {@code task} after all events that were posted before it. */
  void run(Runnable task) {
    post(new Event.Other(task));
  }

  /**
   * Reports only the first failure, on a thread of its own: the listeners' thread may be what
   * hangs.
   */
  void reportFailure(String reason) {
    if (isClosed() || !failure.compareAndSet(null, reason)) {
      return;
    }
    LOGGER.error("this manager can no longer take part in the Raft group: {}", reason);
    notifyListeners(reason);
  }

  private void notifyListeners(String reason) {
    Thread.ofPlatform().name("log-failed").daemon().start(() -> notifyEachOnce(reason));
  }

  private void notifyEachOnce(String reason) {
    for (LogListener<S> listener : List.copyOf(awaitingFailure)) {
      if (awaitingFailure.remove(listener)) {
        listener.onFailure(reason);
      }
    }
  }

  private void post(Event event) {
    synchronized (queue) {
      if (closed) {
        return;
      }
      if (event instanceof Event.Applied && queue.peekLast() instanceof Event.Applied) {
        queue.removeLast();
      }
      if (queue.size() < LIMIT) {
        queue.addLast(event);
        queue.notifyAll();
        return;
      }
    }
    reportFailure(LIMIT + " events of the Raft log are waiting, because a listener hangs");
  }

  private void deliver() {
    try {
      for (Event event = takeNext(); event != null; event = takeNext()) {
        switch (event) {
          case Event.Applied<?> applied -> notifyApplied(applied);
          case Event.Other other -> other.task().run();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOGGER.error("a listener of the Raft log failed", e);
      reportFailure("a listener of the Raft log failed: " + e);
    }
  }

  @SuppressWarnings("unchecked") // only postApplied() creates these events
  private void notifyApplied(Event.Applied<?> event) {
    Published<S> next = ((Event.Applied<S>) event).published();
    published = next;
    listeners.forEach(listener -> listener.onApplied(next.state(), next.index(), next.term()));
  }

  private @Nullable Event takeNext() throws InterruptedException {
    synchronized (queue) {
      while (queue.isEmpty() && !closed) {
        queue.wait();
      }
      return queue.pollFirst();
    }
  }

  private boolean isClosed() {
    synchronized (queue) {
      return closed;
    }
  }

  /** Accepts no more events. Those already posted, including answers, are still delivered. */
  @Override
  public void close() {
    synchronized (queue) {
      closed = true;
      queue.notifyAll();
    }
  }
}
