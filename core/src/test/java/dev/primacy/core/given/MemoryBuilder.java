package dev.primacy.core.given;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentMemory.DataTokens;
import dev.primacy.core.report.AgentMemory.Enrolment;
import dev.primacy.core.report.AgentMemory.ReplacedData;

/**
 * Builds an agent's memory. By default the agent has enrolled, is detached and has promised
 * nothing.
 */
public final class MemoryBuilder {

  private boolean enrolled = true;
  private OrderStamp accepted = OrderStamp.NONE;
  private Goal goal = new Goal.Detached();
  private long enrolmentIndex;
  private long highestVoidGrant;
  private long rebuilt;
  private Epoch attempted = Epoch.NONE;
  private long token;
  private long previousToken;

  private MemoryBuilder() {}

  public static MemoryBuilder aMemory() {
    return new MemoryBuilder();
  }

  public MemoryBuilder unenrolled() {
    enrolled = false;
    return this;
  }

  public MemoryBuilder accepted(long epoch, long term, long index) {
    accepted = new OrderStamp(new Epoch(epoch), term, index);
    return this;
  }

  public MemoryBuilder accepted(OrderStamp stamp) {
    accepted = stamp;
    return this;
  }

  /** The agent obeys managers that have recovered the cluster's record this many times. */
  public MemoryBuilder generation(long number) {
    accepted =
        new OrderStamp(
            new RecoveryGeneration(number, 0), accepted.epoch(), accepted.term(), accepted.index());
    return this;
  }

  public MemoryBuilder goal(Goal next) {
    goal = next;
    return this;
  }

  public MemoryBuilder enrolmentIndex(long index) {
    enrolmentIndex = index;
    return this;
  }

  public MemoryBuilder highestVoidGrant(long grant) {
    highestVoidGrant = grant;
    return this;
  }

  public MemoryBuilder rebuilt(long order) {
    rebuilt = order;
    return this;
  }

  public MemoryBuilder attempted(long epoch) {
    attempted = new Epoch(epoch);
    return this;
  }

  public MemoryBuilder token(long brand) {
    token = brand;
    return this;
  }

  public MemoryBuilder previousToken(long brand) {
    previousToken = brand;
    return this;
  }

  public AgentMemory build() {
    return new AgentMemory(
        new Enrolment(enrolled, enrolmentIndex),
        accepted,
        goal,
        new ReplacedData(highestVoidGrant, rebuilt),
        attempted,
        new DataTokens(token, previousToken),
        RecordCopy.NONE);
  }
}
