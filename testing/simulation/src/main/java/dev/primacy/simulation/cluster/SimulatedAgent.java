package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.Policy;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.HealthCheckFacts;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.order.EpochPromise;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The simulated agent of one host. It consists of its process, if one is running, that process's
 * connections to all managers, and the files that survive it.
 */
public final class SimulatedAgent {

  private final World world;
  private final SimulatedSpeed speed;
  private final SimulatedHostProblems problems;
  private final NodeId node;
  private final SimulatedHost host;
  private final SimulatedAgentClock clock;
  private final SortedMap<String, SimulatedAgentConnection> streams = new TreeMap<>();
  private final StateDisk stateDisk = new StateDisk();

  private AgentMemory stateFile = AgentMemory.UNENROLLED;
  private Optional<Lease> leaseFile = Optional.empty();
  private Optional<SimulatedAgentProcess> process = Optional.empty();
  private long incarnations;
  private long healthySince;
  private long volumeHungSince = -1;
  private String hungContent = "data";
  private boolean doClientsWait;
  private boolean powered = true;
  private boolean hostFrozen;
  private long hostThawedAt;
  private boolean slowObservations;
  private long reportedAt;
  private long reportsSince;
  private Policy policy; // the last one received, which outlasts the process
  private Optional<NodeId> heardPrimary = Optional.empty();
  private Optional<AgentReport> lastReport = Optional.empty();

  SimulatedAgent(World world, SimulatedHost host) {
    this.world = world;
    this.speed = new SimulatedSpeed(world);
    this.problems = new SimulatedHostProblems(world, host);
    this.node = host.id();
    this.host = host;
    this.policy = world.scenario().policy();
    this.clock = new SimulatedAgentClock(world, node);
    host.onEnd(() ->
        process.ifPresent(p ->
            p.later(
                world.random().between(500, 3000), () -> p.post(new AgentEvent.ServerChanged()))));
  }

  // --- its process ---

  public void start() {
    if (process.isPresent() || !powered) {
      return;
    }
    healthySince = world.clock().micros();
    SimulatedAgentProcess next = new SimulatedAgentProcess(world, this, clock, ++incarnations);
    process = Optional.of(next);
    streams.clear();
    for (SimulatedManager m : world.managers()) {
      streams.put(m.name(), new SimulatedAgentConnection(world, this, next.incarnation(), m));
    }
    streams.values().forEach(SimulatedAgentConnection::keep);
    next.start();
  }

  public void crash() {
    process.ifPresent(p -> {
      world.trace().say(() -> "agent " + node + " ends");
      p.end();
      heardPrimary = Optional.empty();
      lastReport = Optional.empty();
      process = Optional.empty();
      streams.values().forEach(SimulatedAgentConnection::end);
    });
  }

  public void freeze() {
    process.ifPresent(SimulatedAgentProcess::freeze);
  }

  public void thaw() {
    process.ifPresent(SimulatedAgentProcess::thaw);
    healthySince = world.clock().micros();
  }

  public boolean isAlive() {
    return process.isPresent();
  }

  boolean isIncarnation(long of) {
    return process.filter(p -> p.incarnation() == of).isPresent();
  }

  /** Whether the agent is performing an effect or writing its state file. */
  public boolean isAtWork() {
    return process.filter(SimulatedAgentProcess::isAtWork).isPresent();
  }

  /** Whether the same process, with the same memory, has worked since then. */
  public boolean isHealthySince(long micros) {
    return process.filter(p -> !p.isFrozen()).isPresent()
        && stateFile.enrolled()
        && healthySince <= micros;
  }

  public boolean hasOutlivedLease() {
    return process.filter(SimulatedAgentProcess::hasOutlivedLease).isPresent();
  }

  /** The start of a process lasts until its first observation. */
  void noteStarted() {
    healthySince = world.clock().micros();
  }

  /** Whether the node would now confirm that it follows this one. */
  boolean isFollowedBy(LeasePeer other) {
    SimulatedAgent asked = world.agent(other.node());
    return SimulatedConnectionResults.of(world, asked, node.name()).isFromServer()
        && asked
            .host()
            .upstreamOfStandby()
            .filter(u -> other.followsAs(u.applicationName()))
            .isPresent();
  }

  /** Whether the node's agent would now confirm this primary, in a session on this server. */
  boolean isConfirmedByAgentOf(LeasePeer other, OrderStamp accepted) {
    SimulatedAgent asked = world.agent(other.node());
    return world.scenario().safeguards().isOn(SimulatedSafeguard.AGENT_CONFIRMS_PRIMARY)
        && asked.process.filter(p -> !p.isFrozen()).isPresent()
        && SimulatedConnectionResults.of(world, this, other.node().name()).isFromServer()
        && asked.findPromiseFor(node).equals(Optional.of(other.toExpectedPromise(accepted)));
  }

  private Optional<EpochPromise> findPromiseFor(NodeId primary) {
    Optional<Address> heard = heardPrimary.flatMap(SimulatedAgent::toAddress);
    return lastReport
        .filter(report -> report.findPrimaryToAnswer(policy, heard).equals(toAddress(primary)))
        .map(report -> report.memory().toPromise(node));
  }

  private static Optional<Address> toAddress(NodeId node) {
    return Address.parse(Network.address(node.name()));
  }

  public boolean lacksLease() {
    return process.filter(SimulatedAgentProcess::lacksLease).isPresent();
  }

  // --- its host ---

  public void power(boolean on) {
    powered = on;
    if (on) {
      start();
    } else {
      crash();
      host.killServer();
      leaseFile = Optional.empty();
    }
  }

  public boolean isPowered() {
    return powered;
  }

  boolean isHostFrozen() {
    return hostFrozen;
  }

  /** Time since which the host has not been frozen; far in the future while it is. */
  public long hostRunsSince() {
    return hostFrozen ? Long.MAX_VALUE : hostThawedAt;
  }

  public void freezeHost(boolean on) {
    hostFrozen = on;
    if (on) {
      freeze();
      host.freeze();
    } else {
      hostThawedAt = world.clock().micros();
      thaw();
      host.thaw();
    }
  }

  /**
   * Makes the test writes on a volume hang. The server goes on committing, which is the worst case
   * for safety.
   */
  public void hangVolume(boolean on) {
    hangVolume(on, "data", true);
  }

  /**
   * Like {@link #hangVolume(boolean)}, for any volume, and whether or not clients are seen waiting.
   */
  public void hangVolume(boolean on, String content, boolean clientsWait) {
    hungContent = content;
    doClientsWait = clientsWait;
    volumeHungSince = on ? world.clock().micros() : -1;
    reportVolume();
  }

  private void reportVolume() {
    Duration waited = Duration.of(world.clock().micros() - volumeHungSince, ChronoUnit.MICROS);
    List<VolumeSample> slow =
        volumeHungSince < 0
            ? List.of()
            : List.of(
                new VolumeSample(
                    hungContent,
                    "/data",
                    waited,
                    waited,
                    Optional.empty(),
                    Optional.empty(),
                    doClientsWait ? waited : Duration.ZERO));
    streams.values().forEach(stream -> stream.reportVolumes(slow));
    if (!slow.isEmpty()) {
      world.clock().after(world.scenario().heartbeat(), this::reportVolume);
    }
  }

  public void slowObservations(boolean on) {
    slowObservations = on;
  }

  boolean looksSlowly() {
    return slowObservations;
  }

  // --- its files ---

  public StateDisk stateDisk() {
    return stateDisk;
  }

  public AgentMemory stateFile() {
    return stateFile;
  }

  /** The memory of the running process, or the state file from which the next one will start. */
  public AgentMemory memory() {
    return process.map(SimulatedAgentProcess::memory).orElse(stateFile);
  }

  /** Replaces the state file on disk. The agent's process must not be running. */
  public void stateFile(AgentMemory other) {
    stateFile = other;
    leaseFile = Optional.empty();
  }

  /** Stores the state file that the agent's process has written. */
  void write(AgentMemory memory) {
    AgentMemory before = stateFile;
    stateFile = memory;
    if (before.enrolmentIndex() != memory.enrolmentIndex()) {
      healthySince = world.clock().micros();
    }
    world.remembered(this, before, memory);
  }

  Optional<Lease> leaseFile() {
    return leaseFile;
  }

  void leaseFile(Optional<Lease> lease) {
    leaseFile = lease;
  }

  // --- its messages ---

  /** A manager asks whether another node can be reached from this host. */
  public void ask(SimulatedManager asking, NodeId about) {
    process.ifPresent(p -> p.post(new AgentEvent.ServerChanged()));
    process.ifPresent(p ->
        p.later(
            1,
            () -> {
              ProbeResult.Answer answer =
                  SimulatedConnectionResults.of(world, world.agent(about), node.name());
              p.later(
                  world.network().answerDelay(answer, world.scenario().tick()),
                  () ->
                      world
                          .network()
                          .send(
                              node.name(),
                              asking.name(),
                              () -> asking.arrive(new ControllerInput.Asked(about, node, answer))));
            }));
  }

  public void order(SimulatedManager from, Order order) {
    SimulatedAgentConnection stream = streams.get(from.name());
    if (stream != null) {
      stream.order(order);
    }
  }

  /** Delivers an order, if the process that opened the connection still runs. */
  void receive(Order order, long connection) {
    process
        .filter(p -> p.incarnation() == connection)
        .ifPresent(p -> p.post(new AgentEvent.OrderReceived(order)));
  }

  /** A manager that is not behind this agent's order has named the confirmed primary. */
  void learnPrimary(ClusterState state, long connection) {
    if (isIncarnation(connection)
        && !state.isObserved()
        && HealthCheckFacts.findConfirmedPrimary(state)
            .filter(id -> !id.equals(node))
            .isPresent()) {
      process.orElseThrow().post(new AgentEvent.OtherPrimaryConfirmed(state.epoch()));
    }
  }

  /** A manager that knows a leader has answered a report. */
  void managerHeard(long connection, ClusterState state) {
    if (isIncarnation(connection)) {
      policy = state.policy();
      heardPrimary =
          state
              .lastConfirmedEpoch()
              .filter(last -> last.epoch().equals(state.epoch()))
              .map(PrimaryEpoch::primary);
      process.orElseThrow().post(new AgentEvent.ManagerHeard());
    }
  }

  /** A manager that is not behind the agent's last order names the nodes in its answer. */
  void learnNodes(ClusterState state, long connection) {
    if (world.scenario().slotLimit().isPresent()) {
      process.filter(p -> p.incarnation() == connection).ifPresent(p -> p.learnNodes(state));
    }
  }

  /** Delivers an old order once more, as if the network had delayed it. */
  public void receiveAgain(Order order) {
    process.ifPresent(p -> p.post(new AgentEvent.OrderReceived(order)));
  }

  public SimulatedSpeed speed() {
    return speed;
  }

  public SimulatedHostProblems problems() {
    return problems;
  }

  void publish(AgentReport made) {
    AgentReport report = speed.addTo(made);
    world.reported(this, report);
    lastReport = Optional.of(report);
    if (!reportsInTime()) {
      reportsSince = world.clock().micros();
    }
    reportedAt = world.clock().micros();
    streams.values().forEach(s -> s.report(report));
  }

  // An idle standby reports at every second heartbeat.
  private boolean reportsInTime() {
    return world.clock().micros() - reportedAt < world.scenario().heartbeat() * 5 / 2;
  }

  /**
   * Time since which this manager has received reports without a gap; far in the future while it
   * does not, or while the agent is frozen and so answers no question.
   */
  public long heardSince(SimulatedManager manager) {
    SimulatedAgentConnection stream = streams.get(manager.name());
    return stream != null
            && reportsInTime()
            && process.filter(SimulatedAgentProcess::isFrozen).isEmpty()
        ? Math.max(reportsSince, stream.standsSince())
        : Long.MAX_VALUE;
  }

  public World world() {
    return world;
  }

  public NodeId node() {
    return node;
  }

  public SimulatedHost host() {
    return host;
  }

  /** The simulated disk that holds an agent's state file. Its writes can hang or fail. */
  public static final class StateDisk {

    private final List<Runnable> waiting = new ArrayList<>();
    private boolean hangs;
    private boolean fails;

    public void hang(boolean on) {
      hangs = on;
      if (!on) {
        List<Runnable> writes = List.copyOf(waiting);
        waiting.clear();
        writes.forEach(Runnable::run);
      }
    }

    public void fail(boolean on) {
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
}
