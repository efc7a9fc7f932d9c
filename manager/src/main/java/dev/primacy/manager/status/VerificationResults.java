package dev.primacy.manager.status;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_RUNNING;

import dev.primacy.api.v1.BackupStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.Verifications;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.view.ClusterView;
import dev.primacy.monitor.NewestVerifications;
import dev.primacy.os.WallClock;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Combines what the agents of a cluster know about its backups and their verifications. */
public final class VerificationResults {

  // An agent's verification still counts as running until the agent has been silent for this long.
  // A stalled host still runs its verification, but a lost host must not block the next one.
  private static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(1);

  private VerificationResults() {}

  /** Leaves out the results of other data, which an earlier cluster with this name had. */
  public static Verifications collect(ClusterState state, Map<NodeId, ServerDetails> details) {
    return NewestVerifications.find(
        details.values().stream().map(ServerDetails::getVerifications).toList(),
        run -> run.getSystemId() == state.systemId().orElse(0L));
  }

  /** Returns the newest run of each agent that still reports. */
  public static Stream<Verification> listLatestRuns(
      ClusterView view, Map<NodeId, ServerDetails> details) {
    return view.state().nodes().ids().stream()
        .filter(id ->
            view.observations(id)
                .report()
                .filter(heard -> view.now().millisSince(heard.at()) < SILENCE_TIMEOUT.toMillis())
                .isPresent())
        .map(id -> details.getOrDefault(id, ServerDetails.getDefaultInstance()).getVerifications())
        .filter(Verifications::hasOwn)
        .map(Verifications::getOwn);
  }

  public static Optional<Verification> findRunning(
      ClusterView view, Map<NodeId, ServerDetails> details) {
    return listLatestRuns(view, details)
        .filter(run -> run.getPhase() == VERIFICATION_PHASE_RUNNING)
        .findFirst();
  }

  /** Returns nothing if nothing is known of backups or verifications, or no agent has reported. */
  public static Optional<BackupStatus> buildStatus(
      ClusterView view, Map<NodeId, ServerDetails> details) {
    var backup = view.state().configuration().postgres().backup();
    Optional<Verification> running = findRunning(view, details);
    Optional<Long> backupAge = findBackupAge(view.state(), details);
    if (details.isEmpty()
        || (backup.verifyCommand().isEmpty()
            && backup.maxVerifyAge().isEmpty()
            && running.isEmpty()
            && backupAge.isEmpty())) {
      return Optional.empty();
    }
    BackupStatus.Builder status =
        buildStatus(
            collect(view.state(), details),
            backup.maxVerifyAge().filter(max -> !wasSitePromotedWithin(view.state(), max)),
            WallClock.millis());
    running.ifPresent(status::setRunning);
    backupAge.ifPresent(status::setBackupAgeMillis);
    return Optional.of(status.build());
  }

  private static Optional<Long> findBackupAge(
      ClusterState state, Map<NodeId, ServerDetails> details) {
    return state
        .primary()
        .map(primary -> details.getOrDefault(primary, ServerDetails.getDefaultInstance()))
        .filter(ServerDetails::hasLastBackupMillis)
        .map(primary -> Math.max(0, WallClock.millis() - primary.getLastBackupMillis()));
  }

  /**
   * Whether this site was promoted within {@code maxAge}. A standby cluster cannot verify backups,
   * so no verification is overdue until that time has passed since the promotion.
   */
  private static boolean wasSitePromotedWithin(ClusterState state, Duration maxAge) {
    return state.history().stream()
        .filter(operation ->
            operation.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER)
                || operation.hasProblem(OperationProblem.Kind.SITE_PROMOTED))
        .anyMatch(operation -> WallClock.millis() - operation.begunAtMillis() <= maxAge.toMillis());
  }

  static BackupStatus.Builder buildStatus(
      Verifications results, Optional<Duration> maxAge, long nowMillis) {
    BackupStatus.Builder status = BackupStatus.newBuilder();
    Verification success = results.getLastSuccess();
    long age = Math.max(0, nowMillis - success.getEndedAtMillis());
    if (results.hasLastSuccess()) {
      status.setLastSuccess(success).setSuccessAgeMillis(age);
    }
    if (results.hasLastFailure()) {
      status.setLastFailure(results.getLastFailure());
    }
    return status
        .setFailed(results.getLastFailure().getId() > success.getId())
        .setOverdue(
            maxAge.filter(max -> !results.hasLastSuccess() || age > max.toMillis()).isPresent());
  }
}
