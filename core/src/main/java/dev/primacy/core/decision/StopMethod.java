package dev.primacy.core.decision;

import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import java.util.Optional;

/**
 * Chooses how the primary stops in a switchover (decision 0065). A drain keeps the write gap short,
 * but the server then needs long to start again. So the stop is clean if commits would wait for
 * that start.
 */
record StopMethod(ClusterView view, Switchover request) {

  /** Returns empty for a clean stop. */
  Optional<DrainTerms> findDrain() {

    return view.state()
        .nodes()
        .grantOf(request.to())
        .filter(_ -> request.isForFault() || !isOldPrimaryNeeded())
        .map(grant -> new DrainTerms(grant.applicationName(), !isAnyCheckpointSlow()));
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
    int ready = (int) view.state().nodes().ids().stream().filter(this::canFollowAtOnce).count();
    return request.isRestart()
        || ready < PrimaryChoiceResult.countRequiredStandbys(view.state(), true, ready);
  }

  /** PostgreSQL connects to a new primary only after it has replayed all its WAL. */
  private boolean canFollowAtOnce(NodeId node) {
    Lsn end = view.runningStandby(request.to()).map(s -> s.end().lsn()).orElse(Lsn.ZERO);
    return view.canAcknowledgeFor(request.to(), node)
        && view.state().nodes().grantOf(node).isPresent()
        && !view.isStopPlanned(node)
        && view.runningStandby(node)
            .filter(standby -> !standby.delayed())
            .map(ObservedServer.Standby::replayed)
            .filter(replayed -> end.bytesSince(replayed) <= ClusterView.MAX_REPLAY_BYTES)
            .isPresent();
  }
}
