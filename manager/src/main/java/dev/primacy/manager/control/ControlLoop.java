package dev.primacy.manager.control;

import dev.primacy.consensus.LogListener;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.Controller;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the controllers of all clusters in one thread. It takes inputs from a bounded queue, and
 * gives each to the controller of its cluster. Then it passes on the actions that the controller
 * asks for.
 *
 * <p>Only this thread uses the controllers. Other threads add inputs to the queue and do not wait.
 */
public final class ControlLoop implements Runnable, LogListener<AllClusters> {

  private static final int OBSERVATIONS = 65_536;
  // The second half is reserved for inputs that nobody repeats.
  private static final int INBOX = 2 * OBSERVATIONS;
  private static final long TICK_NANOS = 100_000_000L;
  private static final long MAX_IDLE_NANOS = 500_000_000L;

  /** The state of one cluster after the last input. Any thread may read it. */
  public record Snapshot(ClusterView view, Optional<NoActionReason> waiting) {}

  private sealed interface Event {
    record ToCluster(ClusterId cluster, ControllerInput input) implements Event {}

    record Applied(AllClusters states) implements Event {}

    record Leadership(OptionalLong term) implements Event {}
  }

  /** Carries out the actions that the controllers ask for, outside the control thread. */
  public interface Effects {
    void run(ClusterId cluster, ControllerOutput output);
  }

  private final IntSupplier managers;
  private final SortedMap<ClusterId, SortedMap<NodeId, NodeHighWaterMark>> remembered;
  private final Effects effects;
  private final Consumer<Snapshot> published;
  private final Consumer<ClusterId> removed;
  private final Consumer<String> fatal;
  private final Runnable onIteration;

  private final BlockingQueue<Event> inbox = new ArrayBlockingQueue<>(INBOX);
  private final ConcurrentSkipListMap<ClusterId, Snapshot> snapshots =
      new ConcurrentSkipListMap<>();
  private final SortedMap<ClusterId, Controller> controllers = new TreeMap<>();
  private OptionalLong term = OptionalLong.empty();
  private int counted;
  private long lastTick = System.nanoTime();
  // No controller needs a tick before this time.
  private long idleUntil = lastTick;
  private volatile boolean running = true;

  /**
   * @param managers the present number of managers, including this one
   * @param remembered how far each node had come when this manager last ran
   * @param published receives the state of a cluster whenever it may have changed, on the control
   *     thread
   * @param removed receives each cluster that has left the replicated state, on the control thread
   * @param fatal ends the process, with the reason
   * @param onIteration called after each iteration, to show that the loop works
   */
  public ControlLoop(
      IntSupplier managers,
      SortedMap<ClusterId, SortedMap<NodeId, NodeHighWaterMark>> remembered,
      Effects effects,
      Consumer<Snapshot> published,
      Consumer<ClusterId> removed,
      Consumer<String> fatal,
      Runnable onIteration) {
    this.managers = managers;
    this.counted = managers.getAsInt();
    this.remembered = remembered;
    this.effects = effects;
    this.published = published;
    this.removed = removed;
    this.fatal = fatal;
    this.onIteration = onIteration;
  }

  /** Returns the newest snapshot of each cluster. */
  public SortedMap<ClusterId, Snapshot> snapshots() {
    return snapshots;
  }

  /**
   * Takes an input from any thread. Under overload, observations are dropped, because they are
   * repeated. No other input is ever dropped: a controller might wait for it for ever.
   */
  public void post(ClusterId cluster, ControllerInput input) {
    boolean isRepeated =
        input instanceof ControllerInput.Reported
            || input instanceof ControllerInput.Probed
            || input instanceof ControllerInput.Asked
            || input instanceof ControllerInput.Tick;
    if (!isRepeated || inbox.size() < OBSERVATIONS) {
      mustPost(new Event.ToCluster(cluster, input));
    }
  }

  @Override
  public void applied(AllClusters states, long index, long ofTerm) {
    mustPost(new Event.Applied(states));
  }

  @Override
  public void leads(long newTerm) {
    mustPost(new Event.Leadership(OptionalLong.of(newTerm)));
  }

  @Override
  public void follows() {
    mustPost(new Event.Leadership(OptionalLong.empty()));
  }

  @Override
  public void leader(Optional<ManagerId> leader) {}

  @Override
  public void failed(String reason) {
    fatal.accept(reason);
  }

  public void stop() {
    running = false;
  }

  @Override
  public void run() {
    try {
      while (running) {
        take(inbox.poll(nanosUntilTick(), TimeUnit.NANOSECONDS));
        onIteration.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      fatal.accept(
          "a bug in the control loop: " + e); // a controller in an unknown state must not continue
      throw e;
    }
  }

  private void mustPost(Event event) {
    if (!inbox.offer(event)) {
      fatal.accept(
          "the control loop cannot keep up, probably because the host is overloaded: "
              + INBOX
              + " inputs are waiting");
    }
  }

  private void take(@Nullable Event first) {
    SortedSet<ClusterId> touched = new TreeSet<>();
    // Later inputs wait for the next iteration. Otherwise a steady flow would keep all results
    // unpublished.
    int waiting = inbox.size();
    for (Event event = first; event != null; event = waiting-- > 0 ? inbox.poll() : null) {
      switch (event) {
        case Event.ToCluster(var cluster, var input) -> on(cluster, input, touched);
        case Event.Applied(var states) -> applied(states, touched);
        case Event.Leadership(var newTerm) -> {
          term = newTerm;
          ControllerInput input =
              newTerm.isPresent()
                  ? new ControllerInput.LeadershipGained(newTerm.getAsLong())
                  : new ControllerInput.LeadershipLost();
          controllers.keySet().forEach(cluster -> on(cluster, input, touched));
        }
      }
    }
    tickIfDue(touched);
    touched.forEach(this::snapshot);
  }

  private void applied(AllClusters states, SortedSet<ClusterId> touched) {
    for (Controller controller : List.copyOf(controllers.values())) {
      ClusterState known = controller.state();
      // After a snapshot of the log, a new cluster may have the name already.
      if (states.wasDeleted(known.id(), known.generation(), known.epoch(), known.revision())
          || states.find(known.id()).isEmpty()) {
        controllers.remove(known.id());
        snapshots.remove(known.id());
        removed.accept(known.id());
      }
    }

    states.byId().values().forEach(state -> applied(states, state, touched));
  }

  private void applied(AllClusters states, ClusterState state, SortedSet<ClusterId> touched) {
    ClusterId cluster = state.id();
    Controller known = controllers.get(cluster);
    if (known == null) {
      SortedMap<NodeId, NodeHighWaterMark> nodes =
          new TreeMap<>(remembered.getOrDefault(cluster, Collections.emptySortedMap()));
      nodes.values().removeIf(mark -> wasDeleted(states, cluster, mark.accepted()));
      controllers.put(cluster, new Controller(state, counted, nodes));
      term.ifPresent(t -> on(cluster, new ControllerInput.LeadershipGained(t), touched));
      touched.add(cluster);
    } else if (!known.state().equals(state)) {
      on(cluster, new ControllerInput.Committed(state), touched);
    }
  }

  private static boolean wasDeleted(AllClusters states, ClusterId cluster, OrderStamp order) {
    return states.wasDeleted(cluster, order.generation(), order.epoch(), order.index());
  }

  private void tickIfDue(SortedSet<ClusterId> touched) {
    // Every input tells a controller the time.
    if (nanosUntilTick() <= 0 || touched.containsAll(controllers.keySet())) {
      lastTick = System.nanoTime();
      idleUntil = lastTick + MAX_IDLE_NANOS;
      count(touched);
      snapshots.forEach((cluster, last) -> {
        if (!touched.contains(cluster)) {
          tickUnlessIdle(cluster, last.view().calmUntil(), touched);
        }
      });
    }
  }

  private void tickUnlessIdle(ClusterId cluster, MonoTime idle, SortedSet<ClusterId> touched) {
    if (idle.nanos() - lastTick > 0) {
      wakeBy(idle);
    } else {
      on(cluster, new ControllerInput.Tick(), touched);
    }
  }

  private void wakeBy(MonoTime time) {
    idleUntil += Math.min(0, time.nanos() - idleUntil);
  }

  private long nanosUntilTick() {
    return lastTick + Math.max(TICK_NANOS, idleUntil - lastTick) - System.nanoTime();
  }

  private void count(SortedSet<ClusterId> touched) {
    int now = managers.getAsInt();
    if (now != counted) {
      counted = now;
      controllers
          .keySet()
          .forEach(cluster -> on(cluster, new ControllerInput.ManagersCounted(now), touched));
    }
  }

  private void on(ClusterId cluster, ControllerInput input, SortedSet<ClusterId> touched) {
    Controller controller = controllers.get(cluster);
    if (controller == null) {
      return;
    }
    for (ControllerOutput output : controller.on(input, now())) {
      effects.run(cluster, output);
    }
    touched.add(cluster);
  }

  private void snapshot(ClusterId cluster) {
    Controller controller = controllers.get(cluster);
    if (controller != null) {
      Snapshot snapshot = new Snapshot(controller.view(now()), controller.waiting());
      snapshots.put(cluster, snapshot);
      wakeBy(snapshot.view().calmUntil());
      published.accept(snapshot);
    }
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }
}
