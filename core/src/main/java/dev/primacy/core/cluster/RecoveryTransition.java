package dev.primacy.core.cluster;

import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import java.util.List;
import java.util.Optional;

/** What changes in a cluster's record when new managers recover it from the agents' copies. */
final class RecoveryTransition {
  /**
   * How many epochs are skipped when a record is recovered, because nodes that did not answer may
   * know later epochs. A cluster uses far fewer than ten epochs in a day. Each skipped epoch may
   * have taken a timeline number, and each skipped timeline number costs a history file.
   */
  private static final int EPOCHS_LEFT_FREE = 10;

  private static final int GRANTS_LEFT_FREE = 1000;

  private RecoveryTransition() {}

  /**
   * Takes over a record that was recovered from the agents.
   *
   * <p>Nodes that an operator declared lost may know of a later epoch, and of commits acknowledged
   * in it. So a new epoch begins, in which the other nodes must give their evidence. The data of
   * the lost nodes count for nothing.
   */
  static void recover(Draft draft, RecoverCluster c) {
    // Numbers are skipped once for each generation in between. The managers of each such generation
    // may have recovered this record too, and used further numbers.
    long generations = Math.max(1, c.generation().number() - draft.generation.number());
    draft.generation = c.generation();
    draft.lastGrant += generations * GRANTS_LEFT_FREE;
    draft.resumeFailovers(); // an operator has just looked at this cluster
    if (c.gone().isEmpty() || !(draft.before.isManaged() || draft.before.isObserved())) {
      return;
    }
    draft.epoch = new Epoch(draft.epoch.number() + generations * EPOCHS_LEFT_FREE);
    draft.lastTimeline += (int) generations * EPOCHS_LEFT_FREE;
    if (draft.before.isObserved()) {
      return; // the next adoption examines every node
    }

    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    for (NodeId node : c.gone()) {
      if (draft
          .nodes
          .find(node)
          .filter(n -> !n.isDiscarded() && n.observed().isEmpty())
          .isPresent()) {
        NodeTransitions.discardData(
            draft,
            new OrderRebuild(node, RebuildReason.MISSED_RECOVERY, RebuildJustification.RECOVER),
            true);
      }
    }
    if (draft.before.isStandbyCluster()) {
      return;
    }
    EpochCause cause =
        new EpochCause(draft.primaryEpochs.getLast().primary(), Verdict.UNKNOWN, List.of());
    draft.operation = new ChoosingPrimary(cause, draft.index, Optional.empty(), Optional.empty());
    draft.addToHistory(
        OperationRecord.forFailover(
                draft.index, draft.epoch, cause, Optional.empty(), draft.atMillis)
            .withProblem(Optional.of(OperationProblem.forLostManagers(c.gone()))));
  }
}
