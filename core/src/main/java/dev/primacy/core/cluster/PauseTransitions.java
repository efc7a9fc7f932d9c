package dev.primacy.core.cluster;

import dev.primacy.core.cluster.ReplicatedCommand.BeginPause;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeCluster;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import java.util.List;
import java.util.Optional;

/** What a pause and its end change in a cluster's record. */
final class PauseTransitions {

  private PauseTransitions() {}

  static void pause(Draft draft, BeginPause c) {
    draft.pauses = draft.pauses.with(c.node(), c.pause());
    if (c.node().isEmpty() && draft.operation instanceof PreparingSwitchover) {
      // Otherwise poolers would hold their clients for a switchover that does not come.
      OperationTransitions.cancelSwitchover(
          draft, OperationProblem.of(OperationProblem.Kind.PAUSED));
    }
  }

  /**
   * Takes the node's grant, so that its WAL is compared with the primary's before it counts again.
   */
  static void resumeNode(Draft draft, NodeId node, boolean discardAllowed) {
    draft.rebuilds = draft.rebuilds.withConsent(discardAllowed ? List.of(node) : List.of());
    if (draft.before.isOutOfService(node) && draft.nodes.grantOf(node).isPresent()) {
      draft.nodes = draft.nodes.update(node, Node::withoutGrant);
    }
    draft.pauses = draft.pauses.without(node);
  }

  /** Lets the primary load and prove its rule again: see {@link Pauses#leavesInDoubt}. */
  static void resumeCluster(Draft draft, ResumeCluster c) {
    draft.pauses = draft.pauses.withClusterResumed(draft.index);
    draft.resumeFailovers();
    c.primary().ifPresent(promoted -> acceptManualPromotion(draft, promoted));
    draft.rebuilds = draft.rebuilds.withConsent(c.discardAllowed());
    if (draft.operation instanceof Steady || draft.operation instanceof Promoting) {
      DurabilityTransitions.changeRule(draft, draft.primaryEpochs.getLast().newestRule().rule());
    }
  }

  private static void acceptManualPromotion(Draft draft, ResumeCluster.PromotedByHand promoted) {
    draft.epoch = promoted.epoch();
    draft.operation = new Steady();
    draft.nodes =
        draft
            .nodes
            .updateAll(Node::withoutGrant)
            .update(promoted.node(), n -> n.withGrant(Optional.empty()));
    draft.pauses = draft.pauses.without(promoted.node());
    EpochCause cause =
        new EpochCause(
            draft.primaryEpochs.getLast().primary(), Verdict.REPLACED_ON_REQUEST, List.of());
    draft.addToHistory(
        OperationRecord.forFailover(
                draft.index, draft.epoch, cause, Optional.empty(), draft.atMillis)
            .withProblem(Optional.of(OperationProblem.forManualPromotion(promoted.node())))
            .confirm(draft.atMillis, List.of()));
    OperationTransitions.keepRunningPrimary(
        draft,
        promoted.node(),
        promoted.lineage(),
        promoted.flushed(),
        DurabilityRule.anyOf(draft.configuration.policy().synchronousStandbys(), List.of()));
  }
}
