package dev.primacy.core.node;

import java.util.ArrayList;
import java.util.List;

/**
 * What one process of an agent knows from leaders that have proven their leadership after they
 * heard of it. That stays true: no message that comes late takes it back.
 */
final class LeadershipProofs {
  // Only messages that are late or about to come name another incarnation than the present one.
  private static final int KEPT = 8;

  private final long agentLife;
  private final List<Incarnation> proven = new ArrayList<>();
  private long firstIndex = Long.MAX_VALUE;

  LeadershipProofs(long agentLife) {
    this.agentLife = agentLife;
  }

  void note(Order order) {
    order
        .provenFor()
        .filter(life -> life.agent() == agentLife)
        .ifPresent(life -> {
          firstIndex = Math.min(firstIndex, order.stamp().index());
          if (!covers(life)) {
            proven.addLast(life);
          }
          if (proven.size() > KEPT) {
            proven.removeFirst();
          }
        });
  }

  /** Whether a leader has proven that it still leads since this incarnation began. */
  boolean covers(Incarnation incarnation) {
    return proven.contains(incarnation);
  }

  /** Whether this process certainly began before the log entry at {@code index} was committed. */
  boolean beganBefore(long index) {
    return firstIndex < index;
  }
}
