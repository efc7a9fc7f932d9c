package dev.primacy.cli.playground;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.core.units.Amounts;
import dev.primacy.localcluster.ClusterReadinessCheck;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.operatorclient.CommandFailure;
import java.util.List;
import java.util.Optional;

/**
 * Reports each new epoch once, as soon as its primary is confirmed, and then the return of all
 * nodes.
 */
final class EpochAnnouncer {

  private final ClusterReadinessCheck readiness;
  private long announcedEpoch;
  private long recoveredEpoch;

  EpochAnnouncer(ClusterReadinessCheck readiness) {
    this.readiness = readiness;
  }

  /** Returns one sentence for each epoch that was confirmed since the last call. */
  List<String> describeNewEpochs(LocalCluster cluster) {
    try {
      return describeNewEpochs(cluster.fetchHistory().getOperationsList());
    } catch (CommandFailure e) {
      return List.of(); // no manager answers now: reported by a later call
    }
  }

  List<String> describeNewEpochs(List<OperationRecord> operations) {
    List<OperationRecord> fresh =
        operations.stream()
            .filter(operation -> operation.getOutcome() == Outcome.OUTCOME_CONFIRMED)
            .filter(operation -> operation.getEpoch() > announcedEpoch)
            .toList();
    fresh.forEach(operation -> announcedEpoch = operation.getEpoch());
    return fresh.stream().map(EpochAnnouncer::describeOperation).toList();
  }

  /** Returns a sentence when all nodes are back for the first time in the announced epoch. */
  Optional<String> describeRecovery(List<ClusterStatus> status) {
    if (recoveredEpoch == announcedEpoch
        || !readiness.listUnmetConditions(status).isEmpty()
        || status.getFirst().getEpoch() != announcedEpoch) {
      return Optional.empty();
    }
    recoveredEpoch = announcedEpoch;
    return Optional.of(
        "all nodes are back, and %s is the primary".formatted(status.getFirst().getPrimary()));
  }

  private static String describeOperation(OperationRecord operation) {
    String after =
        operation.getPhaseTimesCount() == 0
            ? ""
            : " after " + Amounts.formatMillis(operation.getPhaseTimesList().getLast().getMillis());
    String cause = describeCause(operation);
    return "epoch %d: %s became primary%s%s"
        .formatted(operation.getEpoch(), operation.getChoice().getCandidate(), after, cause);
  }

  private static String describeCause(OperationRecord operation) {
    if (operation.hasPlanned() && !operation.getPlanned().hasFault()) {
      return " (switchover)";
    }
    return operation.hasCause() ? " (" + operation.getCause().getNode() + " failed)" : "";
  }
}
