package dev.primacy.core.order;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import java.util.Optional;

/**
 * Another node of the primary's cluster. While no manager answers, the primary asks each such node
 * whether it still follows this primary.
 *
 * @param address {@code host:port} of its PostgreSQL
 * @param grant its grant in the primary's epoch; without one, only its agent can confirm
 * @param enrolmentIndex distinguishes the node's present agent from an earlier one that was
 *     replaced
 */
public record LeasePeer(
    NodeId node, String address, Optional<SyncStandbyGrant> grant, long enrolmentIndex) {
  /**
   * Whether a standby with this name in its {@code primary_conninfo} still follows the primary. The
   * name proves that, because a new epoch revokes every grant, and no grant is given twice.
   */
  public boolean followsAs(String applicationName) {
    return grant.filter(own -> own.applicationName().equals(applicationName)).isPresent();
  }

  /**
   * Returns the promise that the primary expects from this node's agent: the generation and epoch
   * of the primary's own order. An agent that has promised a newer epoch takes part in replacing
   * that primary, so its answer differs from this one.
   */
  public EpochPromise toExpectedPromise(OrderStamp ofPrimary) {
    return new EpochPromise(node, enrolmentIndex, ofPrimary.generation(), ofPrimary.epoch());
  }
}
