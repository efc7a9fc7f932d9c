package dev.primacy.core.events;

import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Switchover;
import java.util.Locale;
import java.util.Optional;

/** Says in a few words why writes stopped. */
public final class OutageText {

  /** Follows the cause of an outage that a manager has found as soon as it began to watch. */
  public static final String START_UNSEEN = " (it may have begun earlier)";

  private OutageText() {}

  public static String describe(OperationRecord operation) {
    if (operation.hasProblem(OperationProblem.Kind.SITE_PROMOTED)) {
      return "promotion of this site";
    }
    if (operation.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER)) {
      return "move from the other site";
    }
    String target = operation.choice().map(choice -> " to " + choice.candidate()).orElse("");
    Optional<Switchover> planned = operation.planned();
    if (planned.isPresent()) {
      return (operation.outcome() == OperationRecord.Outcome.ABORTED ? "aborted " : "")
          + StateChanges.describeKind(planned.get())
          + (planned.get().isToOtherSite() ? "" : describeTarget(planned.get()))
          + (operation.isSwitchoverForFault()
              ? " (" + describe(operation.cause()) + ")"
              : " by " + planned.get().requestedBy());
    }
    return operation
        .forced()
        .filter(ForcedFailover::isByOperator)
        .map(forced -> "forced failover%s by %s".formatted(target, forced.requestedBy()))
        .orElseGet(() -> describeFailover(operation, target));
  }

  private static String describeFailover(OperationRecord operation, String target) {
    EpochCause cause = operation.cause();
    if (operation.choice().isEmpty()) {
      return describe(cause); // the same node may yet be chosen
    }
    return operation.choice().get().candidate().equals(cause.node())
        ? describe(cause) + ", and became primary again"
        : "failover%s (%s)".formatted(target, describe(cause));
  }

  private static String describeTarget(Switchover request) {
    return (request.isRestart() ? " of " : " to ") + request.to();
  }

  private static String describe(EpochCause cause) {
    return describe(cause.node(), new VerdictWithEvidence(cause.verdict(), cause.evidence()));
  }

  static String describe(NodeId node, VerdictWithEvidence judgement) {
    Verdict verdict = judgement.toDisplayedVerdict();
    return node + " " + verdict.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
