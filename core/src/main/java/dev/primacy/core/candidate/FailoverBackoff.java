package dev.primacy.core.candidate;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.Optional;

/**
 * Slows down failovers that follow one another. Every delay ends by itself, so no count makes the
 * cluster wait for an operator.
 *
 * <p>A primary that does not answer may only stall, as the ones before it did. It gets more time
 * with each failover. The epoch begins only afterwards, so a primary that wakes up keeps its
 * sessions.
 *
 * <p>If one server after another crashes, a query is the likely cause, and would crash the next
 * node too. The epoch then begins at once, but the crashed primary gets time to start again.
 */
public final class FailoverBackoff {

  private FailoverBackoff() {}

  /** Returns how long a primary that does not answer is waited for; usually zero. */
  public static Duration computeForSilence(ClusterState state) {
    // The possible loss of an asynchronous primary grows while it is not seen. After a delay, it
    // could exceed what a failover may lose without an operator.
    return state.primaryEpoch().filter(PrimaryEpoch::mayBeAsync).isPresent()
        ? Duration.ZERO
        : state.policy().budget().delayAfter(state.failovers().count());
  }

  /** Returns how long the next primary that crashes may take to start again; usually zero. */
  public static Duration computeForCrash(ClusterState state) {
    Policy.Budget budget = state.policy().budget();
    return state.failovers().crashes() >= budget.maxInARow()
        ? budget.longestDelay()
        : Duration.ZERO;
  }

  /** Returns how much longer the failed primary is waited for; empty if it is not. */
  public static Optional<Duration> computeRemaining(ClusterView view) {
    ClusterState state = view.state();
    if (state.operation() instanceof Operation.ChoosingPrimary begun) {
      return computeRemaining(
          view, computeForRestart(view, begun), view.operationProgress().since());
    }
    if (state.operation() instanceof Operation.Promoting) {
      return Optional.empty(); // the delay of this failover is already over
    }
    boolean mayWakeUp = !view.judgement().isExitReported() && !view.hasVerdict(Verdict.STATE_LOST);
    if (!mayWakeUp) {
      return Optional.empty();
    }
    return view.suspectedSince()
        .flatMap(since -> computeRemaining(view, computeForSilence(state), since));
  }

  /**
   * Returns the crashed primary while the failover waits for it to restart, instead of promoting a
   * standby.
   */
  public static Optional<NodeId> findRestartingPrimary(
      ClusterView view, Operation.ChoosingPrimary begun) {
    return computeRemaining(view, computeForRestart(view, begun), view.operationProgress().since())
        .map(_ -> begun.cause().node());
  }

  private static Duration computeForRestart(ClusterView view, Operation.ChoosingPrimary begun) {
    Policy.Budget budget = view.state().policy().budget();
    int earlier = view.state().failovers().crashes() - 1;
    boolean requested = begun.preferred().isPresent() || begun.forced().isPresent();
    // A server that always crashes before its first commit, as on a full disk, does not come back.
    boolean neverServes = view.state().primaryEpochs().size() - 1 > budget.maxInARow();
    if (requested || neverServes || !begun.cause().isCrash() || earlier < budget.maxInARow()) {
      return Duration.ZERO;
    }
    return view.findFreshReport(begun.cause().node())
        .map(report -> hasData(report.server()) ? budget.longestDelay() : Duration.ZERO)
        .orElse(budget.delayAfter(earlier));
  }

  private static boolean hasData(ObservedServer server) {
    return !(server instanceof ObservedServer.Absent || server instanceof ObservedServer.Unusable);
  }

  private static Optional<Duration> computeRemaining(
      ClusterView view, Duration delay, MonoTime since) {
    return Optional.of(delay.minus(view.now().since(since))).filter(Duration::isPositive);
  }
}
