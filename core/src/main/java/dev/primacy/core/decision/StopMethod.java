package dev.primacy.core.decision;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.preflight.ExpectedTakeover;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;

/**
 * Chooses how the primary stops in a switchover (decision 0065). A drain keeps the write gap short,
 * but the server then needs long to start again. So the stop is clean if commits would wait for
 * that start.
 */
record StopMethod(ClusterView view, Switchover request) {

  /** Returns empty for a clean stop. */
  Optional<DrainTerms> findDrain() {

    Optional<SyncStandbyGrant> grant = view.state().nodes().grantOf(request.to());
    if (grant.isEmpty() || (!request.isForFault() && isOldPrimaryNeeded())) {
      return Optional.empty();
    }

    return Optional.of(new DrainTerms(grant.get().applicationName(), !isAnyCheckpointSlow()));
  }

  /** Whether the switchover waits for {@code Goal.PrepareSwitchover}, which needs a new session. */
  boolean needsPreparation() {
    boolean loginsFail = view.fitness().clientProbeOf(request.from()).hasFailed();
    return !request.isForFault()
        && !view.hasVerdict(Verdict.REFUSES_CLIENTS)
        && findDrain().map(terms -> terms.onlyIfBusy() && !loginsFail).orElse(true);
  }

  /**
   * Returns the number of the preparation's checkpoint. It is higher for a clean stop, so that a
   * skipped checkpoint does not count if the method changes meanwhile.
   */
  long computeCheckpointNumber(long operation) {
    return 2 * operation + (findDrain().isPresent() ? 0 : 1);
  }

  /** A checkpoint on a host with a fault may take any time, however little it has to write. */
  private boolean isAnyCheckpointSlow() {
    return request.isForFault() || view.fitness().speedOf(request.from()).isDegraded();
  }

  private boolean isOldPrimaryNeeded() {
    return request.isRestart()
        || (ExpectedTakeover.needsOldPrimary(view, request.to())
            && view.safeguards().isOn(Safeguard.NEEDED_PRIMARY_IS_NOT_DRAINED));
  }
}
