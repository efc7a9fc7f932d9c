package dev.primacy.core.cluster;

import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.FencingEvidence.Count;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.ForcedFailover;
import java.util.List;
import java.util.Optional;

/**
 * The log's own check of a choice: its evidence must have a fence and completeness for every
 * earlier primary epoch. The log cannot repeat an observation, such as an agent's report. It checks
 * what the record shows: the epochs, their rules and quorums, and the operator's statements.
 *
 * <p>Every choice that a release has ever proposed passes, so existing logs replay as they were
 * first applied. A check that such a choice could fail needs a new feature level.
 *
 * @param forced the operator's request that began this epoch
 */
record ChoiceCheck(ClusterState state, Optional<ForcedFailover> forced, PrimaryChoice choice) {

  boolean coversEveryEpoch() {
    return state.primaryEpochs().stream().allMatch(old -> isFenced(old) && isComplete(old));
  }

  private boolean isFenced(PrimaryEpoch old) {
    return choice.fences().stream()
        .filter(fence -> fence.epoch().equals(old.epoch()) && fence.primary().equals(old.primary()))
        .anyMatch(fence ->
            switch (fence) {
              case FencingEvidence.QuorumDetached quorum ->
                  !old.mayBeAsync() && hasQuorums(old, quorum.counts());
              case FencingEvidence.LeaseExpired lease ->
                  old.isBoundByLease() && hasQuorums(old, lease.counts());
              case FencingEvidence.SelfChosen _ ->
                  choice.origin() == PrimaryEpoch.Origin.REINSTATED
                      && choice.candidate().equals(old.primary());
              case FencingEvidence.Earlier _ -> old.fenced();
              case FencingEvidence.OperatorOverride _ ->
                  forced.filter(f -> f.fromIsDown() && f.from().equals(old.primary())).isPresent();
              case FencingEvidence.AgentConfirmed _, FencingEvidence.HostOff _ -> true;
            });
  }

  private boolean hasQuorums(PrimaryEpoch old, List<Count> counts) {
    return areRulesKnown(old)
        && counts.stream().allMatch(Count::isSufficient)
        && old.rules().stream()
            .filter(rule -> !rule.rule().isAsync())
            .allMatch(rule -> counts.stream().anyMatch(count -> isQuorumOf(rule, count)));
  }

  private boolean isComplete(PrimaryEpoch old) {
    List<Completeness> given =
        choice.completeness().stream().filter(each -> each.epoch().equals(old.epoch())).toList();
    return given.stream().anyMatch(each -> coversWholeEpoch(old, each))
        || (areRulesKnown(old)
            && old.origin() != PrimaryEpoch.Origin.SOURCE
            && old.rules().stream()
                .allMatch(rule -> given.stream().anyMatch(each -> coversRule(rule, each))));
  }

  private boolean coversWholeEpoch(PrimaryEpoch old, Completeness evidence) {
    return switch (evidence) {
      case Completeness.LaterTimeline later -> isLater(old, later.later());
      case Completeness.LaterPosition later -> isLater(old, later.later());
      case Completeness.LaterMarker later -> isLater(old, later.later());
      case Completeness.OwnPrimary own -> own.candidate().equals(old.primary());
      case Completeness.FinalPosition _ -> true;
      case Completeness.LossAccepted _ -> forced.flatMap(ForcedFailover::accepted).isPresent();
      case Completeness.QuorumIntact _, Completeness.FloorHeld _ -> false;
    };
  }

  private boolean isLater(PrimaryEpoch old, Epoch later) {
    return old.epoch().isBefore(later)
        && state.primaryEpochs().stream().anyMatch(each -> each.epoch().equals(later));
  }

  private static boolean coversRule(LoggedDurabilityRule rule, Completeness evidence) {
    return rule.rule().isAsync()
        ? evidence instanceof Completeness.FloorHeld held && held.rule() == rule.number()
        : evidence instanceof Completeness.QuorumIntact(_, Count count) && isQuorumOf(rule, count);
  }

  /** The size of the quorum comes from the log, and not from the evidence. */
  private static boolean isQuorumOf(LoggedDurabilityRule rule, Count count) {
    return count.rule() == rule.number()
        && count.counted().stream().filter(rule.rule()::includes).distinct().count()
            >= rule.rule().candidatesNeeded();
  }

  private boolean areRulesKnown(PrimaryEpoch old) {
    return !state.pauses().leavesInDoubt(old);
  }
}
