package dev.primacy.core.order;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import java.util.Comparator;

/**
 * Says how new an order is. It consists of the managers' generation, the epoch, the leader's Raft
 * term, and the log index on which the order is based. An agent refuses every order with a lower
 * stamp than the newest accepted one, even after a restart (I8, I12).
 *
 * <p>Raft orders the decisions, but not the messages that carry them to agents. Without stamps:
 *
 * <ol>
 *   <li>A leader orders b to follow a in epoch 1. The message is delayed.
 *   <li>The next leader begins epoch 2, detaches b, and counts a as fenced.
 *   <li>The old order arrives, and b acknowledges commits of a that the new primary never gets.
 * </ol>
 *
 * <p>The parts compare in the order given. The generation comes first, because managers that lost
 * their log begin with new terms. Within an epoch, the term puts a new leader above a former one,
 * and the index orders the decisions of one leader.
 *
 * @param index the log index, numbered by {@link RecoveryGeneration#toGlobalIndex}
 */
public record OrderStamp(RecoveryGeneration generation, Epoch epoch, long term, long index)
    implements Comparable<OrderStamp> {

  public static final OrderStamp NONE = new OrderStamp(Epoch.NONE, 0, 0);

  private static final Comparator<OrderStamp> ORDER =
      Comparator.comparing(OrderStamp::generation)
          .thenComparing(OrderStamp::epoch)
          .thenComparingLong(OrderStamp::term)
          .thenComparingLong(OrderStamp::index);

  /** A stamp of the managers that created the cluster. */
  public OrderStamp(Epoch epoch, long term, long index) {
    this(RecoveryGeneration.FIRST, epoch, term, index);
  }

  @Override
  public int compareTo(OrderStamp other) {
    return ORDER.compare(this, other);
  }

  public boolean isBefore(OrderStamp other) {
    return compareTo(other) < 0;
  }

  @Override
  public String toString() {
    String order = epoch + "." + term + "." + index;
    return generation.equals(RecoveryGeneration.FIRST) ? order : generation + "/" + order;
  }
}
