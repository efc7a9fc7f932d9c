package dev.primacy.simulation.transcript;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.events.NodeEvents;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.node.NodeControllerResult;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.time.MonoTime;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedServer;
import java.util.Optional;
import java.util.function.Consumer;

/** A simulated node: the agent's production controller in a loop, with a simulated server. */
final class ScenarioNode {

  private static final int MOST_STEPS = 20;
  private static final int RECORD_BYTES = 8000; // far more than markers and checkpoints add

  final NodeId id;
  final SimulatedHost host;
  private final Runnable settleServers;
  private final NodeSettings settings;
  private final Consumer<String> diary;
  private final NodeEvents events;
  private String said = "";
  private NodeController agent;
  private SimulatedServer server;
  private long agentIncarnation = 1;
  private boolean speaks = true;
  private boolean firewalled;
  private boolean reachable = true;
  private boolean refusesPromotion;
  private boolean refusesRewind;
  private boolean ignoresStop;

  /**
   * @param settleServers lets all servers finish what an action has begun
   */
  ScenarioNode(
      SimulatedHost host, Runnable settleServers, Consumer<String> diary, NodeEvents events) {
    this.events = events;
    this.id = host.id();
    this.settings = NodeSettings.forAddress(id.name());
    this.host = host;
    this.settleServers = settleServers;
    this.server = new SimulatedServer(host);
    this.diary = diary;
    agent =
        new NodeController(
            id, settings, AgentMemory.UNENROLLED, Optional.empty(), agentIncarnation);
  }

  /** Starts a new agent process, with the old state file or without any. */
  void restartAgent(boolean withMemory) {
    AgentMemory memory = withMemory ? agent.memory() : AgentMemory.UNENROLLED;
    agent = new NodeController(id, settings, memory, agent.lease(), ++agentIncarnation);
    server = new SimulatedServer(host);
  }

  void writeIfPrimary() {
    if (host.takesWrites()) {
      host.load(RECORD_BYTES);
    }
  }

  void crash() {
    host.killServer();
    settleServers.run();
  }

  /** The server dies before its last WAL has reached any other node. */
  void crashWithUnsentWal() {
    boolean wasReachable = reachable;
    reachable = false;
    host.load(RECORD_BYTES);
    settleServers.run();
    reachable = wasReachable;
    crash();
  }

  void loseData() {
    host.wipe();
    settleServers.run();
  }

  void refusePromotion() {
    refusesPromotion = true;
  }

  /** Makes a rewind fail and leave no usable data. */
  void refuseRewind() {
    refusesRewind = true;
  }

  void ignoreStop() {
    ignoresStop = true;
  }

  void cutOff() {
    reachable = false;
  }

  boolean isReachable() {
    return reachable;
  }

  void fallSilent() {
    speaks = false;
  }

  /** Makes the node unreachable: every connection to it is refused. */
  void firewall() {
    firewalled = true;
    reachable = false;
  }

  boolean isFirewalled() {
    return firewalled;
  }

  /** Ends everything that kept the node from being reached or heard. */
  void comeBack() {
    speaks = true;
    firewalled = false;
    reachable = true;
  }

  boolean speaks() {
    return speaks && reachable;
  }

  void offer(Order order, MonoTime now) {
    if (speaks()) {
      agent.offer(order, now);
    }
  }

  /**
   * Runs the controller until it has nothing left to do, and publishes a report after each look at
   * the server.
   */
  void act(Consumer<AgentReport> publish, MonoTime now) {
    Optional<LocalEffect> last = Optional.empty();
    for (int i = 0; i < MOST_STEPS; i++) {
      server.setGoal(agent.memory().goal());
      LocalFacts facts = server.observeAndMaintain();
      NodeControllerResult step = agent.decideNextStep(facts, now);
      events.logReport(agent.buildReport(facts, now), step, now);
      if (speaks()) {
        publish.accept(agent.buildReport(facts, now));
      }
      switch (step) {
        case NodeControllerResult.Rest _ -> {
          return;
        }
        case NodeControllerResult.Remember(AgentMemory memory) -> remember(memory);
        case NodeControllerResult.Do(LocalEffect effect) -> {
          boolean done = perform(effect);
          settleServers.run();
          agent.onEffectPerformed(effect, facts);
          sayOnce(id + " " + say(effect) + (done ? "" : ": failed"));
          if (!done || last.filter(effect::equals).isPresent()) {
            return; // an effect that does not show at once gets time
          }
          last = Optional.of(effect);
        }
      }
    }
    throw new IllegalStateException(id + " does not come to rest");
  }

  private boolean perform(LocalEffect effect) {
    return switch (effect) {
      case LocalEffect.Promote _ when refusesPromotion -> false;
      case LocalEffect.StopCleanly _, LocalEffect.Drain _ when ignoresStop -> true;
      case LocalEffect.Rewind _ when refusesRewind -> {
        host.wipe();
        yield false;
      }
      default -> server.perform(effect);
    };
  }

  /** Writes a line once, even if the agent tries the same thing again and again. */
  private void sayOnce(String line) {
    if (!line.equals(said)) {
      said = line;
      diary.accept(line);
    }
  }

  private void remember(AgentMemory memory) {
    if (!memory.enrolled()) {
      diary.accept(id + " remembers nothing any more");
    } else if (!say(memory.goal()).equals(say(agent.memory().goal()))) {
      diary.accept(id + " obeys " + memory.accepted().epoch() + ": " + say(memory.goal()));
    }
    agent.onMemorySaved(memory);
  }

  private static String say(Goal goal) {
    return switch (goal) {
      case Goal.Enrol(long highest) -> "enrol, forget up to " + highest;
      case Goal.Bootstrap _ -> "be founded";
      case Goal.BePrimary bePrimary ->
          "be primary on timeline %s by %s".formatted(bePrimary.timeline(), bePrimary.rule());
      case Goal.BeStandby beStandby -> "be standby as " + beStandby.grant();
      case Goal.CatchUp _ -> "catch up";
      case Goal.FollowSource _ -> "follow the source";
      case Goal.FollowStandbyLeader leader -> "follow " + leader.address();
      case Goal.Detached _ -> "be detached";
      case Goal.Observe _ -> "observe";
      case Goal.Adopt _ -> "adopt";
      case Goal.Drill _ -> "serve a drill";
      case Goal.Paused _ -> "pause";
      case Goal.PromiseOnly _ -> "only promise";
      case Goal.PrepareSwitchover _ -> "prepare to go";
      case Goal.StopPrimary _ -> "retire";
      case Goal.Stopped _ -> "be stopped";
      case Goal.Rebuild _ -> "be rebuilt";
    };
  }

  private static String say(LocalEffect effect) {
    return switch (effect) {
      case LocalEffect.CreateDatabaseCluster _ -> "bootstraps";
      case LocalEffect.StartDetached _ -> "starts detached";
      case LocalEffect.Stop _ -> "stops";
      case LocalEffect.StopCleanly _ -> "stops cleanly";
      case LocalEffect.Drain _ -> "drains its server, or stops it cleanly";
      case LocalEffect.Checkpoint _ -> "writes a checkpoint";
      case LocalEffect.Detach _ -> "detaches";
      case LocalEffect.Attach(var upstream, _, _) -> "attaches as " + upstream.applicationName();
      case LocalEffect.Promote(var timeline, _, _, _) -> "promotes to timeline " + timeline;
      case LocalEffect.LoadRule(_, var rule) -> "loads " + rule;
      case LocalEffect.TakeOver _ -> "takes over";
      case LocalEffect.OpenDrill _ -> "opens a drill";
      case LocalEffect.LetGo(boolean asPrimary, _) ->
          asPrimary ? "lets go of a primary" : "lets go of a standby";
      case LocalEffect.WriteMarker(var epoch, _, _) -> "writes marker " + epoch;
      case LocalEffect.Rewind(var source, _) -> "rewinds to " + source;
      case LocalEffect.Clone(var source, _) -> "clones " + source;
    };
  }
}
