package dev.primacy.core.order;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import java.util.Optional;

/**
 * A node that a primary asks whether it still follows, when no manager renews the lease.
 *
 * @param address {@code host:port} of its PostgreSQL
 * @param grant its grant in the primary's epoch; without one, only its agent can confirm
 * @param enrolmentIndex tells its agent from an earlier one that was replaced
 */
public record LeasePeer(
    NodeId node, String address, Optional<SyncStandbyGrant> grant, long enrolmentIndex) {
  /**
   * Whether a standby with this name in its {@code primary_conninfo} still follows. A new epoch
   * takes every grant away, and none is given twice.
   */
  public boolean followsAs(String applicationName) {
    return grant.filter(own -> own.applicationName().equals(applicationName)).isPresent();
  }

  /** Returns what its agent has promised, unless the primary with this order is being replaced. */
  public EpochPromise toExpectedPromise(OrderStamp ofPrimary) {
    return new EpochPromise(node, enrolmentIndex, ofPrimary.generation(), ofPrimary.epoch());
  }
}
