package dev.primacy.core.report;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.EpochPromise;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import java.util.OptionalLong;

/**
 * The agent's persistent state. The agent writes it to its state file, with fsync, before it
 * answers. The epoch of {@code accepted} is its promise to take part in no older epoch.
 *
 * @param accepted the stamp of the newest order that was accepted
 * @param goal the goal of that order
 * @param attempted the newest epoch in which a promotion was begun; the agent never begins a second
 *     one in the same epoch
 * @param record the cluster's record on which the accepted order was based
 */
public record AgentMemory(
    Enrolment enrolment,
    OrderStamp accepted,
    Goal goal,
    ReplacedData replaced,
    Epoch attempted,
    DataTokens tokens,
    RecordCopy record) {

  /**
   * Whether and when the managers have let this agent begin with an empty memory.
   *
   * @param completed until this is true, the agent's reports are no evidence, and it obeys only
   *     {@link Goal.Enrol}
   * @param index the log index of that order; the agent obeys no order issued up to there
   */
  public record Enrolment(boolean completed, long index) {
    public static final Enrolment NONE = new Enrolment(false, 0);

    public static Enrolment at(long index) {
      return new Enrolment(true, index);
    }
  }

  /**
   * What the agent remembers of the last time that its data were wiped, cloned or rewound.
   *
   * @param highestVoidGrant the highest grant number known then; the node is evidence for no grant
   *     up to it
   * @param rebuilt the number of the last rebuild order that was completed
   */
  public record ReplacedData(long highestVoidGrant, long rebuilt) {
    public static final ReplacedData NEVER = new ReplacedData(0, 0);
  }

  /**
   * The numbers by which the agent recognizes its own data directory.
   *
   * @param current the number that the directory must carry; 0 for none
   * @param previous the number that it may still carry while {@code current} is being written
   */
  public record DataTokens(long current, long previous) {
    public static final DataTokens NONE = only(0);

    public static DataTokens only(long token) {
      return new DataTokens(token, token);
    }
  }

  public static final AgentMemory UNENROLLED =
      new AgentMemory(
          Enrolment.NONE,
          OrderStamp.NONE,
          new Goal.Detached(),
          ReplacedData.NEVER,
          Epoch.NONE,
          DataTokens.NONE,
          RecordCopy.NONE);

  public boolean enrolled() {
    return enrolment.completed();
  }

  public long enrolmentIndex() {
    return enrolment.index();
  }

  /** See {@link ReplacedData#rebuilt}. */
  public long rebuilt() {
    return replaced.rebuilt();
  }

  /** See {@link DataTokens#current}. */
  public long token() {
    return tokens.current();
  }

  /**
   * Whether the node still holds every byte that it acknowledged under the grant of this number.
   */
  public boolean isEvidenceFor(long grant) {
    return enrolled() && grant > replaced.highestVoidGrant();
  }

  /** See {@link Goal#managesServer}. */
  public boolean managesServer() {
    return enrolled() && goal.managesServer();
  }

  /** Returns the promise of the agent of this node. */
  public EpochPromise toPromise(NodeId node) {
    return new EpochPromise(node, enrolmentIndex(), accepted.generation(), accepted.epoch());
  }

  public boolean isPaused() {
    return goal.isPaused();
  }

  public boolean isObserving() {
    return goal.isObserving();
  }

  /** Whether the agent leaves its server alone, so that its promise is no evidence. */
  public boolean isPassive() {
    return isPaused() || isObserving();
  }

  /**
   * Whether this agent has promised only an older epoch. It then cannot belong to the confirmed
   * primary of {@code epoch}, whose agent has promised that epoch. Paused and observing agents are
   * exempt, because their primary can be confirmed before they hear of its epoch.
   */
  public boolean hasMissed(Epoch epoch) {
    return !isPassive() && !accepted.epoch().equals(Epoch.NONE) && accepted.epoch().isBefore(epoch);
  }

  /** Whether the agent only observes, and has nothing left to undo on its server. */
  public boolean hasReleasedServer() {
    return goal instanceof Goal.Observe && token() == 0;
  }

  /** Returns a memory to which only data with this token belong; 0 for none. */
  public AgentMemory withOnlyToken(long only) {
    return withData(replaced, DataTokens.only(only));
  }

  public AgentMemory withAcceptedOrder(Order order) {
    RecordCopy newest = order.record().isPresent() ? order.record() : record;
    return new AgentMemory(
        enrolment, order.stamp(), order.goal(), replaced, attempted, tokens, newest);
  }

  /**
   * The same memory, but bound to refuse every generation older than {@code generation}. It
   * contains no promised epoch of that generation yet.
   */
  public AgentMemory withPromiseTo(RecoveryGeneration generation) {
    OrderStamp promise = new OrderStamp(generation, Epoch.NONE, 0, accepted.index());
    return new AgentMemory(enrolment, promise, goal, replaced, attempted, tokens, record);
  }

  /**
   * @param attempted the newest epoch in which the node may have been promoted before the agent
   *     lost its memory
   */
  public static AgentMemory afterEnrolment(
      Order order, Goal.Enrol goal, long token, Epoch attempted) {
    return new AgentMemory(
        Enrolment.at(order.stamp().index()),
        order.stamp(),
        goal,
        new ReplacedData(goal.highestGrant(), 0),
        attempted,
        DataTokens.only(token),
        order.record());
  }

  public AgentMemory withAttemptedEpoch(Epoch epoch) {
    return new AgentMemory(enrolment, accepted, goal, replaced, epoch, tokens, record);
  }

  /**
   * Returns the memory to save before the token {@code next} is written to the data directory.
   *
   * @param present the token that the data directory has now; empty if there are no data
   */
  public AgentMemory withNextToken(OptionalLong present, long next) {
    return withVoidedGrants(replaced.highestVoidGrant(), present, next);
  }

  /**
   * Like {@link #withNextToken}, but the node is also no longer evidence for grants up to {@code
   * highest}.
   */
  public AgentMemory withVoidedGrants(long highest, OptionalLong present, long next) {
    // If the current token was never written to the data directory, the data still carry the
    // previous token, which must then be kept.
    long kept = present.isPresent() && owns(present.getAsLong()) ? present.getAsLong() : token();
    return withData(new ReplacedData(highest, rebuilt()), new DataTokens(next, kept));
  }

  public AgentMemory withCompletedRebuild(long order) {
    return withData(new ReplacedData(replaced.highestVoidGrant(), order), tokens);
  }

  private AgentMemory withData(ReplacedData nextReplaced, DataTokens nextTokens) {
    return new AgentMemory(enrolment, accepted, goal, nextReplaced, attempted, nextTokens, record);
  }

  /** Whether a data directory that carries this token belongs to this memory. */
  public boolean owns(long dataToken) {
    return dataToken == tokens.current() || dataToken == tokens.previous();
  }
}
