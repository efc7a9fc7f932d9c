package dev.primacy.simulation.cluster;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.ORDER_CARRIES_RECORD;

import dev.primacy.core.control.Controller;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.order.Order;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** One simulated manager: the production controller, and code that carries out its outputs. */
public final class SimulatedManager {

  private final World world;
  private final ManagerId id;
  // Each process has another offset, because monotonic clocks of different processes are unrelated.
  private final long clockOffset;
  private final List<Runnable> deferred = new ArrayList<>();

  private Controller controller;
  private boolean alive = true;
  private boolean frozen;
  private boolean lost;
  private long incarnation;
  private long worksSince;
  private int applied;
  private int leadsAt = -1;
  private long leadTerm;
  private NoActionReason waiting = NoActionReason.NOTHING_TO_DO;
  private SortedMap<NodeId, NodeHighWaterMark> saved = Collections.emptySortedMap();
  private long savedAt;
  private long decidesAt;
  private boolean toldTheTime;

  SimulatedManager(
      World world, ManagerId id, long clockOffset, Controller controller, int applied) {
    this.world = world;
    this.id = id;
    this.clockOffset = clockOffset;
    this.controller = controller;
    this.applied = applied;
  }

  public String name() {
    return id.name();
  }

  public long incarnation() {
    return incarnation;
  }

  public boolean isIncarnation(long of) {
    return alive && incarnation == of;
  }

  public boolean runs() {
    return alive && !frozen;
  }

  /** Why the manager last proposed no log entry. */
  public NoActionReason waiting() {
    return waiting;
  }

  public Controller controller() {
    return controller;
  }

  public MonoTime now() {
    return new MonoTime(clockOffset + world.clock().micros() * 1000);
  }

  public void start() {
    worksSince = world.clock().micros();
    world.fenceCommands().tell(this::take);
    tick(incarnation);
  }

  /**
   * Time since which the manager has worked without a pause; far in the future while it does not.
   */
  public long worksSince() {
    return runs() ? worksSince : Long.MAX_VALUE;
  }

  private void tick(long of) {
    whenRunning(
        of,
        () -> {
          // As in a real manager, a tick comes only if nothing else has told the time.
          if (!toldTheTime && !now().isBefore(controller.buildView(now()).computeIdleDeadline())) {
            take(new ControllerInput.Tick());
          }
          toldTheTime = false;
          saveIfDue();
          world.check(i -> i.ticked(world, this));
          world
              .clock()
              .after(world.random().between(1, world.scenario().tick() * 2), () -> tick(of));
        });
  }

  private void saveIfDue() {
    if (world.clock().micros() - savedAt >= world.scenario().savesEvery()) {
      savedAt = world.clock().micros();
      saved = controller.buildView(now()).highWaterMarks();
    }
  }

  /** Whether the manager would recognize the node's data as outdated if they end there. */
  public boolean remembersMoreThan(Position end, NodeId node) {
    return Optional.ofNullable(saved.get(node))
        .flatMap(NodeHighWaterMark::end)
        .filter(end::isBefore)
        .isPresent();
  }

  /** Loses the file in which the manager saves how far each node had come. */
  public void forget() {
    saved = Collections.emptySortedMap();
  }

  public void crash() {
    alive = false;
    incarnation++;
    deferred.clear();
    world.trace().say(() -> id + " crashes");
  }

  public void lose() {
    crash();
    lost = true;
  }

  /** Restarts the manager with a state of the log that may be old, as after loading a snapshot. */
  public void restart() {
    if (alive || lost || world.raft().isLost()) {
      return;
    }
    alive = true;
    frozen = false;
    leadsAt = -1;
    applied = Math.clamp(applied - world.random().below(3), 1, world.raft().lastIndex());
    controller = world.newController(applied, saved);
    applySoon(world.raft().lastIndex());
    start();
  }

  public void freeze() {
    frozen = true;
    world.trace().say(() -> id + " freezes");
  }

  public void thaw() {
    frozen = false;
    worksSince = world.clock().micros();
    List<Runnable> waiting = List.copyOf(deferred);
    deferred.clear();
    waiting.forEach(Runnable::run);
  }

  private void whenRunning(long of, Runnable action) {
    if (!isIncarnation(of)) {
      return;
    }
    if (frozen) {
      deferred.add(() -> whenRunning(of, action));
    } else {
      action.run();
    }
  }

  /** Delivers an input from the network or from another thread. */
  public void arrive(ControllerInput input) {
    whenRunning(incarnation, () -> take(input));
  }

  void probed(NodeId node, ManagerId by, ProbeResult.Answer answer) {
    arrive(new ControllerInput.Probed(node, new ProbeResult(by, answer, now())));
  }

  // --- the log ---

  void applySoon(int index) {
    long of = incarnation;
    boolean leads = leadsAt >= 0;
    long delay =
        leads
            ? world.network().latency()
            : world.random().mostly(world.scenario().tick() / 4, world.scenario().tick() * 20);
    world.clock().after(delay, () -> whenRunning(of, () -> apply(index)));
  }

  private void apply(int index) {
    if (index <= applied) {
      return;
    }
    int from = applied;
    applied = index;
    if (!world.raft().stateAt(index).equals(controller.state())) {
      take(new ControllerInput.Committed(world.raft().stateAt(index)));
    }
    if (leadsAt >= 0 && from < leadsAt && leadsAt <= index) {
      take(new ControllerInput.LeadershipGained(leadTerm));
    }
    world.raft().provenBetween(this, from, index).forEach(t -> take(new ControllerInput.Proven(t)));
  }

  void leadsFrom(int index, long term) {
    leadsAt = index;
    leadTerm = term;
    applySoon(index);
  }

  /**
   * Tells the manager late, or very late, that it is no longer the leader. Until then it continues
   * as before.
   */
  void willLearnOfLostLeadership(long term) {
    long of = incarnation;
    long delay =
        world.random().chance(0.5)
            ? world.network().latency()
            : world.random().between(1, world.scenario().unawareFor());
    world
        .clock()
        .after(
            delay,
            () ->
                whenRunning(
                    of,
                    () -> {
                      if (leadTerm == term) {
                        leadsAt = -1;
                        take(new ControllerInput.LeadershipLost());
                      }
                    }));
  }

  void unproven(long of, long ticket) {
    whenRunning(of, () -> take(new ControllerInput.Unproven(ticket)));
  }

  // --- the controller ---

  private void take(ControllerInput input) {
    toldTheTime = true;
    if (input instanceof ControllerInput.Reported(var report)) {
      world.received(this, report);
    }
    controller.acceptInput(input, now());
    boolean isObservation =
        input instanceof ControllerInput.Reported
            || input instanceof ControllerInput.Asked
            || input instanceof ControllerInput.Probed;
    if (!isObservation || world.scenario().batch() == 0) {
      decide();
    } else if (world.clock().micros() >= decidesAt) {
      long of = incarnation;
      decidesAt = world.clock().micros() + world.scenario().batch();
      world.clock().after(world.scenario().batch(), () -> whenRunning(of, this::decide));
    }
  }

  private void decide() {
    for (ControllerOutput output : controller.computeOutputs(now())) {
      carryOut(output);
    }
  }

  private void carryOut(ControllerOutput output) {
    switch (output) {
      case ControllerOutput.Propose(long decided, long basis, var command) -> {
        world.trace().say(() -> "%s proposes %s".formatted(id, command));
        long of = incarnation;
        world
            .raft()
            .propose(
                this,
                decided,
                new dev.primacy.core.cluster.Entry.Change.InCluster(
                    SimulatedRaftLog.CLUSTER, basis, command),
                () -> whenRunning(of, () -> take(new ControllerInput.ProposalEnded())));
      }
      case ControllerOutput.Send(NodeId node, var goal, var record) -> {
        // A recovery relies on each agent knowing every decision that it has obeyed.
        boolean brings =
            world.scenario().safeguards().isOn(ORDER_CARRIES_RECORD) || world.random().chance(0.3);
        Order order = brings ? goal.withRecordCopy(world.records().copyOf(record)) : goal;
        world.ordered(node, order);
        world.agent(node).order(this, order);
      }
      case ControllerOutput.Prove(long ticket) -> world.raft().prove(this, leadTerm, ticket);
      case ControllerOutput.ProbeNow(NodeId node) -> probe(node);
      case ControllerOutput.Ask(NodeId standby, NodeId node) ->
          world.network().send(name(), standby.name(), () -> world.agent(standby).ask(this, node));
      case ControllerOutput.SwitchOff request -> {
        long of = incarnation;
        world.fenceCommands().run(request, result -> whenRunning(of, () -> take(result)));
      }
      case ControllerOutput.CancelSwitchOff _ -> {}
      case ControllerOutput.Waiting(var reason) -> {
        waiting = reason;
        world.trace().say(() -> "%s waits: %s".formatted(id, reason));
      }
      case ControllerOutput.Judged(NodeId node, var judgement) ->
          world.trace().say(() -> "%s judges %s %s".formatted(id, node, judgement.verdict()));
    }
  }

  private void probe(NodeId node) {
    long of = incarnation;
    ProbeResult.Answer answer = SimulatedConnectionResults.of(world, world.agent(node), name());
    world
        .clock()
        .after(
            world.network().answerDelay(answer, world.scenario().tick()),
            () ->
                whenRunning(
                    of,
                    () -> {
                      for (SimulatedManager m : world.managers()) {
                        if (m == this) {
                          take(
                              new ControllerInput.Probed(node, new ProbeResult(id, answer, now())));
                        } else {
                          world.network().send(name(), m.name(), () -> m.probed(node, id, answer));
                        }
                      }
                    }));
  }

  @Override
  public String toString() {
    return id.name();
  }
}
