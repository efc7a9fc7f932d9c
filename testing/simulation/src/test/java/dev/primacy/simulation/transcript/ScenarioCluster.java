package dev.primacy.simulation.transcript;

import static java.util.stream.Collectors.joining;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.control.Controller;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.events.ClusterEvents;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.events.NodeEvents;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.engine.Trace;
import dev.primacy.simulation.postgres.GlobalObserver;
import dev.primacy.simulation.postgres.SimulatedDurations;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedServerNetwork;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Simulates three managers, one log and a few nodes on one clock. Every message arrives, in order,
 * unless the story says otherwise.
 */
final class ScenarioCluster implements SimulatedServerNetwork {

  private static final int TICK_MILLIS = 50;

  // The servers work in microseconds, so a transcript shows the decisions and not their timing.
  private static final SimulatedDurations DURATIONS =
      new SimulatedDurations(
          1, 1, 1, 1, 1, 0, 20_000, 100_000, 2_000_000, 16L << 20, 400, Long.MAX_VALUE);
  private static final long SETTLE_MICROS = 200;

  private final EventScheduler serverClock = new EventScheduler();

  private final List<String> managers = List.of("m1", "m2", "m3");
  private final SortedMap<String, Controller> controllers = new TreeMap<>();
  private final SortedMap<NodeId, ScenarioNode> nodes = new TreeMap<>();
  private final ArrayDeque<Runnable> mail = new ArrayDeque<>();
  private final List<String> diary = new ArrayList<>();
  private final SortedMap<String, ClusterEvents> events = new TreeMap<>();
  private final List<Logged> journal = new ArrayList<>();
  private ClusterState state;
  private MonoTime now = new MonoTime(0);
  private String leader = "m1";
  private long term = 1;

  ScenarioCluster(List<String> names, Policy policy) {
    state = ClusterState.create(new ClusterId("orders"), policy, 1);
    managers.forEach(
        m -> controllers.put(m, new Controller(state, managers.size(), new TreeMap<>())));
    SeededRandom random = new SeededRandom(1);
    for (String name : names) {
      NodeId id = new NodeId(name);
      SimulatedHost host =
          new SimulatedHost(
              id,
              serverClock,
              random,
              new Trace(serverClock, 0),
              this,
              GlobalObserver.BLIND,
              DURATIONS,
              Safeguards.ALL);
      nodes.put(
          id,
          new ScenarioNode(
              host,
              this::settleServers,
              diary::add,
              new NodeEvents(line -> journal.add(new Logged(now, name, line)))));
    }
    tell(leader, new ControllerInput.LeadershipGained(term));
  }

  ScenarioNode node(String name) {
    ScenarioNode node = nodes.get(new NodeId(name));
    if (node == null) {
      throw new IllegalArgumentException("nobody is called " + name);
    }
    return node;
  }

  /** Returns what happened since the last call. */
  List<String> diary() {
    List<String> since = List.copyOf(diary);
    diary.clear();
    return since;
  }

  /** Lets time pass in which no process runs. */
  void stall(Duration time) {
    now = now.plus(time);
  }

  /** A line in the log of a manager, or of a node's agent. */
  record Logged(MonoTime at, String by, LogLine line) {}

  /** Returns what all processes have logged since the last call. */
  List<Logged> journal() {
    List<Logged> since = List.copyOf(journal);
    journal.clear();
    return since;
  }

  /** Returns the outages that this manager has observed. */
  List<Outage> listOutages(String manager) {
    return Objects.requireNonNull(events.get(manager)).getOutages().all();
  }

  /** The manager forgets what it has logged and measured, as in a restart. */
  void forgetEvents(String manager) {
    events.remove(manager);
  }

  /** An operator pauses the cluster. */
  void pause() {
    var pause = new Pauses.Pause("an operator", "", 0, OptionalLong.empty());
    commit(
        leader, term, state.revision(), new ReplicatedCommand.BeginPause(Optional.empty(), pause));
  }

  void resume() {
    commit(leader, term, state.revision(), new ReplicatedCommand.ResumeCluster(Optional.empty()));
  }

  void lead(String manager) {
    tell(leader, new ControllerInput.LeadershipLost());
    leader = manager;
    term++;
    tell(leader, new ControllerInput.LeadershipGained(term));
  }

  /** An operator requests a switchover to this node. */
  void switchTo(String node) {
    Switchover order =
        new Switchover(state.primary().orElseThrow(), new NodeId(node), "an operator");
    commit(leader, term, state.revision(), new ReplicatedCommand.PrepareSwitchover(order));
  }

  /**
   * An operator requests a failover to this node.
   *
   * @param words {@code for 40 bytes}, {@code a is down}, both or none
   */
  void force(String node, String words) {
    ForcedFailover order =
        new ForcedFailover(
            state.epoch().next(),
            state.primaryEpochs().getLast().primary(),
            new NodeId(node),
            words.endsWith("is down"),
            Optional.of(words)
                .filter(w -> w.contains("for "))
                .map(w -> Long.parseLong(w.replaceAll(".*for ([0-9]+) .*", "$1")))
                .map(bytes -> new ForcedFailover.Accepted(bytes, Optional.empty())),
            "an operator");
    EpochCause cause = new EpochCause(order.from(), Verdict.UNREACHABLE, List.of());
    commit(leader, term, state.revision(), new ReplicatedCommand.BeginForcedFailover(order, cause));
  }

  /** Runs until the newest state in the log meets the condition, for a minute at most. */
  boolean runUntil(Predicate<ClusterState> reached) {
    for (int i = 0; i < 60_000 / TICK_MILLIS; i++) {
      if (settle(reached)) {
        return true;
      }
      tick();
    }
    return false;
  }

  void run(long millis) {
    for (long i = 0; i < millis; i += TICK_MILLIS) {
      tick();
      settle(_ -> false);
    }
  }

  boolean isHealthy() {
    boolean asksNobody = state.policy().synchronousStandbys() == 0;
    return state.operation() instanceof Steady
        && state.primaryEpochs().getLast().rules().size() == 1
        && (asksNobody ? countGrants() : syncStandbys()) == nodes.size() - 1;
  }

  private long syncStandbys() {
    return state.primaryEpochs().getLast().newestRule().rule().syncStandbys().size();
  }

  private long countGrants() {
    return state.nodes().byId().values().stream().filter(n -> n.grant().isPresent()).count();
  }

  private boolean settle(Predicate<ClusterState> reached) {
    while (!reached.test(state)) {
      if (mail.isEmpty()) {
        return false;
      }
      mail.remove().run();
    }
    return true;
  }

  private void tick() {
    now = new MonoTime(now.nanos() + TICK_MILLIS * 1_000_000L);
    serverClock.runUntil(now.nanos() / 1000);
    nodes.values().forEach(ScenarioNode::writeIfPrimary);
    settleServers();
    nodes.values().forEach(node -> mail.add(() -> act(node)));
    managers.forEach(m -> tell(m, new ControllerInput.Tick()));
  }

  private void settleServers() {
    serverClock.runUntil(serverClock.micros() + SETTLE_MICROS);
  }

  @Override
  public Optional<SimulatedHost> at(String address) {
    return Optional.of(node(address).host);
  }

  @Override
  public boolean reaches(SimulatedHost from, SimulatedHost to) {
    return node(from.id().name()).isReachable() && node(to.id().name()).isReachable();
  }

  @Override
  public boolean isPortOpen(SimulatedHost host) {
    return !node(host.id().name()).isFirewalled();
  }

  @Override
  public long latency() {
    return 1;
  }

  private void act(ScenarioNode node) {
    node.act(report -> managers.forEach(m -> tell(m, new ControllerInput.Reported(report))), now);
  }

  private void tell(String manager, ControllerInput input) {
    mail.add(() -> {
      for (ControllerOutput output :
          Objects.requireNonNull(controllers.get(manager)).handle(input, now)) {
        obey(manager, output);
      }
      Controller controller = Objects.requireNonNull(controllers.get(manager));
      events
          .computeIfAbsent(
              manager,
              _ ->
                  new ClusterEvents(
                      Object::toString, line -> journal.add(new Logged(now, manager, line)), now))
          .logChanges(controller.buildView(now), controller.waiting(), now.nanos() / 1_000_000);
    });
  }

  private void obey(String manager, ControllerOutput output) {
    long asOf = term;
    switch (output) {
      case ControllerOutput.Propose(long _, long basis, ReplicatedCommand command) ->
          mail.add(() -> commit(manager, asOf, basis, command));
      case ControllerOutput.Send(var node, var order, _) ->
          mail.add(() -> {
            node(node.name()).offer(order, now);
            act(node(node.name()));
          });
      case ControllerOutput.Prove(long ticket) ->
          mail.add(() ->
              tell(
                  manager,
                  asOf == term
                      ? new ControllerInput.Proven(ticket)
                      : new ControllerInput.Unproven(ticket)));
      case ControllerOutput.ProbeNow(var node) -> mail.add(() -> probe(manager, node));
      case ControllerOutput.Ask(var standby, var node) ->
          mail.add(() -> tell(manager, new ControllerInput.Asked(node, standby, answer(node))));
      case ControllerOutput.Waiting(var reason) -> diary.add(manager + " waits: " + reason);
      case ControllerOutput.SwitchOff _, ControllerOutput.CancelSwitchOff _ ->
          throw new AssertionError("no story has a fence command");
      case ControllerOutput.Judged(var node, var judgement) -> {
        if (manager.equals(leader)) {
          diary.add("%s judges %s %s".formatted(manager, node, judgement.verdict()));
        }
      }
    }
  }

  private void commit(String manager, long asOf, long basis, ReplicatedCommand command) {
    if (asOf == term) {
      ClusterState next = state.apply(command, basis, state.revision() + 1, 0);
      if (!next.equals(state)) {
        state = next;
        diary.add("log: " + logLine(command, state));
        managers.forEach(m -> tell(m, new ControllerInput.Committed(next)));
      }
    }
    tell(manager, new ControllerInput.ProposalEnded());
  }

  private void probe(String manager, NodeId node) {
    ProbeResult probe = new ProbeResult(new ManagerId(manager), answer(node), now);
    managers.forEach(m -> tell(m, new ControllerInput.Probed(node, probe)));
  }

  private ProbeResult.Answer answer(NodeId node) {
    ScenarioNode of = node(node.name());
    if (of.isFirewalled()) {
      return ProbeResult.Answer.REFUSED;
    }
    if (!of.isReachable()) {
      return ProbeResult.Answer.TIMED_OUT;
    }
    return of.host.isRunning() ? ProbeResult.Answer.ANSWERED : ProbeResult.Answer.REFUSED;
  }

  /** Formats a command as a line of the log, given the state after it was applied. */
  private static String logLine(ReplicatedCommand command, ClusterState after) {
    return switch (command) {
      case ReplicatedCommand.Register(var node, _, _, _, _) -> "Register " + node;
      case ReplicatedCommand.UpdateSettings(var node, _) -> "UpdateSettings " + node;
      case ReplicatedCommand.Bootstrap(var node) -> "Bootstrap " + node;
      case ReplicatedCommand.Bootstrapped _ -> "Bootstrapped";
      case ReplicatedCommand.PrepareSwitchover(var order) ->
          "PrepareSwitchover %s -> %s".formatted(order.from(), order.to());
      case ReplicatedCommand.CancelSwitchover(var problem) -> "CancelSwitchover: " + problem;
      case ReplicatedCommand.StopPrimary(var epoch) -> "StopPrimary " + epoch;
      case ReplicatedCommand.BeginSwitchoverEpoch(var preferred, var problem) ->
          "BeginSwitchoverEpoch for " + preferred + problem.map(p -> ": " + p).orElse("");
      case ReplicatedCommand.BeginEpoch(var epoch, var cause) ->
          "BeginEpoch %s: %s %s".formatted(epoch, cause.node(), cause.verdict());
      case ReplicatedCommand.BeginForcedFailover(var order, var cause) ->
          "BeginForcedFailover %s: %s %s, %s%s%s"
              .formatted(
                  order.epoch(),
                  cause.node(),
                  cause.verdict(),
                  order.to(),
                  order.accepted().map(a -> " for " + a.bytes() + " bytes").orElse(""),
                  order.fromIsDown() ? ", " + order.from() + " is down" : "");
      case ReplicatedCommand.MeasureLoss(_, var primary, var bytes) ->
          "MeasureLoss %s: %d bytes".formatted(primary, bytes);
      case ReplicatedCommand.Choose(var epoch, var choice) ->
          "Choose " + epoch + ": " + say(choice);
      case ReplicatedCommand.Confirm(var epoch, _, _) -> "Confirm " + epoch;
      case ReplicatedCommand.ChangeRule(var rule, _, _, _) -> "ChangeRule " + rule;
      case ReplicatedCommand.ActivateRule _ ->
          "ActivateRule " + after.primaryEpochs().getLast().newestRule().rule();
      case ReplicatedCommand.GrantSyncStandby(var node) ->
          "GrantSyncStandby " + after.nodes().grantOf(node).orElseThrow();
      case ReplicatedCommand.OrderRebuild(var node, var reason, _, _, _) ->
          "OrderRebuild " + node + ", " + reason;
      case ReplicatedCommand.BeginPause _,
          ReplicatedCommand.ResumeNode _,
          ReplicatedCommand.BeginAdoption _,
          ReplicatedCommand.Adopted _,
          ReplicatedCommand.NodeAdopted _,
          ReplicatedCommand.Release _,
          ReplicatedCommand.SiteCommand _,
          ReplicatedCommand.ResumeCluster _ ->
          command.getClass().getSimpleName();
      case ReplicatedCommand.ResumeFailovers _ -> "ResumeFailovers";
      case ReplicatedCommand.ChangeConfiguration _ -> "ChangeConfiguration";
      case ReplicatedCommand.RemoveNode(var node) -> "RemoveNode " + node;
    };
  }

  private static String say(PrimaryChoice choice) {
    Stream<String> proofs =
        Stream.concat(
            choice.fences().stream().map(f -> f.getClass().getSimpleName() + " " + f.epoch()),
            choice.completeness().stream()
                .map(c -> c.getClass().getSimpleName() + " " + c.epoch()));
    return "%s %s with %s, W %d; %s"
        .formatted(
            choice.origin() == PrimaryEpoch.Origin.REINSTATED ? "reinstate" : "promote",
            choice.candidate(),
            choice.followers(),
            choice.required(),
            proofs.collect(joining(", ")));
  }
}
