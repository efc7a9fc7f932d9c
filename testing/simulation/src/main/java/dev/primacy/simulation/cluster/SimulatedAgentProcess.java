package dev.primacy.simulation.cluster;

import static dev.primacy.core.safeguard.Safeguard.STOP_AT_LEASE_EXPIRY;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentAction;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.node.NodeControllerResult;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.time.MonoTime;
import dev.primacy.simulation.engine.SimulatedProcess;
import dev.primacy.simulation.postgres.SimulatedEffectAttempt;
import dev.primacy.simulation.postgres.SimulatedServer;
import dev.primacy.simulation.scenario.Scenario;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * One process of a simulated agent. It runs the production {@link AgentLoop} in simulated time, and
 * can be killed or frozen between any two steps.
 */
final class SimulatedAgentProcess {

  private final World world;
  private final SimulatedAgent agent;
  private final SimulatedAgentClock clock;
  private final long incarnation;
  private final AgentLoop loop;
  private final SimulatedServer server;
  private final LeaseTimer lease;
  private final SimulatedProcess process;
  // Events that arrive while the control thread waits for its disk or its server.
  private final Deque<AgentEvent> inbox = new ArrayDeque<>();

  private int unanswered;
  private boolean saving;
  private boolean hasObserved;
  private long writtenAt;
  private LocalFacts seen;
  private Optional<ObservedSource> source = Optional.empty();
  private Optional<LocalEffect> effect = Optional.empty();
  private boolean cancelled;
  private Optional<MonoTime> wakeAt = Optional.empty();
  private long wakes;
  private long nodesRevision = -1;
  private String said = "";

  SimulatedAgentProcess(
      World world, SimulatedAgent agent, SimulatedAgentClock clock, long incarnation) {
    this.world = world;
    this.agent = agent;
    this.clock = clock;
    this.incarnation = incarnation;
    this.server = new SimulatedServer(agent.host());
    server.setGoal(agent.stateFile().goal());
    this.seen = server.observe();
    this.process =
        new SimulatedProcess(world.clock(), world.random(), world.scenario().pace().step());
    this.lease = new LeaseTimer(world, agent, clock, process);
    NodeController controller =
        new NodeController(
            agent.node(),
            world.settingsAtStart(agent.node()),
            agent.stateFile(),
            agent.leaseFile(),
            incarnation,
            Scenario.DATA_TIMEOUT,
            world.scenario().safeguards());
    this.loop = new AgentLoop(controller, world.scenario().agentPace());
  }

  long incarnation() {
    return incarnation;
  }

  void start() {
    agent.leaseFile(agent.leaseFile().map(Lease::asInherited));
    take(new AgentEvent.TimePassed());
    world.otherSite().ifPresent(this::askSource);
  }

  /** The answers are old when they arrive, and older when they are used. */
  private void askSource(World site) {
    List<ObservedSource.Server> servers =
        site.agents().values().stream()
            .filter(other ->
                SimulatedConnectionResults.of(world, other, agent.node().name())
                    == ProbeResult.Answer.ANSWERED)
            .flatMap(other ->
                other.host().observeAsSource(Network.address(other.node().name())).stream())
            .toList();
    long usual = world.scenario().heartbeat();
    later(
        // A new process may be slow, or wait for a host that is down.
        source.isEmpty()
            ? world.random().between(1, usual * 10)
            : world.random().mostly(usual, usual * 5),
        () -> {
          source = Optional.of(new ObservedSource(servers, List.of()));
          askSource(site);
        });
  }

  void end() {
    process.end();
  }

  void learnNodes(ClusterState state) {
    if (state.revision() != nodesRevision) {
      nodesRevision = state.revision();
      server.setNodes(state.nodes().ids().stream().map(NodeId::name).collect(Collectors.toSet()));
    }
  }

  void freeze() {
    process.freeze();
  }

  void thaw() {
    process.thaw();
  }

  boolean isFrozen() {
    return process.isFrozen();
  }

  AgentMemory memory() {
    return loop.memory();
  }

  boolean isAtWork() {
    return effect.isPresent() || saving;
  }

  boolean hasOutlivedLease() {
    return lease.isOver();
  }

  boolean lacksLease() {
    return lease.isMissing();
  }

  void later(long delay, Runnable action) {
    process.later(delay, action);
  }

  /** Delivers an event from outside the control thread, as soon as that thread can take it. */
  void post(AgentEvent event) {
    process.whenRunning(() -> {
      if (unanswered > 0) {
        inbox.add(event);
      } else {
        take(event);
      }
    });
  }

  /**
   * Delivers the result that the control thread waited for, after the events that arrived
   * meanwhile.
   */
  private void answer(AgentEvent event) {
    unanswered--;
    while (!inbox.isEmpty()) {
      take(inbox.remove());
    }
    take(event);
  }

  private void take(AgentEvent event) {
    if (event instanceof AgentEvent.ObservationFinished && !hasObserved) {
      hasObserved = true;
      agent.noteStarted();
    }
    loop.handle(event, clock.now()).forEach(this::carryOut);
    sayStep();
  }

  private void carryOut(AgentAction action) {
    switch (action) {
      case AgentAction.Observe _ -> look();
      case AgentAction.Save(AgentMemory memory) -> save(memory);
      case AgentAction.Perform(LocalEffect next) -> perform(next);
      case AgentAction.CancelEffect _ -> cancelled = true;
      case AgentAction.Publish(var report) -> agent.publish(report);
      case AgentAction.KeepLease(var held) -> lease.keep(held);
      case AgentAction.AskNodes round -> ask(round);
      case AgentAction.WakeAt(MonoTime time) -> wakeAt(time);
    }
  }

  /** Each node answers at a moment of its own, and the answer takes time too. */
  private void ask(AgentAction.AskNodes round) {
    List<LeasePeer> confirmed = new ArrayList<>();
    Runnable endIfComplete =
        () -> {
          if (confirmed.size() == round.required()) {
            later(world.network().latency(), () -> post(round.confirmation()));
          }
        };
    endIfComplete.run();
    for (LeasePeer node : round.nodes()) {
      later(
          world.network().latency(),
          () -> {
            if (agent.isFollowedBy(node) || agent.isConfirmedByAgentOf(node, round.accepted())) {
              confirmed.add(node);
              endIfComplete.run();
            }
          });
    }
  }

  /** Observes the server. The facts may be outdated when the control thread uses them. */
  private void look() {
    unanswered++;
    long usual =
        agent.looksSlowly() ? world.scenario().heartbeat() : world.scenario().pace().step();
    long takes = world.random().mostly(usual, usual * 10);
    long timeout = world.scenario().heartbeat() * 2;
    later(
        Math.min(takes, timeout),
        () -> {
          server.setGoal(memory().goal());
          seen = takes > timeout ? server.observeWithoutAnswer() : server.observeAndMaintain();
          LocalFacts facts = agent.problems().addTo(seen.withSource(source), memory(), effect);
          AgentEvent answer = new AgentEvent.ObservationFinished(facts);
          if (world.random().chance(0.1)) {
            later(world.random().between(1, usual * 10), () -> answer(answer));
          } else {
            answer(answer);
          }
        });
  }

  private void save(AgentMemory memory) {
    unanswered++;
    saving = true;
    world.faultScheduler().working(agent.node());
    long usual = world.scenario().fsync();
    long now = world.clock().micros();
    // A disk keeps the order of writes, even if the loop does not wait for them.
    writtenAt = Math.max(writtenAt + 1, now + world.random().mostly(usual, usual * 10));
    later(
        writtenAt - now,
        () ->
            agent
                .stateDisk()
                .write(done -> process.whenRunning(() -> written(memory, done, usual))));
  }

  private void written(AgentMemory memory, boolean done, long usual) {
    // A failed write may still have reached the disk.
    if (done || world.random().chance(0.5)) {
      agent.write(memory);
      world.trace().say(() -> "%s remembers %s".formatted(agent.node(), memory));
    }
    if (done) {
      later(
          world.random().between(1, usual),
          () -> {
            saving = false;
            answer(new AgentEvent.MemorySaved());
          });
    } else {
      agent.crash();
      world.clock().after(world.random().between(10_000, 100_000), agent::start);
    }
  }

  private void perform(LocalEffect next) {
    effect = Optional.of(next);
    cancelled = false;
    unanswered += LongRunningEffects.includes(next) ? 0 : 1;
    world.trace().say(() -> "%s does %s on %s".formatted(agent.node(), next, seen.server()));
    world.performs(agent, next, seen);
    world.faultScheduler().working(agent.node());
    goOn(next, server.begin(next));
  }

  private void goOn(LocalEffect under, SimulatedEffectAttempt attempt) {
    long usual = world.scenario().pace().step();
    later(
        world.random().mostly(usual, usual * 10),
        () -> {
          switch (cancelled ? attempt.cancel() : attempt.advance()) {
            case GOING -> goOn(under, attempt);
            case DONE -> finished(under, true);
            case FAILED -> finished(under, false);
          }
        });
  }

  private void finished(LocalEffect ended, boolean done) {
    effect = Optional.empty();
    AgentEvent event = new AgentEvent.EffectFinished(done);
    if (LongRunningEffects.includes(ended)) {
      post(event);
    } else {
      answer(event);
    }
  }

  private void wakeAt(MonoTime time) {
    if (wakeAt.filter(time::equals).isEmpty()) {
      wakeAt = Optional.of(time);
      long of = ++wakes;
      later(
          clock.microsUntil(time),
          () -> {
            if (of == wakes) {
              wakeAt = Optional.empty();
              post(new AgentEvent.TimePassed());
            }
          });
    }
  }

  /**
   * Traces the present step, but does not repeat a line while the agent rests for the same reason.
   */
  private void sayStep() {
    if (world.trace().isOn() && loop.step() instanceof NodeControllerResult.Rest(var why)) {
      String line = "%s rests %s: %s".formatted(agent.node(), why, seen.server());
      String shape = line.replaceAll("\\[?[0-9A-F]+/[0-9A-F]+|heardMillisAgo=[^,]*", "");
      if (!shape.equals(said)) {
        said = shape;
        world.trace().say(() -> line);
      }
    }
  }

  /**
   * The simulated agent's lease timer, which runs beside the agent's control thread. It saves the
   * lease for the next process. When the lease expires, it stops the server, even if the control
   * thread is blocked.
   */
  static final class LeaseTimer {

    private static final long AGAIN = 500_000;

    private final World world;
    private final SimulatedAgent agent;
    private final SimulatedAgentClock clock;
    private final SimulatedProcess process;
    private Optional<Lease> held = Optional.empty();

    LeaseTimer(
        World world, SimulatedAgent agent, SimulatedAgentClock clock, SimulatedProcess process) {
      this.world = world;
      this.agent = agent;
      this.clock = clock;
      this.process = process;
    }

    /** Uses {@code lease} from now on. */
    void keep(Optional<Lease> lease) {
      held = lease;
      process.later(
          world.random().mostly(world.scenario().fsync(), world.scenario().fsync() * 10),
          () -> {
            if (lease.equals(held)) {
              agent.leaseFile(lease);
            }
          });
      lease.ifPresent(l -> process.later(clock.microsUntil(l.expiry()), this::endServerIfOver));
    }

    boolean isOver() {
      return held.filter(lease -> lease.isExpired(clock.now())).isPresent();
    }

    boolean isMissing() {
      return held.isEmpty();
    }

    private void endServerIfOver() {
      if (isOver() && world.scenario().safeguards().isOn(STOP_AT_LEASE_EXPIRY)) {
        world.trace().say(() -> "the lease of " + agent.node() + " is over");
        agent.host().quit();
        process.later(AGAIN, this::endServerIfOver);
      }
    }
  }
}
