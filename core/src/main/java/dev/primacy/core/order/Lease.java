package dev.primacy.core.order;

import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;

/**
 * A lease under which a primary may acknowledge commits without a synchronous standby. Only a
 * leader grants it, after it has confirmed its leadership since the agent asked. Without a leader,
 * the other nodes can extend it. When the lease expires, the agent stops PostgreSQL (protocol: What
 * a promotion needs, LeaseExpired).
 *
 * @param agent the number of the agent's process that asked, and whose clock counts
 * @param asked when the agent asked, on its own monotonic clock
 */
public record Lease(long agent, MonoTime asked, Duration length) {

  private static final long NO_AGENT = 0;

  /**
   * Marks a lease that an agent has taken over from its previous process, and that nobody has
   * renewed since. The server keeps running until it expires. But another restart of the agent does
   * not extend it again.
   */
  public Lease asInherited() {
    return new Lease(NO_AGENT, asked, length);
  }

  public boolean isInherited() {
    return agent == NO_AGENT;
  }

  /** Whether a leader should have renewed the lease by now. */
  public boolean isOverdue(MonoTime now) {
    Duration renewal = LeaseTerms.computeRenewalInterval(length);
    return isInherited() || !now.isBefore(asked.plus(renewal).plus(renewal.dividedBy(2)));
  }

  /**
   * Returns the lease, extended because all other nodes have confirmed that they follow this
   * primary. The primary asked them at {@code since}.
   */
  public Lease extend(long byAgent, MonoTime since) {
    MonoTime start = since.plus(LeaseTerms.computeExtension(length).minus(length));
    return new Lease(byAgent, asked.isBefore(start) ? start : asked, length);
  }

  public MonoTime expiry() {
    return asked.plus(length);
  }

  public boolean isExpired(MonoTime now) {
    return !now.isBefore(expiry());
  }

  /** Whether more than half of it is left, which leaves time for several renewals to fail. */
  public boolean isFresh(MonoTime now) {
    return !isExpired(now.plus(length.dividedBy(2)));
  }

  public boolean isLongerThan(Duration other) {
    return length.compareTo(other) > 0;
  }

  public Lease limitTo(Duration longest) {
    return isLongerThan(longest) ? new Lease(agent, asked, longest) : this;
  }
}
