package dev.primacy.manager.control;

import dev.primacy.consensus.LogListener;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the controllers of all clusters in one thread. It takes inputs from a bounded queue, and
 * gives each to the controller of its cluster. Then it passes on the actions that the controllers
 * ask for.
 *
 * <p>All waiting inputs are taken before any controller decides. So a manager that falls behind
 * decides less often, and never takes its own backlog for the silence of a primary.
 *
 * <p>Only this thread uses the controllers. Other threads add inputs to the queue and do not wait.
 */
public final class ControlLoop implements Runnable, LogListener<AllClusters> {

  private static final int OBSERVATIONS = 65_536;
  // The second half is reserved for inputs that nobody repeats.
  private static final int INBOX = 2 * OBSERVATIONS;
  private static final long TICK_NANOS = 100_000_000L;
  private static final long MAX_IDLE_NANOS = 500_000_000L;
  private static final Duration OWN_STALL_THRESHOLD =
      Duration.ofNanos(MAX_IDLE_NANOS).plusMillis(250);

  // Far below what the Raft log accepts. Leases and operators need entries too.
  static final int MAX_PROPOSALS = RaftSettings.PENDING_LIMIT / 2;

  /**
   * The state of one cluster after the last input. Any thread may read it.
   *
   * @param fault the exception that its controller threw in the last minutes, if any
   * @param isOutdated whether the view is an old one, because a bug prevents a new one
   */
  public record Snapshot(
      ClusterView view,
      Optional<NoActionReason> waiting,
      Optional<String> fault,
      boolean isOutdated) {

    public Snapshot(ClusterView view, Optional<NoActionReason> waiting) {
      this(view, waiting, Optional.empty(), false);
    }
  }

  private sealed interface Event {
    record ToCluster(ClusterId cluster, ControllerInput input) implements Event {}

    record Applied(AllClusters states) implements Event {}

    record Leadership(OptionalLong term) implements Event {}
  }

  /** Carries out the actions that the controllers ask for, outside the control thread. */
  public interface Effects {
    void run(ClusterId cluster, ControllerOutput output);

    /** Returns how long this manager waits for a silent leader. */
    default Duration electionTimeout() {
      return Duration.ZERO;
    }

    /** Returns the nodes whose hosts can be switched off, with the timeout of each command. */
    default SortedMap<NodeId, Duration> fenceCommandTimeouts(ClusterId cluster) {
      return Collections.emptySortedMap();
    }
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
  private final Map<ClusterId, SupervisedController> controllers = new LinkedHashMap<>();
  // The clusters that have had an input in this iteration.
  private final Set<ClusterId> touched = new LinkedHashSet<>();
  // The clusters whose proposals found no room, oldest first.
  private final SequencedSet<ClusterId> waitingProposals = new LinkedHashSet<>();
  private int proposalsUnderWay;
  // When the inputs of this iteration had all arrived.
  private MonoTime now = new MonoTime(System.nanoTime());
  private final ReportGaps reportGaps = new ReportGaps(OWN_STALL_THRESHOLD, now);
  private OptionalLong term = OptionalLong.empty();
  private int counted;
  private long lastTick = System.nanoTime();
  // No controller needs a tick before this time.
  private long idleUntil = lastTick;
  private volatile OptionalLong leaderLostAt = OptionalLong.empty();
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

  public ReportGaps reportGaps() {
    return reportGaps;
  }

  /** Returns whether the controllers act as the leader. Only the control thread may ask. */
  public boolean isLeader() {
    return term.isPresent();
  }

  /**
   * Takes an input from any thread. Under overload, observations are dropped, because they are
   * repeated. No other input is ever dropped: a controller might wait for it for ever.
   */
  public void post(ClusterId cluster, ControllerInput input) {
    if (!isRepeated(input) || inbox.size() < OBSERVATIONS) {
      mustPost(new Event.ToCluster(cluster, input));
    }
  }

  static boolean isRepeated(ControllerInput input) {
    return input instanceof ControllerInput.Reported
        || input instanceof ControllerInput.VolumesReported
        || input instanceof ControllerInput.Probed
        || input instanceof ControllerInput.Asked
        || input instanceof ControllerInput.Tick;
  }

  @Override
  public void onApplied(AllClusters states, long index, long ofTerm) {
    mustPost(new Event.Applied(states));
  }

  @Override
  public void onLeadershipGained(long newTerm) {
    mustPost(new Event.Leadership(OptionalLong.of(newTerm)));
  }

  @Override
  public void onLeadershipLost() {
    mustPost(new Event.Leadership(OptionalLong.empty()));
  }

  @Override
  public void onLeaderChanged(Optional<ManagerId> leader) {
    leaderLostAt = leader.isPresent() ? OptionalLong.empty() : OptionalLong.of(System.nanoTime());
  }

  /** Returns how long this manager has known no leader; zero while it knows one. */
  public Duration timeWithoutLeader() {
    long now = System.nanoTime();
    return Duration.ofNanos(Math.max(0, now - leaderLostAt.orElse(now)));
  }

  @Override
  public void onFailure(String reason) {
    fatal.accept(reason);
  }

  public void stop() {
    running = false;
  }

  @Override
  public void run() {
    try {
      while (running) {
        runIteration(inbox.poll(nextTick() - System.nanoTime(), TimeUnit.NANOSECONDS));
        onIteration.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      fatal.accept("a bug in the control loop: " + e); // it concerns no single cluster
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

  private void runIteration(@Nullable Event first) {
    // Later inputs wait for the next iteration. Otherwise a steady flow would keep all results
    // unpublished.
    List<Event> events = new ArrayList<>();
    if (first != null) {
      events.add(first);
    }
    inbox.drainTo(events);
    // Read the clock only after draining the queue, because a lease must be counted from a time
    // after its request arrived.
    now = new MonoTime(System.nanoTime());
    reportGaps.recordIteration(now);
    events.forEach(this::handle);
    tickIfDue();
    wakeWaitingProposers();
    touched.forEach(this::runController);
    touched.forEach(this::publish);
    touched.clear();
  }

  private void handle(Event event) {
    switch (event) {
      case Event.ToCluster(var cluster, var input) -> {
        if (input instanceof ControllerInput.ProposalEnded) {
          proposalsUnderWay--;
        } else if (input instanceof ControllerInput.Reported(var report)) {
          reportGaps.recordReport(cluster, report.node(), report.incarnation().agent(), now);
        }
        passToController(cluster, input);
      }
      case Event.Applied(var states) -> onApplied(states);
      case Event.Leadership(var newTerm) -> {
        term = newTerm;
        waitingProposals.clear();
        ControllerInput input =
            newTerm.isPresent()
                ? new ControllerInput.LeadershipGained(newTerm.getAsLong())
                : new ControllerInput.LeadershipLost();
        controllers.keySet().forEach(cluster -> passToController(cluster, input));
      }
    }
  }

  private void onApplied(AllClusters states) {
    states.byId().values().forEach(state -> onApplied(states, state));
    if (controllers.size() > states.byId().size()) {
      List.copyOf(controllers.keySet()).stream()
          .filter(cluster -> states.find(cluster).isEmpty())
          .forEach(this::removeController);
    }
  }

  @SuppressWarnings("ReferenceEquality") // this runs for every cluster after every commit
  private void onApplied(AllClusters states, ClusterState state) {
    SupervisedController controller = controllers.get(state.id());
    if (controller == null) {
      addController(states, state);
    } else if (controller.state() != state) {
      ClusterState known = controller.state();
      // If a Raft snapshot was installed, the cluster may have been deleted and a new one created
      // under the same name.
      if (states.wasDeleted(known.id(), known.generation(), known.epoch(), known.revision())) {
        removeController(known.id());
        addController(states, state);
      } else {
        passToController(state.id(), new ControllerInput.Committed(state));
      }
    }
  }

  private void addController(AllClusters states, ClusterState state) {
    ClusterId cluster = state.id();
    SortedMap<NodeId, NodeHighWaterMark> nodes =
        new TreeMap<>(remembered.getOrDefault(cluster, Collections.emptySortedMap()));
    nodes.values().removeIf(mark -> wasDeleted(states, cluster, mark.accepted()));
    controllers.put(cluster, new SupervisedController(state, counted, nodes));
    passToController(cluster, new ControllerInput.ElectionTimeoutKnown(effects.electionTimeout()));
    SortedMap<NodeId, Duration> fences = effects.fenceCommandTimeouts(cluster);
    if (!fences.isEmpty()) {
      passToController(cluster, new ControllerInput.FenceCommandsKnown(fences));
    }
    term.ifPresent(t -> passToController(cluster, new ControllerInput.LeadershipGained(t)));
    touched.add(cluster);
  }

  private void removeController(ClusterId cluster) {
    controllers.remove(cluster);
    snapshots.remove(cluster);
    waitingProposals.remove(cluster);
    touched.remove(cluster);
    removed.accept(cluster);
  }

  private static boolean wasDeleted(AllClusters states, ClusterId cluster, OrderStamp order) {
    return states.wasDeleted(cluster, order.generation(), order.epoch(), order.index());
  }

  private void tickIfDue() {
    // A controller that had an input in this iteration needs no tick, because every input carries
    // the time.
    if (nextTick() - now.nanos() <= 0 || touched.size() == controllers.size()) {
      lastTick = now.nanos();
      idleUntil = lastTick + MAX_IDLE_NANOS;
      updateManagerCount();
      snapshots.forEach((cluster, last) -> {
        if (!touched.contains(cluster)) {
          tickUnlessIdle(cluster, last.view().computeIdleDeadline());
        }
      });
    }
  }

  private void tickUnlessIdle(ClusterId cluster, MonoTime idle) {
    if (idle.nanos() - lastTick > 0) {
      wakeBy(idle);
    } else {
      passToController(cluster, new ControllerInput.Tick());
    }
  }

  private void wakeBy(MonoTime time) {
    idleUntil += Math.min(0, time.nanos() - idleUntil);
  }

  private long nextTick() {
    return lastTick + Math.max(TICK_NANOS, idleUntil - lastTick);
  }

  private void updateManagerCount() {
    int present = managers.getAsInt();
    if (present != counted) {
      counted = present;
      controllers
          .keySet()
          .forEach(
              cluster -> passToController(cluster, new ControllerInput.ManagersCounted(present)));
    }
  }

  private void passToController(ClusterId cluster, ControllerInput input) {
    SupervisedController controller = controllers.get(cluster);
    if (controller != null) {
      controller.acceptInput(input, now);
      touched.add(cluster);
    }
  }

  private void runController(ClusterId cluster) {
    controller(cluster).emitOutputs(output -> execute(cluster, output), now);
  }

  /**
   * Carries out a controller's action, but defers a proposal while too many are in flight. If the
   * Raft log refused them instead, hundreds of controllers would propose again at once, without
   * end.
   */
  private void execute(ClusterId cluster, ControllerOutput output) {
    if (!(output instanceof ControllerOutput.Propose)) {
      effects.run(cluster, output);
    } else if (proposalsUnderWay < MAX_PROPOSALS) {
      effects.run(cluster, output);
      proposalsUnderWay++;
    } else {
      waitingProposals.add(cluster);
    }
  }

  /**
   * Lets the controllers with deferred proposals decide again. The old proposal is not submitted,
   * because the cluster's primary may have come back meanwhile.
   */
  private void wakeWaitingProposers() {
    while (proposalsUnderWay < MAX_PROPOSALS && !waitingProposals.isEmpty()) {
      ClusterId cluster = waitingProposals.removeFirst();
      passToController(cluster, new ControllerInput.ProposalEnded());
      runController(cluster);
    }
  }

  private void publish(ClusterId cluster) {
    SupervisedController controller = controller(cluster);
    controller
        .snapshot(now)
        .ifPresent(snapshot -> {
          snapshots.put(cluster, snapshot);
          wakeBy(snapshot.view().computeIdleDeadline());
          try {
            published.accept(snapshot);
          } catch (RuntimeException bug) {
            // Only report the bug. The controller itself is intact, and failovers need it.
            controller.report(bug, now);
          }
        });
  }

  private SupervisedController controller(ClusterId cluster) {
    return Objects.requireNonNull(controllers.get(cluster));
  }
}
