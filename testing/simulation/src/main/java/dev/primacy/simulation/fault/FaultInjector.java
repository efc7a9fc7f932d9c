package dev.primacy.simulation.fault;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedHostProblems.Problem;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.SimulatedRaftLog;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedHost.ManualOperations;
import dev.primacy.simulation.postgres.SimulatedReplayBlockReason;
import dev.primacy.simulation.postgres.SimulatedShutdown;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Injects faults into a simulated run, and ends most of them after a while. */
public final class FaultInjector {

  private final World world;
  private final SeededRandom random;
  private final SimulatedOperator operator;
  private final SortedMap<Long, Runnable> repairs = new TreeMap<>();
  private final SortedMap<NodeId, AgentMemory> savedMemories = new TreeMap<>();
  private final Set<NodeId> restored = new HashSet<>();
  private final Set<String> takenGrantNames = new HashSet<>();
  private long numbers;
  private int destroyed;
  private int lostHosts;
  private int lostManagers;

  public FaultInjector(World world) {
    this.world = world;
    this.random = world.random();
    this.operator = new SimulatedOperator(world);
  }

  /** Injects a fault that never ends. */
  public void injectForGood(SimulatedFault fault, NodeId node) {
    world.trace().say(() -> "!! %s %s, for good".formatted(fault, node));
    inject(fault, world.agent(node));
    repairs.clear();
  }

  void repairAll() {
    List.copyOf(repairs.values()).forEach(Runnable::run);
    repairs.clear();
  }

  boolean hasDestroyed() {
    return destroyed > 0;
  }

  boolean wasNameTaken(SyncStandbyGrant grant) {
    return takenGrantNames.contains(grant.applicationName());
  }

  void inject(SimulatedFault fault, SimulatedAgent agent) {
    SimulatedHost host = agent.host();
    switch (fault) {
      case KILL_SERVER -> host.killServer();
      case KILL_POSTMASTER -> host.killPostmaster();
      case START_BY_HAND -> {
        // Nothing on a restored host shows that it was restored; only the managers know it. If they
        // are out of reach, nobody can stop a primary that was started there by hand.
        if (!restored.contains(agent.node())) {
          host.byHand().start();
        }
      }
      case HANG_SHUTDOWN -> {
        during(
            () -> host.obstructShutdown(random.oneOf(List.of(SimulatedShutdown.Obstacle.values()))),
            () -> host.obstructShutdown(SimulatedShutdown.Obstacle.NONE));
        if (random.chance(0.3)) {
          host.byHand().stop();
        }
      }
      case HOST_PROBLEMS -> {
        List<Problem> some = Stream.of(Problem.values()).filter(_ -> random.chance(0.25)).toList();
        during(() -> agent.problems().set(some), () -> agent.problems().set(List.of()));
      }
      case STOP_BY_HAND -> host.byHand().stop();
      case RESTART_BY_HAND -> host.byHand().restart();
      case FREEZE_SERVER -> during(host::freeze, host::thaw);
      case FREEZE_BEYOND_SIGNALS -> during(host::freezeBeyondSignals, host::thaw);
      case OVERLOAD_SERVER -> {
        SimulatedHost.PortState portState =
            random.oneOf(List.of(SimulatedHost.PortState.FULL, SimulatedHost.PortState.MUTE));
        during(() -> host.portState(portState), () -> host.portState(SimulatedHost.PortState.OPEN));
      }
      case BLOCK_REPLAY -> {
        if (!host.isDelayed()) {
          during(
              () -> host.holdReplay(SimulatedReplayBlockReason.PAUSED),
              () -> host.holdReplay(SimulatedReplayBlockReason.NONE));
        }
      }
      case CRASH_AGENT -> during(agent::crash, agent::start);
      case FREEZE_AGENT -> during(agent::freeze, agent::thaw);
      case SLOW_OBSERVATIONS ->
          during(() -> agent.slowObservations(true), () -> agent.slowObservations(false));
      case HANG_STATE_DISK ->
          during(() -> agent.stateDisk().hang(true), () -> agent.stateDisk().hang(false));
      case BREAK_STATE_DISK ->
          during(() -> agent.stateDisk().fail(true), () -> agent.stateDisk().fail(false));
      case POWER_OFF -> powerOff(agent);
      case LATE_VOLUME -> mountLate(agent);
      case POWER_CUT -> world.present().forEach(node -> mountLate(world.agent(node)));
      case CHANGE_SETTING -> host.byHand().changeSetting();
      case STREAM_AS_STANDBY -> streamAsStandby();
      case CHANGE_POLICY -> operator.changePolicy();
      case CHANGE_LEASE -> operator.changeLease();
      case REMOVE_NODE -> operator.remove();
      case LOSE_HOST -> lose(agent);
      case FREEZE_HOST -> during(() -> agent.freezeHost(true), () -> agent.freezeHost(false));
      case LOSE_STATE_FILE -> destroy(agent, () -> agent.stateFile(AgentMemory.UNENROLLED));
      case WIPE_DATA -> destroy(agent, host::wipe);
      case REPLACE_HOST ->
          destroy(
              agent,
              () -> {
                host.wipe();
                agent.stateFile(AgentMemory.UNENROLLED);
              });
      case RESTORE_HOST -> restore(agent, true);
      case RESTORE_DATA -> restore(agent, false);
      case SHUT_PORT -> {
        String node = agent.node().name();
        during(
            () -> world.network().shutPort(node, true),
            () -> world.network().shutPort(node, false));
      }
      case CUT_ONE_WAY, CUT_NODE, CUT_FROM_MANAGERS -> cut(fault, agent.node().name());
      case CRASH_MANAGER, LOSE_MANAGER, FREEZE_MANAGER, CHANGE_LEADER -> failManager(fault);
      case LOSE_MANAGERS -> new SimulatedManagerDirectoryLoss(world).begin();
      case FALSE_SUSPICION -> suspect();
      case SWITCHOVER -> operator.moveOrRestart();
      case FORCED_FAILOVER -> operator.force();
      case STRAY_ORDER -> {
        List<Order> past = world.pastOrders(agent.node());
        if (!past.isEmpty()) {
          agent.receiveAgain(random.oneOf(past));
        }
      }
      case PROMOTE_BY_HAND -> {
        // While a cluster is being created, its only server is to be left alone.
        if (world.raft().state().systemId().isPresent()) {
          host.byHand().promote();
        }
      }
    }
  }

  private void during(Runnable begin, Runnable repair) {
    begin.run();
    long number = ++numbers;
    repairs.put(number, repair);
    world
        .clock()
        .after(
            random.mostly(world.scenario().longestFault() / 8, world.scenario().longestFault()),
            () -> {
              if (repairs.remove(number) != null) {
                world.trace().say(() -> "cure");
                repair.run();
              }
            });
  }

  private void mountLate(SimulatedAgent agent) {
    long dataTimeout = Scenario.DATA_TIMEOUT.toNanos() / 1000;
    during(
        () -> power(agent, false),
        () -> {
          agent.host().byHand().mountAfter(random.between(1, dataTimeout / 2));
          power(agent, true);
        });
  }

  private void streamAsStandby() {
    ClusterState state = world.raft().state();
    if (state.operation() instanceof Operation.Steady) {
      PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
      List<SyncStandbyGrant> grants = primaryEpoch.newestRule().rule().syncStandbys();
      if (!grants.isEmpty()) {
        String name = random.oneOf(grants).applicationName();
        takenGrantNames.add(name);
        ManualOperations person = world.host(primaryEpoch.primary()).byHand();
        during(() -> person.streamAs(name), () -> person.endStream(name));
      }
    }
  }

  private void powerOff(SimulatedAgent agent) {
    during(() -> power(agent, false), () -> power(agent, true));
  }

  /**
   * Switches a host on or off. Its peers are not notified: their connections wait for data that
   * never comes.
   */
  public void power(SimulatedAgent agent, boolean on) {
    String node = agent.node().name();
    others(node, true).forEach(o -> link(node, o, true, true, !on));
    agent.power(on);
  }

  private void lose(SimulatedAgent agent) {
    if (lostHosts < world.scenario().lostHosts()) {
      lostHosts++;
      power(agent, false);
    } else {
      powerOff(agent);
    }
  }

  private List<String> others(String node, boolean nodesToo) {
    List<String> others = new ArrayList<>();
    world.managers().forEach(m -> others.add(m.name()));
    if (nodesToo) {
      world.agents().keySet().forEach(n -> others.add(n.name()));
    }
    others.remove(node);
    return others;
  }

  private void destroy(SimulatedAgent agent, Runnable destruction) {
    if (destroyed < world.scenario().destructions()) {
      destroyed++;
      world.losses().noteDamage(agent.node());
      agent.crash();
      destruction.run();
      world.clock().after(random.between(1000, 50_000), agent::start);
    }
  }

  /** Restores the last backup, or makes a new one; both happen equally often. */
  private void restore(SimulatedAgent agent, boolean stateFileToo) {
    if (!savedMemories.containsKey(agent.node()) || random.chance(0.5)) {
      backUp(agent);
      return;
    }
    // Managers recognize a restored host only if they have saved a later position of its WAL.
    // Without that, the protocol cannot detect the restore.
    boolean wouldBeKnown =
        agent
            .host()
            .backedUp()
            .filter(b ->
                world.managers().stream()
                    .allMatch(m -> m.remembersMoreThan(b.position(), agent.node())))
            .isPresent();
    if (wouldBeKnown) {
      destroy(agent, () -> setBack(agent, stateFileToo));
    }
  }

  private void setBack(SimulatedAgent agent, boolean stateFileToo) {
    restored.add(agent.node());
    AgentMemory saved = savedMemories.get(agent.node());
    if (agent.host().restore() && stateFileToo && saved != null) {
      agent.stateFile(saved);
    }
  }

  private void backUp(SimulatedAgent agent) {
    savedMemories.put(agent.node(), agent.stateFile());
    agent.host().backUp();
  }

  private void cut(SimulatedFault fault, String node) {
    List<String> others = others(node, fault != SimulatedFault.CUT_FROM_MANAGERS);
    boolean all = fault != SimulatedFault.CUT_ONE_WAY;
    boolean inwards = random.chance(0.5);
    List<String> cut = all ? others : List.of(random.oneOf(others));
    during(
        () -> cut.forEach(o -> link(node, o, all, inwards, true)),
        () -> cut.forEach(o -> link(node, o, all, inwards, false)));
  }

  private void link(String node, String other, boolean both, boolean inwards, boolean cut) {
    if (both || inwards) {
      change(other, node, cut);
    }
    if (both || !inwards) {
      change(node, other, cut);
    }
  }

  private void change(String from, String to, boolean cut) {
    if (cut) {
      world.network().cut(from, to);
    } else {
      world.network().heal(from, to);
    }
  }

  private void failManager(SimulatedFault fault) {
    SimulatedManager manager = random.oneOf(world.managers());
    boolean mayLose = (lostManagers + 1) * 2 < world.managers().size();
    if (fault == SimulatedFault.CHANGE_LEADER) {
      world.raft().elect(manager);
    } else if (fault == SimulatedFault.CRASH_MANAGER) {
      during(manager::crash, manager::restart);
    } else if (fault == SimulatedFault.LOSE_MANAGER && mayLose) {
      lostManagers++;
      manager.lose();
    } else {
      during(manager::freeze, manager::thaw);
    }
  }

  /**
   * Begins an epoch without a reason. Managers may always be wrong about a primary: that may cost
   * time, but nothing else.
   */
  private void suspect() {
    ClusterState state = world.raft().state();
    boolean founded =
        !(state.operation() instanceof Operation.Created
            || state.operation() instanceof Operation.Bootstrapping);
    if (founded && !state.isStandbyCluster()) {
      EpochCause cause =
          new EpochCause(state.primaryEpochs().getLast().primary(), Verdict.SUSPECTED, List.of());
      world
          .raft()
          .inject(
              new InCluster(
                  SimulatedRaftLog.CLUSTER,
                  state.revision(),
                  new ReplicatedCommand.BeginEpoch(state.epoch().next(), cause)));
    }
  }
}
