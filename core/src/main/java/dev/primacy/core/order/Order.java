package dev.primacy.core.order;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import java.util.Optional;

/**
 * An order from a manager to an agent: a goal, with a stamp that says how new it is.
 *
 * @param provenFor the node's incarnation that the leader knew when it last confirmed its
 *     leadership with a committed entry; without it, the agent does not attach, promote or rebuild
 * @param lease granted to a primary whose durability rule requires no synchronous standby
 * @param record the cluster's record on which the order is based; the agent saves it with its
 *     promise before it obeys, so that managers that lose their log can recover every decision that
 *     affected a node
 */
public record Order(
    OrderStamp stamp,
    Goal goal,
    Optional<Incarnation> provenFor,
    Optional<Lease> lease,
    RecordCopy record) {

  public Order(OrderStamp stamp, Goal goal, Optional<Incarnation> provenFor) {
    this(stamp, goal, provenFor, Optional.empty());
  }

  public Order(
      OrderStamp stamp, Goal goal, Optional<Incarnation> provenFor, Optional<Lease> lease) {
    this(stamp, goal, provenFor, lease, RecordCopy.NONE);
  }

  /**
   * An order to refuse all managers older than {@code generation}, and otherwise to go on as
   * before. The record that the agent keeps then stays unchanged until managers of that generation
   * give an order.
   */
  public static Order forGenerationPromise(RecoveryGeneration generation) {
    return new Order(
        new OrderStamp(generation, Epoch.NONE, 0, 0), new Goal.PromiseOnly(), Optional.empty());
  }

  public boolean isGenerationPromise() {
    return goal instanceof Goal.PromiseOnly && stamp.epoch().equals(Epoch.NONE);
  }

  public Order withRecordCopy(RecordCopy copy) {
    return new Order(stamp, goal, provenFor, lease, copy);
  }
}
