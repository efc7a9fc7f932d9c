package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry.Change.CreateCluster;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.control.Controller;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.view.ClusterView;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.engine.Trace;
import dev.primacy.simulation.postgres.GlobalObserver;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import dev.primacy.simulation.scenario.HostSettings;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.search.RunStatistics;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Contains all parts of one simulated run, and passes each event to the invariants. */
public final class World implements GlobalObserver {

  private static final int PAST_ORDERS = 40;
  private static final long COMMITS_PER_SITE = 100_000;
  private static final long SHORT_DELAY = 1_500_000; // microseconds

  private final SimulatedFenceCommands fenceCommands = new SimulatedFenceCommands(this);
  private final Scenario scenario;
  private final EventScheduler clock;
  private final SeededRandom random;
  private final Trace trace;
  private final Network network;
  private final SimulationHistory history = new SimulationHistory();
  private final List<Invariant> invariants = new ArrayList<>();
  private final Supplier<List<Invariant>> newInvariants;
  private final Function<World, Faults> newFaults;
  private final SortedMap<NodeId, SimulatedAgent> agents = new TreeMap<>();
  private final SortedMap<NodeId, List<Order>> pastOrders = new TreeMap<>();
  private final List<SimulatedManager> managers = new ArrayList<>();
  private final SimulatedRecordCopies records = new SimulatedRecordCopies();
  private SimulatedRaftLog raft;
  private boolean hasLongDelays;
  private Optional<String> onlyChecked = Optional.empty();
  private Optional<World> otherSite;
  private final Optional<SimulatedCascades> cascades;
  private final SimulatedClients clients;
  private final Faults faultScheduler;
  private final CommitsAcknowledgedByForeignStandbys foreignStandbys =
      new CommitsAcknowledgedByForeignStandbys(this);
  private final RunStatistics tally;
  private final LossHistory losses = new LossHistory(this);
  private final SimulatedConsumer consumer = new SimulatedConsumer(this);
  private final Map<NodeId, HostSettings> changedHosts = new HashMap<>();

  public World(
      Scenario scenario,
      int traced,
      Supplier<List<Invariant>> newInvariants,
      Function<World, Faults> newFaults) {
    this(scenario, traced, newInvariants, newFaults, Optional.empty());
  }

  private World(
      Scenario scenario,
      int traced,
      Supplier<List<Invariant>> newInvariants,
      Function<World, Faults> newFaults,
      Optional<World> first) {
    this.scenario = scenario;
    this.newInvariants = newInvariants;
    this.newFaults = newFaults;
    otherSite = first;
    tally = first.map(World::tally).orElseGet(RunStatistics::new);
    clock = first.map(World::clock).orElseGet(EventScheduler::new);
    random = first.map(World::random).orElse(new SeededRandom(scenario.seed()));
    trace = first.map(World::trace).orElse(new Trace(clock, traced));
    network =
        first
            .map(World::network)
            .orElse(new Network(clock, random, scenario.latency(), scenario.loss()));
    raft =
        new SimulatedRaftLog(this, new CreateCluster(SimulatedRaftLog.CLUSTER, scenario.policy()));
    clients = new SimulatedClients(this, first.isEmpty() ? 0 : COMMITS_PER_SITE);
    faultScheduler = newFaults.apply(this);
    invariants.addAll(newInvariants.get());
    cascades = scenario.cascades() ? Optional.of(new SimulatedCascades(this)) : Optional.empty();
    cascades.ifPresent(invariants::add);
    invariants.add(losses);
    invariants.add(consumer);
    for (int i = 1; i <= scenario.nodes(); i++) {
      SimulatedHost host =
          new SimulatedHost(
              new NodeId((first.isEmpty() ? "n" : "s") + i),
              clock,
              random,
              trace,
              network,
              this,
              scenario.pace(),
              scenario.safeguards());
      host.configure(
          scenario.host(host.id().name()).delayed(), scenario.host(host.id().name()).acknowledge());
      scenario.slotLimit().ifPresent(host::limitSlots);
      network.add(host);
      agents.put(host.id(), new SimulatedAgent(this, host));
    }
    for (int i = 1; i <= scenario.managers(); i++) {
      long offset = random.between(-(1L << 40), 1L << 40);
      int applied = raft.lastIndex();
      managers.add(
          new SimulatedManager(
              this,
              new ManagerId((first.isEmpty() ? "m" : "k") + i),
              offset,
              newController(applied, Collections.emptySortedMap()),
              applied));
    }
  }

  /**
   * Adds a site with its own log, the nodes s1, s2 and so on, and the managers k1, k2 and so on.
   */
  public World addSecondSite() {
    otherSite = Optional.of(new World(scenario, 0, newInvariants, newFaults, Optional.of(this)));
    return otherSite.get();
  }

  public Optional<World> otherSite() {
    return otherSite;
  }

  public List<SimulatedHost> hosts() {
    return agents.values().stream().map(SimulatedAgent::host).toList();
  }

  /** Returns what an agent that starts now reads from its host's file. */
  public NodeSettings settingsAtStart(NodeId node) {
    return settingsOf(node).withUpstream(cascades.flatMap(tags -> tags.tagAtStart(node)));
  }

  public void alsoCheck(Invariant invariant) {
    invariants.add(invariant);
  }

  /** Lets the run go on when another invariant breaks, which would hide the damage that follows. */
  public void checkOnly(String invariant) {
    onlyChecked = Optional.of(invariant);
  }

  void check(Consumer<Invariant> event) {
    for (Invariant invariant : invariants) {
      try {
        event.accept(invariant);
      } catch (InvariantViolation broken) {
        if (onlyChecked.map(broken.invariant()::equals).orElse(true)) {
          throw broken;
        }
      }
    }
  }

  public void start() {
    if (scenario.archive()) {
      new SimulatedHistoryArchive(this).start();
    }
    managers.forEach(SimulatedManager::start);
    raft.watch();
    agents.values().forEach(SimulatedAgent::start);
    clients.start();
    hosts().stream().filter(SimulatedHost::isDelayed).forEach(this::passDelay);
  }

  private void passDelay(SimulatedHost host) {
    clock.after(
        random.between(1, SHORT_DELAY),
        () -> {
          if (!hasLongDelays) {
            host.passDelay();
          }
          passDelay(host);
        });
  }

  /** While this is on, no apply delay ends. It stands for an hour, for which no commit may wait. */
  public void makeDelaysLong(boolean on) {
    hasLongDelays = on;
  }

  /** Runs until the condition holds, and returns false if that takes longer than {@code micros}. */
  public boolean runUntil(long micros, BooleanSupplier condition) {
    long deadline = clock.micros() + micros;
    while (!condition.getAsBoolean()) {
      if (!clock.hasEventUntil(deadline)) {
        return false;
      }
      clock.step();
    }
    return true;
  }

  /** Returns what the leader knows, if it has applied the whole log. */
  public Optional<ClusterView> leaderView() {
    return raft.leader()
        .filter(SimulatedManager::runs)
        .map(leader -> leader.controller().buildView(leader.now()))
        .filter(view -> view.state().revision() == raft.state().revision());
  }

  public Controller newController(int applied, SortedMap<NodeId, NodeHighWaterMark> remembered) {
    Safeguards safeguards = scenario.safeguards();
    return new Controller(raft.stateAt(applied), scenario.managers(), remembered, safeguards);
  }

  public SimulatedFenceCommands fenceCommands() {
    return fenceCommands;
  }

  /** Lets a new group of managers take the cluster over. */
  public void recover(RecoverCluster change) {
    raft = new SimulatedRaftLog(this, change);
    trace.say(() -> "recovered: " + raft.state());
    history.recovered(raft.state());
    check(i -> i.recovered(raft.state()));
    tally.recovered();
    raft.watch();
    managers.forEach(SimulatedManager::restart);
  }

  /**
   * Lets new managers create the cluster for an adoption. All its numbers begin again, and so do
   * the checks.
   */
  public void createAgain() {
    Collections.copy(invariants, newInvariants.get());
    losses.forgetGrants();
    managers.forEach(SimulatedManager::forget);
    present().forEach(node -> reconfigure(node, hostSettings(node)));
    raft =
        new SimulatedRaftLog(
            this, new CreateCluster(SimulatedRaftLog.CLUSTER, raft.state().configuration(), true));
    check(i -> i.recovered(raft.state()));
    raft.watch();
    managers.forEach(SimulatedManager::restart);
  }

  // --- events ---

  public void appended(ClusterState before, InCluster change, ClusterState after) {
    boolean applied = !after.equals(before);
    trace.say(() -> "log: %s%s".formatted(change.command(), applied ? "" : " (stale)"));
    if (!applied) {
      return;
    }
    history.appended(this, change.command(), after);
    tally.appended(change.command(), after);
    check(i -> i.changed(change.basis(), before, after));
    check(i -> i.appended(this, before, change.command(), after));
    faultScheduler.appended();
  }

  public void ordered(NodeId node, Order order) {
    trace.say(() -> "%s is told %s".formatted(node, order));
    List<Order> past = pastOrders(node);
    if (past.size() == PAST_ORDERS) {
      past.removeFirst();
    }
    past.add(order);
    check(i -> i.ordered(node, order));
  }

  public void remembered(SimulatedAgent agent, AgentMemory before, AgentMemory after) {
    records.kept(after.record());
    check(i -> i.remembered(agent.node(), before, after));
  }

  public void reported(SimulatedAgent agent, AgentReport report) {
    check(i -> i.reported(agent, report));
  }

  public void performs(SimulatedAgent agent, LocalEffect effect, LocalFacts before) {
    check(i -> i.performs(this, agent, effect, before));
  }

  @Override
  public void acknowledged(SimulatedHost host, SimulatedWalRecord record, boolean asked) {
    if (record.content() instanceof SimulatedWalRecord.Payload.Commit(long number)) {
      boolean promised = history.acknowledged(host, record, number, asked, clock.micros());
      trace.say(() -> "%s acknowledges %d at %s".formatted(host, number, record.position()));
      check(i -> i.acknowledged(this, host, record, number, promised));
    }
  }

  @Override
  public void acknowledgedByForeignStandby(SimulatedHost host, SimulatedWalRecord record) {
    foreignStandbys.add(host, record);
  }

  public void received(SimulatedManager manager, AgentReport report) {
    foreignStandbys.seenBy(manager, report);
    check(i -> i.received(this, manager, report));
  }

  @Override
  public void claimed(
      SimulatedHost primary,
      SimulatedWalRecord wal,
      SimulatedHost standby,
      SimulatedWalRecord held,
      long claimed) {
    check(i -> i.claimed(primary, wal, standby, held, claimed));
  }

  @Override
  public void promoted(SimulatedHost host, SimulatedWalRecord first) {
    check(i -> i.promoted(host, first));
  }

  @Override
  public void opened(SimulatedHost host, SimulatedWalRecord visible) {
    history.opened(host, visible, raft.state());
    check(i -> i.opened(visible));
  }

  @Override
  public void releasedToConsumers(SimulatedHost host, SimulatedWalRecord released) {
    consumer.read(host, released);
  }

  public void ended() {
    check(i -> i.ended(this));
  }

  // --- parts ---

  public Scenario scenario() {
    return scenario;
  }

  public NodeSettings settingsOf(NodeId node) {
    HostSettings host = hostSettings(node);
    String address = Network.address(node.name());
    return new NodeSettings(
        address,
        address,
        host.acknowledge(),
        true,
        Optional.empty(),
        false,
        host.promotion(),
        host.zone());
  }

  public EventScheduler clock() {
    return clock;
  }

  public SeededRandom random() {
    return random;
  }

  public Trace trace() {
    return trace;
  }

  public Network network() {
    return network;
  }

  public SimulatedRecordCopies records() {
    return records;
  }

  public SimulatedRaftLog raft() {
    return raft;
  }

  public SimulationHistory history() {
    return history;
  }

  public SimulatedClients clients() {
    return clients;
  }

  public SimulatedConsumer consumer() {
    return consumer;
  }

  public Faults faultScheduler() {
    return faultScheduler;
  }

  public RunStatistics tally() {
    return tally;
  }

  public List<SimulatedManager> managers() {
    return managers;
  }

  public SortedMap<NodeId, SimulatedAgent> agents() {
    return agents;
  }

  /** The nodes whose hosts have power. */
  public SortedSet<NodeId> present() {
    SortedSet<NodeId> present = new TreeSet<>();
    agents.forEach((node, agent) -> {
      if (agent.isPowered()) {
        present.add(node);
      }
    });
    return present;
  }

  public List<Order> pastOrders(NodeId node) {
    return pastOrders.computeIfAbsent(node, _ -> new ArrayList<>());
  }

  public SimulatedAgent agent(NodeId node) {
    SimulatedAgent agent = agents.get(node);
    if (agent == null) {
      throw new IllegalArgumentException("no agent " + node);
    }
    return agent;
  }

  public SimulatedHost host(NodeId node) {
    return agent(node).host();
  }

  public LossHistory losses() {
    return losses;
  }

  /** Returns what the host's file says now. */
  public HostSettings hostSettings(NodeId node) {
    return changedHosts.getOrDefault(node, scenario.host(node.name()));
  }

  /** Changes the host's file, and restarts its agent. */
  public void reconfigure(NodeId node, HostSettings settings) {
    changedHosts.put(node, settings);
    host(node).configure(settings.delayed(), settings.acknowledge());
    agent(node).crash();
    agent(node).start();
  }

  /** Describes the cluster and its hosts, for the report of a failure. */
  public String describe() {
    ClusterState state = raft.state();
    List<Object> lines =
        new ArrayList<>(
            List.of(
                raft.leader().map(SimulatedManager::waiting), state.operation(), state.policy()));
    lines.addAll(state.primaryEpochs());
    leaderView()
        .ifPresent(view ->
            lines.add(
                "last seen at %s, unseen %s"
                    .formatted(view.primaryWal().lastSampled(), view.primaryWal().unseenBytes())));
    for (NodeId node : present()) {
      lines.add(
          "%s has %s, %s, %s, under %s"
              .formatted(
                  node,
                  host(node).wal(),
                  host(node).isRunning() ? "runs" : "is down",
                  hostSettings(node),
                  agent(node).stateFile().goal()));
    }
    return lines.stream().map(Object::toString).collect(Collectors.joining("\n  ", "", "\n"));
  }
}
