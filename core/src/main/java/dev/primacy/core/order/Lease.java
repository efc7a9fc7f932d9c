package dev.primacy.core.order;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;

/**
 * A lease under which a primary may acknowledge commits without a synchronous standby. Only a
 * leader grants it, after it has confirmed its leadership since the agent asked. When the lease
 * expires, the agent stops PostgreSQL (protocol: What a promotion needs, LeaseExpired).
 *
 * @param agent the number of the agent's process that asked, and whose clock counts
 * @param asked when the agent asked, on its own monotonic clock
 */
public record Lease(long agent, MonoTime asked, Duration length) {

  public MonoTime end() {
    return asked.plus(length);
  }

  public boolean isOver(MonoTime now) {
    return !now.isBefore(end());
  }

  public boolean isLongerThan(Duration other) {
    return length.compareTo(other) > 0;
  }

  public Lease atMost(Duration longest) {
    return isLongerThan(longest) ? new Lease(agent, asked, longest) : this;
  }
}
