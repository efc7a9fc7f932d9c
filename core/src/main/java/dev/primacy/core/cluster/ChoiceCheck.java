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
import java.util.function.Predicate;
import java.util.stream.Stream;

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
    return state.primaryEpochs().stream().allMatch(old -> isFenced(old) && isComplete(old))
        && (choice.origin() == PrimaryEpoch.Origin.PROMOTED || reinstatesOldPrimary());
  }

  private boolean reinstatesOldPrimary() {
    return state.primaryEpochs().stream().anyMatch(old -> old.primary().equals(choice.candidate()));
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
    return coversRules(
        old,
        rule ->
            rule.rule().isAsync() || counts.stream().anyMatch(count -> isQuorumOf(rule, count)));
  }

  private boolean isComplete(PrimaryEpoch old) {
    List<Completeness> given =
        choice.completeness().stream().filter(each -> each.epoch().equals(old.epoch())).toList();
    return given.stream().anyMatch(each -> coversWholeEpoch(old, each))
        || (old.origin() != PrimaryEpoch.Origin.SOURCE
            && coversRules(old, rule -> given.stream().anyMatch(each -> coversRule(rule, each))));
  }

  private boolean coversWholeEpoch(PrimaryEpoch old, Completeness evidence) {
    return switch (evidence) {
      case Completeness.LaterTimeline later -> isLaterPromotion(old, later.later());
      case Completeness.LaterPosition later -> isLaterPromotion(old, later.later());
      case Completeness.LaterMarker later -> findLater(old, later.later()).isPresent();
      case Completeness.OwnPrimary own ->
          own.candidate().equals(old.primary()) && old.origin() != PrimaryEpoch.Origin.SOURCE;
      case Completeness.FinalPosition _ -> true;
      case Completeness.LossAccepted loss ->
          forced
              .flatMap(ForcedFailover::accepted)
              .filter(most -> loss.distanceBytes().orElse(0L) <= most.bytes())
              .isPresent();
      case Completeness.QuorumIntact _, Completeness.FloorHeld _ -> false;
    };
  }

  private boolean isLaterPromotion(PrimaryEpoch old, Epoch later) {
    return findLater(old, later)
        .filter(e -> e.origin() == PrimaryEpoch.Origin.PROMOTED)
        .isPresent();
  }

  private Optional<PrimaryEpoch> findLater(PrimaryEpoch old, Epoch later) {
    return state.primaryEpochs().stream()
        .filter(each -> each.epoch().equals(later) && old.epoch().isBefore(later))
        .findFirst();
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

  /**
   * Whether each rule that may be in effect is covered. A pause leaves these rules unknown. Their
   * mixture includes the rules of earlier epochs until the epoch's marker is written. The log
   * cannot see that marker, so it accepts either mixture.
   */
  private boolean coversRules(PrimaryEpoch old, Predicate<LoggedDurabilityRule> isCovered) {
    return !state.pauses().leavesInDoubt(old)
        && Stream.of(List.of(old), state.primaryEpochs())
            .anyMatch(mixed -> old.listRulesToProve(mixed).stream().allMatch(isCovered));
  }
}
