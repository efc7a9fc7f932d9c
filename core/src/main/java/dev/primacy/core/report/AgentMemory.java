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
 * @param enrolled whether the agent has enrolled; before that it is no evidence, and obeys only
 *     {@link Goal.Enrol}
 * @param accepted the stamp of the newest order that was accepted
 * @param goal the goal of that order
 * @param enrolmentIndex the log index learned when the agent enrolled; it obeys no order issued up
 *     to there
 * @param highestVoidGrant the highest grant number known when the data was last wiped, cloned or
 *     rewound; the node is evidence for no grant up to it
 * @param rebuilt the number of the last rebuild order that was completed
 * @param attempted the newest epoch in which a promotion was begun; an epoch never sees a second
 *     one
 * @param token the number that the data directory must carry to belong to this memory; 0 for none
 * @param previousToken the number that the data directory may still carry while {@code token} is
 *     being written into it
 * @param record the cluster's record on which the accepted order was based
 */
public record AgentMemory(
    boolean enrolled,
    OrderStamp accepted,
    Goal goal,
    long enrolmentIndex,
    long highestVoidGrant,
    long rebuilt,
    Epoch attempted,
    long token,
    long previousToken,
    RecordCopy record) {

  public static final AgentMemory UNENROLLED =
      new AgentMemory(false, OrderStamp.NONE, new Goal.Detached(), 0, 0, 0, Epoch.NONE, 0, 0);

  /** A memory without a copy of the cluster's record. */
  public AgentMemory(
      boolean enrolled,
      OrderStamp accepted,
      Goal goal,
      long enrolmentIndex,
      long highestVoidGrant,
      long rebuilt,
      Epoch attempted,
      long token,
      long previousToken) {
    this(
        enrolled,
        accepted,
        goal,
        enrolmentIndex,
        highestVoidGrant,
        rebuilt,
        attempted,
        token,
        previousToken,
        RecordCopy.NONE);
  }

  /**
   * Whether the node still holds every byte that it acknowledged under the grant of this number.
   */
  public boolean isEvidenceFor(long grant) {
    return enrolled && grant > highestVoidGrant;
  }

  /** See {@link Goal#managesServer}. */
  public boolean managesServer() {
    return enrolled && goal.managesServer();
  }

  /** Returns the promise of the agent of this node. */
  public EpochPromise toPromise(NodeId node) {
    return new EpochPromise(node, enrolmentIndex, accepted.generation(), accepted.epoch());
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
   * Whether this agent cannot be that of the epoch's confirmed primary, which has promised the
   * epoch. Only a primary that was paused or observed hears of its epoch later.
   */
  public boolean hasMissed(Epoch epoch) {
    return !isPassive() && !accepted.epoch().equals(Epoch.NONE) && accepted.epoch().isBefore(epoch);
  }

  /** Whether the agent only observes, and has nothing left to undo on its server. */
  public boolean hasReleasedServer() {
    return goal instanceof Goal.Observe && token == 0;
  }

  /** Returns a memory to which only data with this token belong; 0 for none. */
  public AgentMemory withOnlyToken(long only) {
    return new AgentMemory(
        enrolled,
        accepted,
        goal,
        enrolmentIndex,
        highestVoidGrant,
        rebuilt,
        attempted,
        only,
        only,
        record);
  }

  public AgentMemory withAcceptedOrder(Order order) {
    return new AgentMemory(
        enrolled,
        order.stamp(),
        order.goal(),
        enrolmentIndex,
        highestVoidGrant,
        rebuilt,
        attempted,
        token,
        previousToken,
        order.record().isPresent() ? order.record() : record);
  }

  /**
   * The same memory, but bound to refuse every generation older than {@code generation}. It
   * contains no promised epoch of that generation yet.
   */
  public AgentMemory withPromiseTo(RecoveryGeneration generation) {
    return new AgentMemory(
        enrolled,
        new OrderStamp(generation, Epoch.NONE, 0, accepted.index()),
        goal,
        enrolmentIndex,
        highestVoidGrant,
        rebuilt,
        attempted,
        token,
        previousToken,
        record);
  }

  /**
   * @param attempted the newest epoch in which the node may have been promoted before the agent
   *     lost its memory
   */
  public static AgentMemory afterEnrolment(
      Order order, Goal.Enrol goal, long token, Epoch attempted) {
    return new AgentMemory(
        true,
        order.stamp(),
        goal,
        order.stamp().index(),
        goal.highestGrant(),
        0,
        attempted,
        token,
        token,
        order.record());
  }

  public AgentMemory withAttemptedEpoch(Epoch epoch) {
    return new AgentMemory(
        enrolled,
        accepted,
        goal,
        enrolmentIndex,
        highestVoidGrant,
        rebuilt,
        epoch,
        token,
        previousToken,
        record);
  }

  /**
   * Before the token {@code next} is written to the data directory.
   *
   * @param present the token that the data directory has now; empty if there are no data
   */
  public AgentMemory withNextToken(OptionalLong present, long next) {
    return withVoidedGrants(highestVoidGrant, present, next);
  }

  /** Like {@link #withNextToken}, and is no longer evidence for grants up to {@code highest}. */
  public AgentMemory withVoidedGrants(long highest, OptionalLong present, long next) {
    // If an earlier token was never written, the data still have the one before it.
    long kept = present.isPresent() && owns(present.getAsLong()) ? present.getAsLong() : token;
    return new AgentMemory(
        enrolled, accepted, goal, enrolmentIndex, highest, rebuilt, attempted, next, kept, record);
  }

  public AgentMemory withCompletedRebuild(long order) {
    return new AgentMemory(
        enrolled,
        accepted,
        goal,
        enrolmentIndex,
        highestVoidGrant,
        order,
        attempted,
        token,
        previousToken,
        record);
  }

  /** Whether a data directory that carries this token belongs to this memory. */
  public boolean owns(long dataToken) {
    return dataToken == token || dataToken == previousToken;
  }
}
