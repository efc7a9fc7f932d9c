package dev.primacy.core.node;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule.Stage;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.MaxWalEndToFollow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The agent of node a, which a test runs step by step. Unless stated otherwise, its memory and its
 * data directory carry token 7, and it has obeyed entry 30 in epoch 2.
 */
public final class SteppedAgent {

  static final long TOKEN = 7;
  public static final LoggedDurabilityRule RULE =
      new LoggedDurabilityRule(
          40,
          DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(Texts.node("c"), 8))),
          Stage.ACTIVE,
          Optional.empty());

  private static final long INCARNATION = 3;

  private NodeController controller;
  private MonoTime now = new MonoTime(0);

  private SteppedAgent(MemoryBuilder memory) {
    this.controller = controller(memory.build(), Optional.empty(), INCARNATION);
  }

  public static SteppedAgent agent(MemoryBuilder memory) {
    return new SteppedAgent(memory);
  }

  public static MemoryBuilder remembering(Goal goal) {
    return MemoryBuilder.aMemory().accepted(2, 5, 30).goal(goal).token(TOKEN);
  }

  public static FactsBuilder facts(ObservedServer server) {
    FactsBuilder facts = FactsBuilder.facts(server);
    return server instanceof ObservedServer.Absent ? facts : facts.token(TOKEN);
  }

  /** The goal to be primary in epoch 2 by entry 31, with 1:100 as the recorded position. */
  public static Goal.BePrimary bePrimary(PrimaryEpoch.Origin origin, int timeline) {
    return new Goal.BePrimary(
        new Epoch(2),
        origin,
        Texts.timeline(timeline),
        Texts.at("1:100"),
        RULE.number(),
        RULE.rule(),
        31,
        false);
  }

  /** The goal to stream from b as a_7, if the node's WAL left timeline 1 by this position. */
  static Goal.BeStandby beStandby(String fork) {
    return new Goal.BeStandby(
        "b:5432",
        new SyncStandbyGrant(Texts.node("a"), TOKEN),
        new MaxWalEndToFollow(Texts.lineage(fork + " 2"), Optional.empty()));
  }

  private NodeController controller(AgentMemory memory, Optional<Lease> lease, long incarnation) {
    return new NodeController(
        Texts.node("a"),
        NodeSettings.forAddress("a:5432"),
        memory,
        lease,
        incarnation,
        NodeController.DATA_TIMEOUT,
        Safeguards.ALL);
  }

  /** Ends the process, and starts another one with the same state file. */
  public SteppedAgent restarted() {
    controller = controller(controller.memory(), controller.lease(), INCARNATION + 1);
    return this;
  }

  /** Begins the loop of a process that was just started. */
  public SteppedAgent begun() {
    controller.begin(now);
    return this;
  }

  /** All other nodes confirm that they follow, on a question from this long ago. */
  public SteppedAgent followed(long askedMillisAgo) {
    controller.extendLease(now.minusMillis(askedMillisAgo), now);
    return this;
  }

  public SteppedAgent ordered(long epoch, long term, long index, Goal goal) {
    return ordered(
        new Order(new OrderStamp(new Epoch(epoch), term, index), goal, Optional.empty()));
  }

  SteppedAgent ordered(Order order) {
    controller.offer(order, now);
    return this;
  }

  SteppedAgent hearsOfOtherPrimary(long epoch) {
    controller.onOtherPrimaryConfirmed(new Epoch(epoch));
    return this;
  }

  Optional<AgentAction.AskNodes> askNodesIfDue(ObservedServer server) {
    return controller.askNodesIfDue(server, now);
  }

  SteppedAgent hearsManager() {
    controller.resetIsolation();
    return this;
  }

  /** Whether the agent would now give up an effect that is under way. */
  boolean outdates(LocalEffect effect) {
    return controller.isPointless(effect);
  }

  /** Gives an order from a leader that has confirmed its leadership during this incarnation. */
  SteppedAgent orderedWithProof(long epoch, long term, long index, Goal goal, LocalFacts facts) {
    controller.offer(
        new Order(
            new OrderStamp(new Epoch(epoch), term, index),
            goal,
            Optional.of(new Incarnation(INCARNATION, facts.incarnation()))),
        now);
    return this;
  }

  /** Repeats the accepted order, now from a leader that has confirmed its leadership. */
  public SteppedAgent orderedAgain(LocalFacts facts) {
    controller.offer(
        new Order(
            controller.memory().accepted(),
            controller.memory().goal(),
            Optional.of(new Incarnation(INCARNATION, facts.incarnation()))),
        now);
    return this;
  }

  /** Moves the agent's clock forward. */
  public SteppedAgent afterMillis(long millis) {
    now = now.minusMillis(-millis);
    return this;
  }

  /** Grants a lease that the agent requested this long ago. */
  public SteppedAgent leased(long askedMillisAgo, long lengthMillis) {
    return leased(INCARNATION, askedMillisAgo, lengthMillis);
  }

  /** Grants a lease that the agent process with this number requested. */
  public SteppedAgent leased(long incarnation, long askedMillisAgo, long lengthMillis) {
    Lease lease =
        new Lease(incarnation, now.minusMillis(askedMillisAgo), Duration.ofMillis(lengthMillis));
    AgentMemory memory = controller.memory();
    controller.offer(
        new Order(memory.accepted(), memory.goal(), Optional.empty(), Optional.of(lease)), now);
    return this;
  }

  public boolean holdsLease() {
    return controller.lease().isPresent();
  }

  /** Runs one step. A changed memory is saved at once, but effects are not carried out. */
  public String step(LocalFacts facts) {
    AgentMemory before = controller.memory();
    NodeControllerResult step = controller.decideNextStep(facts, now);
    if (step instanceof NodeControllerResult.Remember(var memory)) {
      controller.onMemorySaved(memory);
    }
    return say(step, before);
  }

  public String step(ObservedServer server) {
    return step(facts(server).build());
  }

  /** Runs one step like {@link #step}, and tells the agent that its effect was attempted. */
  String stepAndPerform(LocalFacts facts) {
    NodeControllerResult step = controller.decideNextStep(facts, now);
    if (step instanceof NodeControllerResult.Do(var effect)) {
      controller.onEffectPerformed(effect, facts);
    }
    return say(step, controller.memory());
  }

  /** Returns the next step itself, without saving or doing anything. */
  NodeControllerResult next(LocalFacts facts) {
    return controller.decideNextStep(facts, now);
  }

  AgentMemory memory() {
    return controller.memory();
  }

  public AgentReport report(LocalFacts facts) {
    return controller.buildReport(facts, now);
  }

  private static String say(NodeControllerResult step, AgentMemory before) {
    return switch (step) {
      case NodeControllerResult.Rest(var why) -> "rests: " + why;
      case NodeControllerResult.Do(var effect) -> say(effect);
      case NodeControllerResult.Remember(var memory) ->
          memory.equals(AgentMemory.UNENROLLED)
              ? "remembers nothing any more"
              : "remembers "
                  + memory.goal().getClass().getSimpleName()
                  + differences(memory, before);
    };
  }

  private static String differences(AgentMemory memory, AgentMemory before) {
    StringBuilder text = new StringBuilder();
    if (memory.token() != before.token()) {
      text.append(", token ").append(memory.token());
    }
    if (memory.replaced().highestVoidGrant() != before.replaced().highestVoidGrant()) {
      text.append(", forgets up to ").append(memory.replaced().highestVoidGrant());
    }
    if (memory.rebuilt() != before.rebuilt()) {
      text.append(", rebuilt by ").append(memory.rebuilt());
    }
    if (!memory.attempted().equals(before.attempted())) {
      text.append(", attempts ").append(memory.attempted());
    }
    return text.toString();
  }

  private static String say(LocalEffect effect) {
    return switch (effect) {
      case LocalEffect.CreateDatabaseCluster _ -> "bootstraps";
      case LocalEffect.StartDetached _ -> "starts it detached";
      case LocalEffect.Stop _ -> "stops it";
      case LocalEffect.StopCleanly _ -> "stops it cleanly";
      case LocalEffect.Drain _ -> "drains it";
      case LocalEffect.Checkpoint _ -> "has it write a checkpoint";
      case LocalEffect.Detach _ -> "detaches it";
      case LocalEffect.Attach(var upstream, _, _) ->
          "attaches it to %s as %s".formatted(upstream.address(), upstream.applicationName());
      case LocalEffect.Promote(var timeline, long number, _, _) ->
          "promotes it to timeline %s with rule %d".formatted(timeline, number);
      case LocalEffect.LoadRule(long number, _) -> "loads rule " + number;
      case LocalEffect.TakeOver _ -> "takes over";
      case LocalEffect.OpenDrill _ -> "opens a drill";
      case LocalEffect.LetGo(boolean asPrimary, _) ->
          asPrimary ? "lets go of a primary" : "lets go of a standby";
      case LocalEffect.WriteMarker(var epoch, _, _) -> "writes the marker of " + epoch;
      case LocalEffect.Rewind(var source, _) -> "rewinds to " + source;
      case LocalEffect.Clone(var source, _) -> "clones " + source;
    };
  }
}
