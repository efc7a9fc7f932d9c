package dev.primacy.agent.clients.health;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.id.Epoch;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Finds out whether this node is still the primary, for a health check. An agent that is cut off
 * does not learn that it was replaced. So only evidence from after the question counts.
 *
 * <p>The evidence is a commit that the standbys acknowledge. If commits are slow, a manager's
 * confirmation counts too: a load balancer must not cut off a primary that is only busy.
 */
final class PrimaryEvidence {

  private static final Duration COMMIT_TIMEOUT = Duration.ofMillis(500);
  // Each manager confirms the reports of a primary about once a second.
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(2);

  // Guarded by this.
  private long committedAt = System.nanoTime();
  private long confirmedAt = committedAt;
  private NodeStanding nodeStatus = NodeStanding.getDefaultInstance();

  /** Takes the {@link System#nanoTime} at which an acknowledged commit began. */
  synchronized void onCommit(long begun) {
    committedAt = begun;
    notifyAll();
  }

  /** Takes a manager's confirmation, unless another manager has reported a newer epoch. */
  synchronized void onConfirmation(NodeStanding received) {
    if (received.getEpoch() >= nodeStatus.getEpoch() || nodeStatus().isEmpty()) {
      nodeStatus = received;
      confirmedAt = System.nanoTime();
      notifyAll();
    }
  }

  /** Returns what the managers said last; empty if they are silent. */
  Optional<NodeStanding> nodeStatus() {
    return findRecentNodeStatus(System.nanoTime());
  }

  synchronized Optional<NodeStanding> findRecentNodeStatus(long now) {
    return Optional.of(nodeStatus)
        .filter(s ->
            (s.getEpoch() > 0 || s.getObserved())
                && now - confirmedAt < 2 * TOTAL_TIMEOUT.toNanos());
  }

  /** Waits for evidence that the primary of this epoch was not replaced. */
  synchronized boolean isCurrent(Epoch epoch, Runnable requestCommit) {
    long asked = System.nanoTime();
    requestCommit.run();
    try {
      for (long left = TOTAL_TIMEOUT.toNanos();
          left > 0;
          left = asked + TOTAL_TIMEOUT.toNanos() - System.nanoTime()) {
        if (committedAt - asked >= 0) {
          return true;
        }
        boolean isBeforeAdoption =
            nodeStatus.getObserved() && nodeStatus.getEpoch() < epoch.number();
        if (confirmedAt - asked >= COMMIT_TIMEOUT.toNanos() && !isBeforeAdoption) {
          return nodeStatus.getConfirmedPrimary() && nodeStatus.getEpoch() == epoch.number();
        }
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }
}
